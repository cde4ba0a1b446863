// What a dispute about targets means for their site (L22a).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// Whether the site is unhealthy only by verdicts that some node disputes.
bool is_disputed(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Whether those are verdicts that the peer has left behind. They block no command.
bool has_only_kept_failure(const ServiceState& s, const ServiceContext& c, EndpointIndex e);

/// Whether the verdict of `m` may outlast the peer's vote. It must neither start nor block a switch, and must
/// not keep the last working site out.
bool allows_kept_verdict(const ServiceState& s, const ServiceContext& c, const MemberState& m);

} // namespace fairway::policies
