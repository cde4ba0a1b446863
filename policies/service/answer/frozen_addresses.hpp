// A freeze keeps addresses in the answers whatever happens to them, so they stay checked (G7).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

std::set<RetiredAddress> retired_addresses(const Model& model, std::span<const ServiceState> services);

/// Failing addresses in the frozen answer raise `dead_address` as critical, in place of its warning.
void add_frozen_address_alarms(std::vector<Alarm>& alarms, const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
