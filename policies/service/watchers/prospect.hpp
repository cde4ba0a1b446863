// Whether a failover will start by itself, for those who are told of an outage. No decision reads it.
#pragma once

#include "policies/service/service.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

/// It follows a primary, and its configuration lets this name server or its cluster promote without approval.
bool fails_over_automatically(const Service& service);

/// The freeze, or the override on the best standby, without which a failover could start. Null: there is
/// none.
const Override* override_against_failover(const ServiceState& s, const ServiceContext& c);

/// Unset: none will start while nothing changes, or one is open already.
std::optional<ComingFailover> coming_failover(const ServiceState& s, const ServiceContext& c);

/// Who could take over from a primary that is lost, and what that waits for (L15).
std::string who_could_take_over(const ServiceState& s, const ServiceContext& c);

/// "a switch to west needs approval".
std::string switch_progress(const Switch& w, const std::string& whose = "");

} // namespace fairway::policies
