// These functions find the override that rules an endpoint, or freezes a service (L19).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

const Override* ruling_override(const ServiceContext& c, EndpointIndex e); ///< null: its health rules it

const Override* freezing_override(const ServiceContext& c); ///< null: none

bool is_forced_up(const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
