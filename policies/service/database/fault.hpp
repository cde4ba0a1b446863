// These functions tell what a datacenter's fault may have cost in data.
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// A fault of `e` that began at `begin`, with the lag of the others at that time.
FaultRecord fault_of(const ServiceState& s, const ServiceContext& c, EndpointIndex e, Instant begin);
std::string risk_text(const FaultRecord& fault); ///< to be appended to the reason

} // namespace fairway::policies
