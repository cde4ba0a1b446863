// One cause for everything that follows when a private network fails, while the name servers stay connected.
#include "policies/incidents/grouping.hpp"

#include <algorithm>
#include <set>

namespace fairway::policies {

namespace {

/// A database that some name servers reach, and others do not. Their votes last through the hold-down.
bool is_partly_reachable(const MemberReport& m) {
    return m.stateful && std::ranges::count(m.votes, Vote::pass) > 0 &&
           std::ranges::count(m.votes, Vote::silent) > 0;
}

/// In a pair, a database that only its own node reaches shows that the private link has failed. A site that
/// has just returned looks the same, but in one direction: the survivor's vote lasts through its hold-down.
bool has_broken_link(const Report& r) {
    if (!r.cluster || !r.cluster->pair) return false;
    std::set<std::string_view> hidden;
    for (const MemberReport& m : r.members)
        if (is_partly_reachable(m)) hidden.insert(m.datacenter);
    static constexpr Duration boot_and_hold_down = std::chrono::minutes(1);
    const auto has_just_connected = [&](const ClusterReport::Node& n) {
        return n.name != r.cluster->self && r.at.mono - n.since < boot_and_hold_down;
    };
    return std::ranges::any_of(r.cluster->nodes, has_just_connected) ? hidden.size() > 1 : !hidden.empty();
}

/// Exactly those probes of the target time out that enter or leave the datacenter.
bool is_cut_around(const MemberReport& m, const ClusterReport& cluster, const std::string& datacenter) {
    for (std::size_t n = 0; n < m.votes.size(); ++n) {
        const bool crosses = (cluster.nodes[n].datacenter == datacenter) != (m.datacenter == datacenter);
        if (m.votes[n] == (crosses ? Vote::pass : Vote::silent)) return false;
    }
    return true;
}

/// The datacenter whose private gateway has failed, or nothing. The databases of one datacenter prove
/// nothing, because their own firewall would look the same.
std::string behind_failed_gateway(const Report& r) {
    if (!r.cluster || r.cluster->pair) return {};
    for (const ClusterReport::Node& node : r.cluster->nodes) {
        std::set<std::string_view> hidden;
        for (const MemberReport& m : r.members)
            if (is_partly_reachable(m) && is_cut_around(m, *r.cluster, node.datacenter))
                hidden.insert(m.datacenter);
        if (hidden.size() > 1) return node.datacenter;
    }
    return {};
}

} // namespace

/// Null: the link works.
Incident* Grouping::broken_link(Instant since) {
    if (!link_is_broken_) link_is_broken_ = has_broken_link(r_);
    if (!*link_is_broken_) return nullptr;
    Incident& i =
        open(IncidentKind::database, "link",
             "A database is reachable only from its own datacenter. Check the private link between the "
             "datacenters.",
             since);
    i.since = std::min(i.since, since);
    return &i;
}

const std::string& Grouping::site_without_gateway() {
    if (!without_gateway_) without_gateway_ = behind_failed_gateway(r_);
    return *without_gateway_;
}

/// Null: no gateway has failed.
Incident* Grouping::failed_gateway(Instant since) {
    const std::string& datacenter = site_without_gateway();
    if (datacenter.empty()) return nullptr;
    if (const auto dead = dead_.find(datacenter); dead != dead_.end()) return &site(datacenter, dead->second);
    Incident& i = open(IncidentKind::database, "link-" + datacenter,
                       "Probes of the databases time out between " + datacenter +
                           " and the other datacenters. Check the private network of " + datacenter + ".",
                       since, datacenter);
    i.since = std::min(i.since, since);
    return &in_site(i, datacenter, true);
}

/// The failed gateway, if that hides this database, or separates it from its primary. Otherwise null.
Incident* Grouping::gateway_before(const MemberReport& m, const ServiceReport& service) {
    const std::string& datacenter = site_without_gateway();
    if (!m.stateful || datacenter.empty()) return nullptr;
    const bool is_hidden = m.datacenter == datacenter && is_partly_reachable(m);
    const bool is_separated = m.verdict == Readiness::ready && service.followed &&
                              (m.datacenter == datacenter) != (service.followed->datacenter == datacenter);
    return is_hidden || is_separated ? failed_gateway(m.failing_since) : nullptr;
}

} // namespace fairway::policies
