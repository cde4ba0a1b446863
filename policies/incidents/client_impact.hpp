// What an alarm means for the clients of its service, and whether a switchover explains it.
#pragma once

#include "policies/report/report.hpp"

#include <string>

namespace fairway::policies {

Impact impact_of(const ServiceReport& s, bool has_harmful_alarm);
/// The alarm harms the clients, and no switch explains that any more. This sets ServiceReport::failing.
bool clients_fail(const Report& r, const Alarm& a, const ServiceReport& s);
const ServiceReport& switching(const Report& r, const ServiceReport& s);
/// The datacenter that a requested switch leaves or has just left, if it explains what began at `since`.
std::string switchover_from(const Report& r, const ServiceReport& service, Instant since);
bool is_urgent(const Report& r, const Alarm& a, const ServiceReport& s);
/// A drill only simulates failed probes. These are real, whatever has caused them.
bool is_real_in_drill(const Report& r, const Alarm& a, const ServiceReport& s);

} // namespace fairway::policies
