// A node of a cluster cannot know whether the others have replaced the primary beside it, if it has started
// without them, or if that primary has stopped while the node was cut off (L27).
#pragma once

#include "config/message.hpp"
#include "policies/service/service.hpp"

namespace fairway::policies {

/// The endpoint beside this node, in a cluster whose other nodes can fail over without it.
std::optional<EndpointIndex> site_in_larger_cluster(const ServiceContext& c);
/// Brings the service's standing up to date, and sets `Turn::abstains`.
void review_lone_start(Turn& t, EndpointIndex own);
OperatorMessage lone_start_text(const ServiceState& s, const ServiceContext& c, EndpointIndex own);

} // namespace fairway::policies
