// How the copies of a team's document on the nodes and in etcd are brought together. Pure.
//
// etcd orders the writes, but may be restored from a backup or emptied. So every version carries its
// ancestry, and a node that finds an ancestor of its own copy in etcd writes the copy back.
#pragma once

#include "config/team.hpp"

namespace fairway::policies {

/// Whether `version` is that of the stamp, or descends from it.
bool descends_from(const TeamVersion& version, const TeamStamp& stamp);

/// The version that `writer` makes of `base`. The caller chooses a new writer unless `base` descends from all
/// that this one may have stored.
TeamVersion next_version(const TeamVersion& base, std::uint64_t writer);

/// What another connected node has reported about one team.
struct PeerCopy {
    std::string node;
    bool has_team = false;            ///< false: its configuration or its version lacks the team
    std::optional<TeamStamp> stamp{}; ///< unset: it has no copy
    std::uint64_t served = 0;         ///< a generation
    std::size_t left_out = 0;
};

struct CopyView {
    std::optional<TeamVersion> own{}; ///< unset: this node has no copy
    std::vector<PeerCopy> peers{};
    std::size_t nodes = 1; ///< of the cluster, including this one
    bool starting = false; ///< The other nodes may not have had the time to connect.
};

enum class SyncStep : std::uint8_t {
    none,       ///< the copy is what etcd has
    adopt,      ///< take what etcd has
    set_aside,  ///< likewise, but first keep the copy, which has diverged
    write_back, ///< etcd has lost writes that the copy has
    wait,       ///< another node may yet write a newer copy back
};

/// An etcd without the document has the default version.
SyncStep next_sync_step(const CopyView& view, const TeamVersion& in_etcd);

struct WriteObstacle {
    enum class Kind : std::uint8_t { none, few_nodes, peer_lacks_team, peer_differs };
    Kind kind = Kind::none;
    std::string node{};
};

/// What forbids a write on top of this node's copy, although etcd has the same.
WriteObstacle write_obstacle(const CopyView& view);

/// `in_sync`: the last comparison with etcd has left both equal. `is_new`: a reload has just added the team,
/// so it has no names unless another node reports some.
TeamStanding standing_of(const CopyView& view, bool in_sync, bool is_new);

} // namespace fairway::policies
