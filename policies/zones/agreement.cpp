#include "policies/zones/agreement.hpp"

#include "config/sentence.hpp"
#include "policies/zones/version.hpp"

#include <algorithm>
#include <tuple>

namespace fairway::policies {
namespace {

/// A node that transfers the zone.
struct ZoneVoter {
    std::string node;
    std::uint64_t digest = 0;
    ZoneOffer last{};
    bool offers = false, frozen = false;
    unsigned unread = 0;
};

/// This node comes first.
std::vector<ZoneVoter> zone_voters(const Name& zone, const ZoneVoter& own, const ClusterView& view) {
    std::vector<ZoneVoter> voters{own};
    for (const auto& [node, its] : view.nodes) {
        const auto found = its->zones.find(zone);
        if (found == its->zones.end() || !found->second.transfers) continue;
        const ZoneStatus& s = found->second;
        voters.push_back({node, s.digest.value(), s.last, s.offers, s.frozen, s.unread});
    }
    return voters;
}

/// Equal serials are ordered by the digests, so that all nodes choose alike.
bool offered_earlier(const ZoneVoter& a, const ZoneVoter& b) {
    if (a.last.digest == 0 || b.last.digest == 0) return a.last.digest == 0 && b.last.digest != 0;
    if (a.last.serial != b.last.serial) return is_later(b.last.serial, a.last.serial);
    return std::tie(a.last.digest, a.digest) < std::tie(b.last.digest, b.digest);
}

std::uint64_t winning_digest(const std::vector<ZoneVoter>& voters, const ZoneVoter& latest) {
    const auto votes = [&](std::uint64_t digest) {
        return std::ranges::count(voters, digest, &ZoneVoter::digest);
    };
    for (const ZoneVoter& v : voters)
        if (2 * votes(v.digest) > std::ssize(voters)) return v.digest;
    if (latest.last.digest == 0) return voters.front().digest;
    return votes(latest.last.digest) > 0 ? latest.last.digest : latest.digest;
}

/// If neither reads all sources, the node that still offers the zone has read them more recently.
bool has_newer_objects(const ZoneVoter& other, const ZoneVoter& own, bool own_offers) {
    if (other.unread != own.unread) return other.unread < own.unread;
    return own.unread > 0 && other.offers && !own_offers;
}

} // namespace

ClusterContact cluster_contact(const Cluster& cluster, const std::set<std::string>& heard, bool cut_off) {
    std::set<std::string> locations, reached;
    std::size_t nodes = 0;
    for (const ClusterNode& n : cluster.nodes) {
        locations.insert(n.datacenter);
        if (!heard.contains(n.name)) continue;
        reached.insert(n.datacenter);
        ++nodes;
    }
    return {.majority = !cluster || 2 * nodes > cluster.nodes.size(),
            .isolated = cut_off && cluster.no_quorum != Cluster::NoQuorum::act &&
                        2 * reached.size() < locations.size()};
}

std::vector<std::string> ClusterView::offering(const Name& zone) const {
    std::vector<std::string> names;
    for (const auto& [node, its] : nodes)
        if (const auto found = its->zones.find(zone); found != its->zones.end() && found->second.offers)
            names.push_back(node);
    return names;
}

OfferVerdict judge_offer(const Name& zone, std::uint64_t digest, ZoneOffer last, bool offers,
                         const ClusterView& view) {
    if (view.isolated) return {"this node is isolated from its cluster"};
    if (view.abstaining.contains(zone)) return {"this node abstains for one of its services"};
    ZoneVoter own{.node = {}, .digest = digest, .last = last, .frozen = view.frozen.contains(zone)};
    if (const auto unread = view.unread.find(zone); unread != view.unread.end()) own.unread = unread->second;
    const std::vector<ZoneVoter> voters = zone_voters(zone, own, view);
    const ZoneVoter& latest = *std::ranges::max_element(voters, offered_earlier);
    const std::uint64_t winner = winning_digest(voters, latest);
    std::vector<std::string> winners;
    bool unfrozen = false;
    for (const ZoneVoter& v : voters) {
        if (v.digest != winner) continue;
        winners.push_back(v.node);
        unfrozen |= !v.frozen;
    }
    if (winner != digest) return {"its records or keys here differ from those of " + listed(winners)};
    if (own.frozen && unfrozen) return {"an override with --this-node holds one of its answers"};
    for (const ZoneVoter& v : voters)
        if (v.digest == winner && v.frozen == own.frozen && has_newer_objects(v, own, offers))
            return {"this node cannot read its Kubernetes objects"};
    const bool outdated = latest.last.digest != digest || (latest.unread > 0 && &latest != &voters.front());
    return {.superseded = latest.last.digest != 0 && outdated && !latest.offers ? latest.last.serial : 0};
}

ZoneOffer with_offer(ZoneOffer last, ZoneOffer next, const ClusterView& view) {
    return view.nodes.empty() && next.digest == last.digest ? last : next;
}

} // namespace fairway::policies
