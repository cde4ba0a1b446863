// Builds the JSON of GET /v1/incidents and GET /v1/report from the journal (docs/incidents.md).
//
// Memory and the size of a report depend on the number of services, and not on the number of entries. Any
// thread may call these functions, which throw as JournalReader does.
#pragma once

#include "daemon/base/traffic.hpp"
#include "daemon/report/past_events.hpp"

namespace fairway::daemon {

struct ReportSubject {
    std::optional<PastEvent> event; ///< unset: the period from `since` to `until`
    WallTime since{}, until{};
    WallTime now{};
    std::string node;
    std::optional<WallTime> unwritten_since{}; ///< set while the journal cannot be written
    std::function<Traffic(WallTime since, WallTime until)> traffic{}; ///< It may throw std::runtime_error.
};

std::string incident_list_json(const PastEvents& found, WallTime now);
std::string incident_report_json(JournalReader& journal, const ReportSubject& subject);

} // namespace fairway::daemon
