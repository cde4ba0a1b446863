#include "policies/service/line.hpp"

#include "policies/service/shared_database.hpp"
#include "policies/service/switch_view.hpp"

#include <algorithm>

namespace fairway::policies {

const Assembly::Elsewhere* switch_elsewhere(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || c.votes->switches.empty()) return nullptr;
    const auto of = [&](const std::string& service) -> const Assembly::Elsewhere* {
        const auto found = c.votes->switches.find(service);
        return found != c.votes->switches.end() && c.votes->hears(found->second.node) ? &found->second
                                                                                      : nullptr;
    };
    if (const auto* own = of(c.service.title())) return own;
    if (!c.service.follows_primary()) return nullptr;
    for (const auto& [service, theirs] : c.votes->switches) {
        const auto other = c.model.find_titled(service);
        if (other && c.votes->hears(theirs.node) && share_database(s, c, c.all[*other])) return &theirs;
    }
    return nullptr;
}

std::optional<NodeIndex> runs_hooks(const ServiceState& s, const ServiceContext& c, EndpointIndex to,
                                    bool planned) {
    const auto from = seat(s, c);
    const std::string left = from ? c.datacenter(*from) : "";
    const auto first = c.votes->runs_hooks(c.model.node.runbook, left, c.datacenter(to));
    // Whoever stands in a site that has failed sees less of it than others do.
    const bool inside = first && c.votes->cluster.etcd && c.votes->cluster.nodes[*first].datacenter == left;
    return inside && !planned ? std::nullopt : first;
}

const Assembly::Elsewhere* left_behind(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || !c.votes->cluster.etcd) return nullptr;
    const auto found = c.votes->switches.find(c.service.title());
    if (found == c.votes->switches.end() || c.votes->hears(found->second.node)) return nullptr;
    const auto to = c.endpoint_in(found->second.is.to);
    const bool planned = found->second.is.cause >= SwitchCause::requested_failover;
    return to && runs_hooks(s, c, *to, planned) == c.votes->self() ? &found->second : nullptr;
}

const Rejoin* rejoin_left_behind(const ServiceState& s, const ServiceContext& c) {
    if (!c.votes || !c.votes->cluster.etcd || others_may_return(c)) return nullptr;
    const auto found = c.votes->rejoins.find(c.service.title());
    if (found == c.votes->rejoins.end() || c.votes->hears(found->second.node)) return nullptr;
    const auto to = c.endpoint_in(found->second.is.to);
    return to && runs_hooks(s, c, *to, true) == c.votes->self() ? &found->second.is : nullptr;
}

bool rejoined_elsewhere(const ServiceContext& c, const Rejoin& rejoin) {
    if (!c.votes) return false;
    const auto found = c.votes->rejoins.find(c.service.title());
    return found != c.votes->rejoins.end() && found->second.node < c.votes->self() &&
           c.votes->hears(found->second.node) && found->second.is.switch_id == rejoin.switch_id;
}

std::optional<Instant> others_may_return(const ServiceContext& c) {
    if (!c.votes || !c.votes->cluster.etcd || c.service.hooks.empty()) return std::nullopt;
    constexpr Duration away_for_good = 3s;
    Instant latest{};
    for (NodeIndex n = 0; n < c.votes->peers.size(); ++n)
        if (!c.votes->hears(n)) latest = std::max(latest, c.votes->peers[n].since + away_for_good);
    return latest > c.now.mono ? std::optional(latest) : std::nullopt;
}

bool left_to_another_node(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (!c.votes || c.service.hooks.empty()) return false;
    if (switch_elsewhere(s, c)) return true;
    const auto runs = runs_hooks(s, c, to, false);
    return runs && *runs != c.votes->self();
}

std::string records_do_not_answer(const ServiceContext& c) {
    if (!c.votes || !c.votes->cluster.etcd || c.votes->records_answer || c.service.hooks.empty()) return {};
    NodeSet away = 0;
    for (NodeIndex n = 0; n < c.votes->peers.size(); ++n)
        if (!c.votes->hears(n)) away |= only(n);
    return "the shared records (etcd) do not answer, so another name server may run the same hooks" +
           (away == 0 ? "" : " (not heard: " + c.votes->names(away) + ")");
}

} // namespace fairway::policies
