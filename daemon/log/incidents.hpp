// What the log says of incidents: a line when one begins, when what came of it has changed, and when it ends.
#pragma once

#include "daemon/log/log.hpp"
#include "policies/incidents/incident_tracker.hpp"

#include <string>
#include <vector>

namespace fairway::daemon {

struct IncidentLine {
    std::string_view id; ///< "incident-began", "incident-changed" or "incident-ended"
    policies::Severity severity{};
    std::vector<LogField> fields;
};

IncidentLine incident_line(const policies::IncidentTracker::Event& event);

} // namespace fairway::daemon
