#include "policies/service/latch/order_change.hpp"

#include <algorithm>

namespace fairway::policies {

std::map<std::string, std::vector<std::string>> failback_orders(const Model& model) {
    std::map<std::string, std::vector<std::string>> orders;
    for (const Service& service : model.services) {
        const auto* policy = std::get_if<ActivePassive>(&service.policy);
        if (!policy || policy->follow_primary || service.failback == Service::Failback::manual) continue;
        std::vector<std::string>& names = orders[service.title()];
        for (const EndpointIndex e : policy->order) names.push_back(model.datacenter_of(service, e).name);
    }
    return orders;
}

NodeSet nodes_with_reverse_order(const ServiceContext& c, EndpointIndex from, EndpointIndex to) {
    NodeSet nodes = 0;
    for (NodeIndex n = 0; c.votes && n < c.votes->peers.size(); ++n) {
        const auto& announced = c.votes->peers[n].announced;
        if (!announced || !c.votes->is_present(n)) continue;
        const auto found = announced->orders.find(c.service.title());
        if (found == announced->orders.end()) continue;
        const std::vector<std::string>& order = found->second;
        const auto source = std::ranges::find(order, c.datacenter(from));
        if (std::find(source, order.end(), c.datacenter(to)) != order.end()) nodes |= only(n);
    }
    return nodes;
}

} // namespace fairway::policies
