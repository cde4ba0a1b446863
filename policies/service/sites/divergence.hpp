// This stage reports an eventually consistent store whose sites accept writes apart.
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

void watch_divergence(Turn& t);
/// Of an eventually consistent store: it is back, and what the others wrote has not reached it (L1).
bool catches_up(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
