// This stage reports a primary that responds, but completes no write (L14).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

void watch_commits(Turn& t);
/// Why the database that is the primary in `e`, or was until it became read-only, completes no write; empty:
/// it does.
std::string commits_fail(const ServiceContext& c, EndpointIndex e);
/// For the status: why a full disk of the followed primary would go unseen, and the cure. Empty: it would
/// not, or the file has turned the test off.
std::string untested_commits(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
