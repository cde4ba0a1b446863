// The writes that a primary may have accepted while nothing in its datacenter responded (L16).
//
// The lag of a standby ends at the primary's last sample. A datacenter that is silent after it may have lost
// power, or may still serve its clients behind a network partition.
#pragma once

#include "policies/service/service.hpp"

#include <optional>
#include <string>

namespace fairway::policies {

/// What a promotion of `to` may lose, including its lag. Empty: nothing beyond the lag.
std::string unobserved_writes(const ServiceState& s, const ServiceContext& c, EndpointIndex to);

/// Whether the primary in `from` can never commit without this standby.
bool confirms_every_commit(const MemberState& standby, EndpointIndex from, const ServiceContext& c);

/// Whether the silence has lasted longer than the ordinary loss of a datacenter takes to be noticed, plus
/// `failover.after` and the data loss that G2 allows. The time until the end of the switch's latest hook does
/// not count.
bool is_unobserved_too_long(const Switch& w, const ServiceState& s, const ServiceContext& c,
                            EndpointIndex to);

} // namespace fairway::policies
