// What the deletion or the drain of a Kubernetes object may do to a service. An object supplies addresses: it
// approves no failover, and has no `--force` (L12, L19).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// Whether the object of `e` requests a drain that depends on the health of the other endpoints.
bool drain_depends_on_others(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Why the drain that the object of `e` requests is not in force; empty: it is, or none is requested. The
/// endpoints for which drain_depends_on_others() is false must have been assessed.
std::string why_drain_waits(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Why no hook may start by itself for a failure in `e`; empty: no deletion explains the failure.
std::string caused_by_deletion(const ServiceContext& c, EndpointIndex e);

/// The addresses of a deleted object may belong to somebody else once their checks fail. A plan
/// that has only those, or none yet, becomes SERVFAIL.
AnswerPlan without_released(AnswerPlan plan, const ServiceState& s, const ServiceContext& c);

std::string move_first_text(const Service& service, const std::string& datacenter);

} // namespace fairway::policies
