// The place of an active/passive service is provisional while a cluster that it prefers has not been heard.
#pragma once

#include "config/model.hpp"

#include <cstddef>

namespace fairway::policies {

/// ExternalDNS is heard at its first request, and sets its records a moment later.
inline constexpr Duration objects_arrive_within = 30s;

/// How many unheard sources could give the service an endpoint that it prefers to `seat`.
std::size_t unheard_above(const Model& model, const Service& service, EndpointIndex seat);

/// Whether objects of a cluster may create or join a service of this name.
bool may_be_joined(const Model& model, const Name& service);

/// How many endpoints the service prefers to `seat`.
std::size_t endpoints_above(const Service& service, EndpointIndex seat);

} // namespace fairway::policies
