// Omits the commands of alarms that the daemon would refuse in the present state.
#pragma once

#include "policies/report/report.hpp"

#include <string>
#include <vector>

namespace fairway::daemon::page {

/// A command of this alarm. The result is empty if it cannot succeed now.
std::string usable_command(const policies::Report& r, const policies::Alarm& a, const std::string& command);
std::vector<Offer> usable_offers(const policies::Report& r, const policies::Alarm& a);

} // namespace fairway::daemon::page
