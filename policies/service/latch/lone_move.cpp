#include "policies/service/latch/lone_move.hpp"

#include "config/stateless.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// A link, or a path to a site, counts as stable after this long without a failure.
constexpr Duration stable_after = 15s;

const Poll& poll_on(const ServiceContext& c, const MemberState& m) {
    return c.votes->polls[static_cast<std::size_t>(&m - c.members.data())];
}

/// Returns when the link came up, or nothing while it is down.
std::optional<Instant> linked_since(const Assembly& votes) {
    const NodeIndex peer = votes.cluster.peer();
    return votes.is_present(peer) ? std::optional(votes.peers[peer].since) : std::nullopt;
}

template<class F> bool any_target_of_group(const ServiceContext& c, EndpointIndex e, F matches) {
    bool found = false;
    each_in_group(c, e, [&](const ServiceContext& its, EndpointIndex there) {
        found = found || its.any_needed_member(there, matches);
    });
    return found;
}

/// Whether every service of the group passes there for at least one node.
bool group_is_reached(const ServiceContext& c, EndpointIndex e) {
    bool reached = true;
    each_in_group(c, e, [&](const ServiceContext& its, EndpointIndex there) {
        const Assessment a = assess(its.service, its.service.endpoints[there], its.bound[there], its.members,
                                    Measure::reached);
        reached = reached && both_tiers(a) == Readiness::ready;
    });
    return reached;
}

/// A probe that is lost beside one that passes begins no row of failures, so only the count shows it (L2b).
bool struggles_for_remote_node(const ServiceContext& c, const MemberState& m) {
    const NodeSet home = c.votes->nodes_in(m.spec.datacenter);
    const auto& casts = poll_on(c, m).casts;
    for (NodeIndex n = 0; n < casts.size(); ++n)
        if ((home & only(n)) == 0 && casts[n].evidence->struggles) return true;
    return false;
}

/// It passes now and then, and has failed more than half as many probes as its limit.
bool is_on_lossy_path(const MemberState& m, Instant now) {
    return m.spec.detection != Detection::fixed && m.health.last_pass > now - stable_after &&
           2 * m.health.count.value() > failure_limit(*m.spec.check);
}

} // namespace

bool is_stateless_in_pair(const ServiceContext& c) {
    return c.votes && c.votes->is_pair() && is_stateless(c.service, c.model);
}

bool has_held_agreed_site(const ServiceState& s, const ServiceContext& c) {
    if (!s.latch.active || s.latch.provisional || !is_stateless_in_pair(c) || !c.votes->online_since_loss)
        return false;
    const EndpointState& site = s.endpoints[*s.latch.active];
    return usable_here(site) && site.work.since &&
           std::max(*site.work.since, site.group.ready_since) <= *c.votes->online_since_loss;
}

bool peer_knows_failure(const ServiceContext& c, EndpointIndex e) {
    return !any_target_of_group(c, e, [&](const MemberState& m) {
        const Cast& own = poll_on(c, m).casts[c.votes->self()];
        const Cast& peer = poll_on(c, m).casts[c.votes->cluster.peer()];
        return m.health.verdict() == Readiness::unready && peer.vote == Vote::pass && !peer.failing &&
               own.despite == 0;
    });
}

bool only_remote_node_fails(const ServiceContext& c, EndpointIndex e) {
    const NodeSet home = c.votes->nodes_in(c.datacenter(e));
    bool found = false;
    each_in_group(c, e, [&](const ServiceContext& its, EndpointIndex there) {
        const auto fails_remotely = [&](const MemberState& m) {
            const bool counts = m.health.verdict() == Readiness::unready || poll_on(c, m).partitioned != 0;
            const Dispute& dispute = m.health.dispute();
            const bool is_over = dispute.calm_since && c.now.mono - *dispute.calm_since >= stable_after &&
                                 !struggles_for_remote_node(c, m);
            return counts && (dispute.passing & home) != 0 && !dispute.kept && !is_over;
        };
        const auto is_excused = [&](const MemberState& m) { return poll_on(c, m).partitioned != 0; };
        if (found || !its.any_needed_member(there, fails_remotely)) return;
        // A single blocked address does not fail the site.
        const Assessment a = assess(its.service, its.service.endpoints[there], its.bound[there], its.members,
                                    Measure::verdict);
        found = a.application == Readiness::unready || its.any_needed_member(there, is_excused);
    });
    return found && group_is_reached(c, e);
}

bool blames_link(const ServiceState& s, const ServiceContext& c, EndpointIndex to, Notes& notes) {
    if (!is_stateless_in_pair(c) || !only_remote_node_fails(c, *s.latch.active)) return false;
    const auto struggles = [&](const MemberState& m) { return struggles_for_remote_node(c, m); };
    if (only_remote_node_fails(c, to) || any_target_of_group(c, to, struggles)) return true;
    const auto linked = linked_since(*c.votes);
    if (!linked || !c.votes->online_since_loss || c.now.mono >= *linked + stable_after) return false;
    // A failure that began in the partition counts once the link is stable.
    const auto is_from_partition = [&](const MemberState& m) {
        return m.health.dispute().exists() &&
               m.health.dispute().since <= *linked + m.spec.check->timing.timeout;
    };
    if (!any_target_of_group(c, *s.latch.active, is_from_partition)) return false;
    notes.due.push_back(*linked + stable_after);
    return true;
}

bool may_undo_lone_move(const ServiceState& s, const ServiceContext& c, Notes& notes) {
    const EndpointIndex agreed = s.latch.provisional->agreed;
    const EndpointState& site = s.endpoints[agreed];
    // The other node has kept its clients there, so neither hold-down nor damping applies.
    const bool works = site.work.verdict == Readiness::ready && !site.excluded && site.share > 0 &&
                       site.group.verdict != Readiness::unready;
    if (!works && !movable_here(site)) return false;
    const auto linked = linked_since(*c.votes);
    // Without its peer, a node returns only to a site that it has left for an override of its own.
    const Instant works_since = std::max(site.work.since.value_or(c.now.mono), site.group.ready_since);
    if (!linked) return s.latch.provisional->refuted && movable_here(site) && works_since < s.latch.since;
    // A peer that adopts a move does so at once.
    if (!s.latch.provisional->refuted && s.latch.backers != 0) return false;
    Instant since = *linked;
    if (!s.latch.provisional->refuted) since = std::max(since, s.latch.since);
    const bool stumbles = any_target_of_group(c, agreed, [&](const MemberState& m) {
        const Run& own = m.health.works;
        if (own.passes > 0) since = std::max(since, own.begin);
        if (is_on_lossy_path(m, c.now.mono)) since = c.now.mono;
        return own.fails > 0 && own.fails < m.spec.check->timing.fall;
    });
    if (stumbles) return false;
    if (c.now.mono < since + stable_after) notes.due.push_back(since + stable_after);
    return c.now.mono >= since + stable_after;
}

} // namespace fairway::policies
