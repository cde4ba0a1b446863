// Incidents: what is wrong, grouped by its cause.
//
// One dead datacenter raises alarms for each of its services. People are told of the datacenter once, and of
// what came of it. The alarms stay as they are, and each one names its incident.
#pragma once

#include "policies/report/report.hpp"

#include <string>

namespace fairway::policies {

/// Fills Report::incidents, the worst first, from everything else in the report, and says of each service how
/// it stands. Linear: the control thread does it for every report.
void group_incidents(Report& report);

/// The state of everything in one sentence: "All 13 services are up."
std::string headline(const Report& report);

bool waits_for_approval(const ServiceReport& service);
/// The incident leaves a failover of the service to an operator, who has to do ServiceReport::first_check.
bool needs_first_check(const Incident& i, const ServiceReport& s);

} // namespace fairway::policies
