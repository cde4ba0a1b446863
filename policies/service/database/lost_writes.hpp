// The writes that a failover has lost. They become known when the old primary rejoins.
#pragma once

#include "policies/service/service.hpp"

#include <optional>

namespace fairway::policies {

/// What the result of the service's rejoin hook says of lost writes; unset: nothing.
std::optional<LostWrites> lost_writes_in(const HookResult& result, const ServiceState& s, WallTime now);

/// Keeps the report, unless a later one is known, or it would end the alarm of an earlier one.
void note_lost_writes(ServiceState& s, const LostWrites& lost);

std::optional<Alarm> lost_writes_alarm(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
