// Whether time intervals mute the routes of an alert in an Alertmanager. Its API has not said so before
// version 0.28, so this follows its configuration (dispatch/route.go, timeinterval/timeinterval.go).
#pragma once

#include "config/time.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>

namespace fairway::daemon {

/// Returns the receivers that only muted routes lead the alert to. `configuration` is as GET /api/v2/status
/// prints it. Unset: it has time intervals that cannot be evaluated.
std::optional<std::set<std::string>> muted_receivers(const std::string& configuration,
                                                     const std::map<std::string, std::string>& labels,
                                                     WallTime now);

} // namespace fairway::daemon
