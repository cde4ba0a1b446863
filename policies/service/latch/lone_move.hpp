// In a pair, a move that one node has made alone does not win against a node that has had the site (L30).
// These rules apply to services without hooks and without a stateful tier.
#pragma once

#include "policies/service/decided.hpp"

namespace fairway::policies {

/// Whether these rules apply to the service and to its whole group.
bool is_stateless_in_pair(const ServiceContext& c);

/// Whether this node has had the agreed site and a reference ever since it last lost its peer.
bool has_held_agreed_site(const ServiceState& s, const ServiceContext& c);

/// Whether the peer has probed the site since it began to fail. Its last votes outlast a link by some
/// seconds.
bool peer_knows_failure(const ServiceContext& c, EndpointIndex e);

/// Whether the node in the site passes it, and the other one fails it or has just done so.
bool only_remote_node_fails(const ServiceContext& c, EndpointIndex e);

/// Whether the service stays in its failing site, because the fault may be in the path between the sites.
bool blames_link(const ServiceState& s, const ServiceContext& c, EndpointIndex to, Notes& notes);

/// Whether a node whose move was not adopted has passed the agreed site for long enough.
bool may_undo_lone_move(const ServiceState& s, const ServiceContext& c, Notes& notes);

} // namespace fairway::policies
