// These functions explain why an endpoint is out of rotation.
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// What the members say that are not whole.
std::string degraded_text(const ServiceContext& c, EndpointIndex e);

std::string deleted_text(const Endpoint& e);

/// It would be answered if it had a weight.
bool could_serve(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Names the override or the weight that rules the endpoint, and otherwise returns observed_reason().
std::string unfit_reason(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Describes what the checks report of the endpoint, whatever the overrides are.
std::string observed_reason(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Why one tier of an endpoint, its application or its database, has this verdict.
std::string tier_reason(const ServiceState& s, const ServiceContext& c, EndpointIndex e,
                        std::span<const BoundCheck> tier, Readiness verdict);

} // namespace fairway::policies
