// While a new `order` is rolled out, each node would undo the automatic failback of the other (L27).
#pragma once

#include "policies/service/service.hpp"

namespace fairway::policies {

/// Returns what this node announces as Announcement::orders.
std::map<std::string, std::vector<std::string>> failback_orders(const Model& model);

/// Returns the connected nodes that would fail the service back from `to` to `from`.
NodeSet nodes_with_reverse_order(const ServiceContext& c, EndpointIndex from, EndpointIndex to);

} // namespace fairway::policies
