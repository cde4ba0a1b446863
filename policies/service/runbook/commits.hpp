// This stage reports a primary that responds, but completes no write (L14).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

void watch_commits(Turn& t);
/// Why the database that is the primary in `e`, or was until it became read-only, completes no write; empty:
/// it does.
std::string commits_fail(const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
