// Which nodes of a cluster offer a zone to secondaries when their configurations differ. Without this rule
// the node that has started last would win, however old its files are.
#pragma once

#include "config/cluster.hpp"
#include "policies/zones/digest.hpp"

#include <memory>
#include <optional>
#include <set>
#include <string>

namespace fairway::policies {

/// The last version that a node has offered.
struct ZoneOffer {
    std::uint64_t digest = 0; ///< ZoneDigest::value(); 0: there is none
    std::uint32_t serial = 0;
    bool operator==(const ZoneOffer&) const = default;
};

/// What a node reports of one of its zones.
struct ZoneStatus {
    ZoneDigest digest{};
    bool transfers = false; ///< the zone has `transfer`, and its key file is usable
    bool offers = false;
    bool frozen = false; ///< an override with --this-node holds one of its answers
    ZoneOffer last{};
    unsigned unread = 0; ///< how many of the zone's sources of Kubernetes objects the node cannot read
    bool operator==(const ZoneStatus&) const = default;
};

struct NodeZones {
    std::map<Name, ZoneStatus> zones{};
};

/// How much of its cluster a node reaches.
struct ClusterContact {
    bool majority = true;
    /// L25, unless the node reaches exactly half of the locations: then no other part of the cluster has
    /// more.
    bool isolated = false;
};
/// `heard`: the names of the reachable nodes, this one included. `cut_off`: L25 has found it isolated.
ClusterContact cluster_contact(const Cluster& cluster, const std::set<std::string>& heard, bool cut_off);

/// What a node knows of the others at one moment.
struct ClusterView {
    std::map<std::string, std::shared_ptr<const NodeZones>> nodes{}; ///< reachable, and no witnesses
    bool isolated = false;
    /// It has recently lost or not yet found a majority, so it cannot know whether its files are current.
    bool unconfirmed = false;
    std::set<Name> frozen{};           ///< the zones that are ZoneStatus::frozen here
    std::map<Name, unsigned> unread{}; ///< ZoneStatus::unread here, unless it is 0
    std::set<Name> abstaining{};       ///< the zones with a service for which this node abstains
    bool operator==(const ClusterView&) const = default;

    std::vector<std::string> offering(const Name& zone) const;
};

struct OfferVerdict {
    std::string withheld{}; ///< why; empty: the zone is offered
    /// A node that is outvoted, or has outdated Kubernetes objects, has offered its content under this
    /// serial, and secondaries may have it. 0: none.
    std::uint32_t superseded = 0;
    bool operator==(const OfferVerdict&) const = default;
};

/// The content of a majority of the reachable nodes that transfer the zone is offered. In a tie it is the
/// content that was offered last, and if no node has that any more, the present one of the node that did.
/// Of the nodes with that content, those offer it that read the most sources of Kubernetes objects. `offers`:
/// this node has offered the zone until now.
OfferVerdict judge_offer(const Name& zone, std::uint64_t digest, ZoneOffer last, bool offers,
                         const ClusterView& view);

/// The last offer of a node once it has made `next`. Content does not become newer by being offered again
/// while no other node could object, so a survivor with old files loses the tie when the other node returns.
ZoneOffer with_offer(ZoneOffer last, ZoneOffer next, const ClusterView& view);

} // namespace fairway::policies
