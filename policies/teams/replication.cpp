#include "policies/teams/replication.hpp"

#include <algorithm>

namespace fairway::policies {
namespace {

/// A node needs a new writer at each start, so this covers many restarts of all nodes.
constexpr std::size_t most_team_writers = 32;

/// Half is enough, so that one of two nodes can write. etcd still orders the writes of two halves.
bool is_compared_with(const CopyView& view, std::size_t peers) {
    return peers + 1 >= view.nodes || (!view.starting && 2 * (peers + 1) >= view.nodes);
}

const PeerCopy* peer_beyond(const CopyView& view, const TeamVersion& version) {
    const auto found = std::ranges::find_if(
        view.peers, [&](const PeerCopy& p) { return p.stamp && !descends_from(version, *p.stamp); });
    return found == view.peers.end() ? nullptr : &*found;
}

} // namespace

bool descends_from(const TeamVersion& version, const TeamStamp& stamp) {
    const auto last = version.writers.find(stamp.writer);
    return stamp.generation <= (last == version.writers.end() ? version.forgotten : last->second);
}

TeamVersion next_version(const TeamVersion& base, std::uint64_t writer) {
    TeamVersion next = base;
    next.stamp = {base.stamp.generation + 1, writer};
    next.writers[writer] = next.stamp.generation;
    if (next.writers.size() > most_team_writers) {
        const auto oldest =
            std::ranges::min_element(next.writers, {}, [](const auto& w) { return w.second; });
        next.forgotten = oldest->second;
        next.writers.erase(oldest);
    }
    return next;
}

SyncStep next_sync_step(const CopyView& view, const TeamVersion& in_etcd) {
    if (!view.own) {
        const bool may_rely_on_etcd = !view.starting && in_etcd.stamp.generation > 0;
        const bool is_compared = is_compared_with(view, view.peers.size()) || may_rely_on_etcd;
        return is_compared && !peer_beyond(view, in_etcd) ? SyncStep::adopt : SyncStep::wait;
    }
    if (view.own->stamp == in_etcd.stamp) return SyncStep::none;
    if (descends_from(in_etcd, view.own->stamp)) return SyncStep::adopt;
    return descends_from(*view.own, in_etcd.stamp) ? SyncStep::write_back : SyncStep::set_aside;
}

WriteObstacle write_obstacle(const CopyView& view) {
    using enum WriteObstacle::Kind;
    if (!view.own || !is_compared_with(view, view.peers.size())) return {few_nodes};
    if (const auto old = std::ranges::find(view.peers, false, &PeerCopy::has_team); old != view.peers.end())
        return {peer_lacks_team, old->node};
    if (const PeerCopy* peer = peer_beyond(view, *view.own)) return {peer_differs, peer->node};
    return {};
}

TeamStanding standing_of(const CopyView& view, bool in_sync, bool is_new) {
    const std::uint64_t own = view.own ? view.own->stamp.generation : 0;
    const auto is_ahead = [&](const PeerCopy& p) { return p.stamp && p.stamp->generation > own; };
    if (!view.own && !is_new) return TeamStanding::missing;
    if (std::ranges::any_of(view.peers, is_ahead)) return TeamStanding::behind;
    if (!view.own) return TeamStanding::unconfirmed;
    // The doubt withholds transfers only briefly, because secondaries need the failovers of a lone survivor.
    const TeamStanding doubted = view.starting ? TeamStanding::uncompared : TeamStanding::unconfirmed;
    // Only etcd decides which of two diverged copies counts.
    if (!in_sync && peer_beyond(view, *view.own)) return doubted;
    const auto informed =
        std::ranges::count_if(view.peers, [&](const PeerCopy& p) { return in_sync || p.stamp; });
    const bool is_confirmed =
        is_compared_with(view, static_cast<std::size_t>(informed)) || (in_sync && !view.starting);
    return is_confirmed ? TeamStanding::current : doubted;
}

} // namespace fairway::policies
