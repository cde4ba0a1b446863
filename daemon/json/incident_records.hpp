// Stored incidents as JSON: for the journal and webhooks, and for state.db.
#pragma once

#include "policies/incidents/incident_tracker.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace fairway::daemon {

/// What readers are shown.
std::string incident_json(const policies::StoredIncident& incident);

/// The same with what the next process needs to continue the incident and its page.
std::string incident_record(const policies::StoredIncident& incident);
/// Returns nullopt for a record that is not one of these.
std::optional<policies::StoredIncident> parse_incident_record(std::string_view record);

} // namespace fairway::daemon
