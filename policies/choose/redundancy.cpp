#include "policies/choose/redundancy.hpp"

#include "config/sentence.hpp"

#include <algorithm>

namespace fairway::policies {

std::string failure_domain(const Datacenter& d) {
    return d.region.empty() && d.zone.empty() ? d.name : d.region + '/' + d.zone;
}

bool needs_majority(const Service& s) {
    return s.consistency == Service::Consistency::strong && s.stateful &&
           !std::holds_alternative<ActivePassive>(s.policy);
}

Redundancy redundancy(const Model& model, const Service& service, const std::vector<bool>& able,
                      std::span<const unsigned> weights) {
    struct Domain {
        std::string name;
        bool able = false;
    };
    std::vector<Domain> all;
    all.reserve(service.endpoints.size());
    for (EndpointIndex e = 0; e < service.endpoints.size(); ++e) {
        if (!named(service, e, weights.empty() ? service.endpoints[e].weight : weights[e])) continue;
        std::string name = failure_domain(model.datacenter_of(service, e));
        const auto known = std::ranges::find(all, name, &Domain::name);
        if (known == all.end()) all.push_back({std::move(name), able[e]});
        else known->able |= able[e];
    }
    const auto left = static_cast<std::size_t>(std::ranges::count_if(all, &Domain::able));
    auto others = [](std::size_t n) { return static_cast<unsigned>(n > 0 ? n - 1 : 0); };
    if (!needs_majority(service)) return {others(left), others(all.size())};
    const auto tolerated = others(all.size()) / 2, gone = static_cast<unsigned>(all.size() - left);
    return {tolerated > gone ? tolerated - gone : 0, tolerated};
}

std::string missed_objectives(const Service& service, const Standing& now) {
    std::string why;
    const auto add = [&](const std::string& clause) { add_sentence(why, clause); };
    if (service.objectives.rto && now.redundancy.survives == 0)
        add("no other site could take over (rto " + brief(*service.objectives.rto) + ")");
    else if (service.objectives.rto && now.failover_delay > 0s &&
             now.failover_delay + service.ttl.min > *service.objectives.rto)
        add("a failover waits for " + brief(now.failover_delay) + ", and clients for the TTL (rto " +
            brief(*service.objectives.rto) + ")");
    const auto& rpo = service.objectives.rpo;
    if (rpo && now.store && !now.lag)
        add("the replication lag of the standbys is unknown (rpo " + brief(*rpo) + ")");
    if (rpo && now.lag && *now.lag > *rpo)
        add("replication is " + brief(*now.lag) + " behind (rpo " + brief(*rpo) + ")");
    return why;
}

} // namespace fairway::policies
