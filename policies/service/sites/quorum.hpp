// Whether enough nodes of a cluster confirm a failure (L27, L28). No vote is no confirmation.
//
// All functions need ServiceContext::votes.
#pragma once

#include "policies/service/service.hpp"

#include <string>

namespace fairway::policies {

/// The nodes for which the target passes. The vote of one that stopped before the failure began is left out.
NodeSet passing_nodes(const ServiceContext& c, const MemberState& m);

/// The nodes that reach a target although it is down.
NodeSet disputing_nodes(const ServiceContext& c, const MemberState& m);

/// The same for all that the service and its group probe in the datacenter of `e`.
NodeSet disputing_nodes(const ServiceContext& c, EndpointIndex e);

enum class Loss : std::uint8_t {
    target, ///< the datacenter lives, so its own place counts
    site    ///< only the places outside of it count, and all its targets are taken to fail
};

/// Names a failing target in the datacenter of `e` on which too few places vote; empty: there is none.
std::string lacks_quorum(const ServiceContext& c, EndpointIndex e, Loss loss);

/// Until when a node that has just connected is waited for, because it has not probed a failing target yet.
Instant first_votes_due(const ServiceContext& c, EndpointIndex e);

/// The nodes for which the member is down, although the cluster finds it healthy.
NodeSet outvoted_nodes(const ServiceContext& c, const MemberState& m);

} // namespace fairway::policies
