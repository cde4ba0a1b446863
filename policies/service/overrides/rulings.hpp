// These functions find the override that rules an endpoint, or freezes a service (L19).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

const Override* ruling_override(const ServiceContext& c, EndpointIndex e); ///< null: its health rules it

const Override* freezing_override(const ServiceContext& c); ///< null: none

bool is_forced_up(const ServiceContext& c, EndpointIndex e);

/// The service has one site, which this maintenance covers. It keeps its answer, and its failure is planned.
const Override* maintenance_of_only_site(const ServiceContext& c);

} // namespace fairway::policies
