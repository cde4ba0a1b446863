// The engine keeps track of the other nodes, and of whether this one is cut off (L25).
#include "policies/engine/record_sync.hpp"
#include "policies/engine/vote_parts.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// What a node had that is no longer listed is left for the others to take over.
template<class Held> Held renumbered(Held all, const Cluster& before, const Cluster& after, Now now) {
    for (auto& [service, held] : all) {
        const auto node = after.find(before.nodes[held.node].name);
        held.node = node.value_or(after.self);
        if (!node) held.forgotten = now.mono;
    }
    return all;
}

} // namespace

/// After each start and reload: members are others, and nodes may be.
void Engine::State::convene(Now now) {
    std::unordered_map<MemberId, Poll> known;
    for (std::size_t i = 0; i < votes.polls.size(); ++i)
        known.emplace(votes.members[i], std::move(votes.polls[i]));
    const Cluster& cluster = model->cluster;
    if (!cluster) {
        for (MemberState& m : members) m.health.shared.reset();
        votes = {};
        contact_due = Instant::max();
        return;
    }
    const bool stays_pair = votes.cluster.pair && cluster.pair; // and says no goodbye
    const bool peer_is_away = stays_pair && !votes.is_present(votes.cluster.peer());
    if (votes && votes.cluster != cluster && !peer_is_away) // The connections are replaced.
        for (ServiceState& s : services)
            s.pair = stays_pair ? after_reconnection(s.pair, now.mono) : after_interruption(s.pair, now.mono);
    if (votes.cluster.nodes != cluster.nodes || votes.cluster.self != cluster.self) {
        for (auto& [member, poll] : known) { // Only this node's own vote lasts. The others send theirs again.
            const Cast own = poll.casts[votes.self()];
            poll = {.casts = std::vector<Cast>(cluster.nodes.size())};
            poll.casts[cluster.self].say(own.ballot(member));
        }
        for (MemberState& m : members)
            if (m.health.shared) m.health.shared->dispute = {};
        Assembly before = std::exchange(votes, {.places = Places(cluster), .heard = only(cluster.self)});
        votes.reference_answered = before.reference_answered;
        votes.majority_since = before.majority_since;
        votes.informed = before.informed;
        votes.cut_off = before.cut_off;
        votes.added_by_reload = before ? before.added_by_reload : now.mono > started;
        votes.connecting = now.mono + asks_at_start;
        votes.claims = std::move(before.claims);
        votes.switches = renumbered(std::move(before.switches), before.cluster, cluster, now);
        votes.rejoins = renumbered(std::move(before.rejoins), before.cluster, cluster, now);
        votes.peers.assign(cluster.nodes.size(), {.since = now.mono, .why = "no connection yet"});
        votes.first_row = static_cast<std::uint16_t>(now.wall.time_since_epoch().count() / 1000);
        votes.asks_until = started + asks_at_start;
        contact_due = now.mono + 1s;
    }
    votes.owes_announcement |= votes.cluster.pair != cluster.pair;
    votes.cluster = cluster;
    votes.answered.assign(model->datacenters.size(), Instant{});
    votes.place_of.clear();
    for (const Datacenter& d : model->datacenters) votes.place_of.push_back(votes.places.find(d.name));
    votes.unwitnessed.clear();
    votes.polls.assign(members.size(), {});
    votes.members.clear();
    for (MemberSlot slot = 0; slot < members.size(); ++slot) {
        votes.members.push_back(members[slot].id);
        Poll& poll = votes.polls[slot];
        MemberHealth& h = members[slot].health;
        if (const auto had = known.find(members[slot].id); had != known.end()) poll = std::move(had->second);
        else {
            poll.casts.assign(cluster.nodes.size(), {});
            poll.casts[cluster.self].row = votes.first_row;
        }
        if (!h.shared) h.shared = as_seen(h);
    }
    find_siblings();
    std::erase_if(votes.kept, [&](const auto& kept) {
        return !cluster.pair || kept.first >= slot_of.size() || slot_of[kept.first] < 0;
    });
}

void Engine::State::review_contact(Effects& out, Now now) {
    if (!votes) return;
    const bool heard_all = std::popcount(votes.heard) == static_cast<int>(votes.cluster.nodes.size());
    contact_due = heard_all ? Instant::max() : now.mono + 1s;
    if (votes.connecting && (heard_all || now.mono >= *votes.connecting)) {
        votes.connecting.reset();
        if (!votes.hears_most_places()) votes.majority_since.reset();
        recount_all(out, now);
        mark_all();
    }
    contact_due = std::min(contact_due, votes.connecting.value_or(contact_due));
    const bool young = now.mono - started < first_contact;
    const bool cut = !heard_all && !young && !votes.reaches_most(now.mono - fresh_answer, votes.place_of);
    if (cut == votes.cut_off.has_value()) return;
    if (cut) votes.cut_off = now.mono;
    else votes.cut_off.reset();
    if (cut) votes.online_since_loss.reset();
    out.transitions.push_back(
        {.change = cut ? Change::cut_off : Change::cut_off_over,
         .severity = cut ? Severity::critical : Severity::info,
         .reason = cut ? "this name server reaches too few of the others, and no reference. Its answers stay "
                         "as they are, and timeouts take no site out of rotation"
                       : "this name server reaches the others again",
         .decided = now.mono});
    if (!cut) recount_all(out, now);
}

/// Goes on as if it were alone, from what was agreed on: for previews.
void Engine::State::go_alone() {
    if (drill)
        for (auto& [id, truth] : drill->truth) truth.shared.reset();
    for (MemberState& m : members)
        if (const auto agreed_on = std::exchange(m.health.shared, std::nullopt)) {
            m.health.works.verdict = agreed_on->works;
            m.health.meets.verdict = agreed_on->meets;
            m.health.keeps_up.verdict = agreed_on->keeps_up;
            m.health.whole.verdict = agreed_on->whole;
        }
    votes = {};
}

void Engine::State::take_peer(NodeIndex node, const PeerState& is, Effects& out, Now now) {
    Assembly::Peer& peer = votes.peers[node];
    peer.why = is.why;
    peer.runbook = is.runbook;
    const bool has_other_version = std::exchange(peer.version, is.version) != is.version;
    peer.clock = is.clock;
    const bool heard = votes.hears(node), present = votes.is_present(node);
    const ClusterNode& n = votes.cluster.nodes[node];
    if (is.too_old && has_other_version && !heard) // once, although it connects every second
        out.transitions.push_back(
            {.change = Change::node_lost,
             .severity = Severity::warning,
             .subject = n.name,
             .reason = n.name + " in " + n.datacenter + " is unreachable: " + foreign_text(is.why),
             .decided = now.mono});
    const bool departs = is.heard && is.left;
    if (heard == is.heard && present == (is.heard && !departs)) return;
    votes.heard = is.heard ? votes.heard | only(node) : votes.heard & ~only(node);
    votes.departed = departs ? votes.departed | only(node) : votes.departed & ~only(node);
    if (present != votes.is_present(node)) peer.since = now.mono;
    if (present && !doubt.active) votes.online_since_loss = now.mono;
    if (departs) peer.stopped = now.mono;
    else if (present) peer.stopped.reset(); // it is lost without a goodbye
    if (present)                            // and no longer
        for (Poll& poll : votes.polls) poll.partitioned = 0;
    if (departs && votes.cluster.pair) // They would count again between its next hello and its new votes.
        for (Poll& poll : votes.polls) poll.casts[node] = Cast{.row = poll.casts[node].row};
    if (votes.hears_most_places()) votes.majority_since = votes.majority_since.value_or(now.mono);
    else if (!votes.connecting) votes.majority_since.reset();
    votes.informed = true;
    if (heard != is.heard)
        out.transitions.push_back({.change = is.heard ? Change::node_heard : Change::node_lost,
                                   .severity = is.heard ? Severity::info : Severity::warning,
                                   .subject = n.name,
                                   .reason = is.heard
                                                 ? n.name + " in " + n.datacenter + " is reachable"
                                                 : n.name + " in " + n.datacenter +
                                                       " has become unreachable: " + foreign_text(is.why),
                                   .decided = now.mono});
    recount_all(out, now);
    review_contact(out, now);
    mark_all(); // it may be this node's turn to run the hooks
}

Effects Engine::peer(NodeIndex node, const PeerState& is, Now now, std::span<const NodeMessage> first) {
    return state_->step(now, [&](Effects& out) {
        if (node >= state_->votes.peers.size()) return;
        for (const NodeMessage& message : first) state_->take_message(node, message, out, now);
        state_->take_peer(node, is, out, now);
    });
}

} // namespace fairway::policies
