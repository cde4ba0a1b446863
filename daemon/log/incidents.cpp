#include "daemon/log/incidents.hpp"

#include <algorithm>

namespace fairway::daemon {

namespace {

std::string first_commands(const std::vector<std::string>& next) {
    constexpr std::size_t most = 3;
    std::string text;
    for (std::size_t n = 0; n < std::min(next.size(), most); ++n) text += (n == 0 ? "" : "; ") + next[n];
    return text + (next.size() > most ? "; and " + std::to_string(next.size() - most) + " more" : "");
}

} // namespace

IncidentLine incident_line(const policies::IncidentTracker::Event& event) {
    using Kind = policies::IncidentTracker::Event::Kind;
    const policies::StoredIncident& i = event.incident;
    const std::string resolved =
        i.ended ? "Resolved after " + brief(std::max(*i.ended, i.since) - i.since) + ": " : "";
    return {.id = event.kind == Kind::began   ? "incident-began"
                  : event.kind == Kind::ended ? "incident-ended"
                                              : "incident-changed",
            .severity = i.planned || i.ended ? policies::Severity::info : i.severity,
            .fields = {{"incident", i.id},
                       {"text", resolved + i.text},
                       {"outcome", i.ended ? "" : i.outcome},
                       {"next", first_commands(i.next)},
                       {"since", to_string(i.since)},
                       {"planned", i.planned ? "yes" : ""},
                       {"uid", i.uid}}};
}

} // namespace fairway::daemon
