// The engine keeps track of the other nodes, and of whether this one is cut off (L25).
#include "policies/engine/parts.hpp"
#include "policies/engine/vote_parts.hpp"
#include "policies/service/database/pair.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

/// After each start and reload: members are others, and nodes may be.
void Voting::convene(Now now) {
    std::unordered_map<MemberId, Poll> known;
    for (std::size_t i = 0; i < votes_.polls.size(); ++i)
        known.emplace(votes_.members[i], std::move(votes_.polls[i]));
    const Cluster& cluster = model().cluster;
    if (!cluster) {
        for (MemberState& m : targets().edit_all()) m.health.shared.reset();
        leave_cluster();
        contact_due_ = Instant::max();
        return;
    }
    const bool stays_pair = votes_.cluster.pair && cluster.pair; // and says no goodbye
    const bool peer_is_away = stays_pair && !votes_.is_present(votes_.cluster.peer());
    if (votes_ && votes_.cluster != cluster && !peer_is_away) // The connections are replaced.
        for (ServiceState& s : services().edit_all())
            s.pair = stays_pair ? after_reconnection(s.pair, now.mono) : after_interruption(s.pair, now.mono);
    if (votes_.cluster.nodes != cluster.nodes || votes_.cluster.self != cluster.self) {
        for (auto& [member, poll] : known) { // Only this node's own vote lasts. The others send theirs again.
            const Cast own = poll.casts[votes_.self()];
            poll = {.casts = std::vector<Cast>(cluster.nodes.size())};
            poll.casts[cluster.self].say(own.ballot(member));
        }
        for (MemberState& m : targets().edit_all())
            if (m.health.shared) m.health.shared->dispute = {};
        Assembly before = std::exchange(votes_, {.places = Places(cluster), .heard = only(cluster.self)});
        votes_.reference_answered = before.reference_answered;
        votes_.majority_since = before.majority_since;
        votes_.informed = before.informed;
        votes_.cut_off = before.cut_off;
        votes_.added_by_reload = before ? before.added_by_reload : now.mono > started();
        votes_.connecting = now.mono + asks_at_start;
        peer_switches().renumber_nodes(before.cluster, cluster, now);
        votes_.peers.assign(cluster.nodes.size(), {.since = now.mono, .why = "no connection yet"});
        votes_.first_row = static_cast<std::uint16_t>(now.wall.time_since_epoch().count() / 1000);
        votes_.asks_until = started() + asks_at_start;
        contact_due_ = now.mono + 1s;
    }
    votes_.owes_announcement |= votes_.cluster.pair != cluster.pair;
    votes_.cluster = cluster;
    votes_.answered.assign(model().datacenters.size(), Instant{});
    votes_.teams_answered = votes_.answered;
    votes_.place_of.clear();
    for (const Datacenter& d : model().datacenters) votes_.place_of.push_back(votes_.places.find(d.name));
    votes_.unwitnessed.clear();
    votes_.polls.assign(targets().size(), {});
    votes_.members.clear();
    for (MemberSlot slot = 0; slot < targets().size(); ++slot) {
        votes_.members.push_back(targets()[slot].id);
        Poll& poll = votes_.polls[slot];
        MemberHealth& h = targets().edit(slot).health;
        if (const auto had = known.find(targets()[slot].id); had != known.end())
            poll = std::move(had->second);
        else {
            poll.casts.assign(cluster.nodes.size(), {});
            poll.casts[cluster.self].row = votes_.first_row;
        }
        if (!h.shared) h.shared = as_seen(h);
    }
    find_siblings();
    std::erase_if(votes_.kept,
                  [&](const auto& kept) { return !cluster.pair || !targets().find(kept.first); });
}

void Voting::review_contact(Effects& out, Now now) {
    if (!votes_) return;
    const bool heard_all = std::popcount(votes_.heard) == static_cast<int>(votes_.cluster.nodes.size());
    contact_due_ = heard_all ? Instant::max() : now.mono + 1s;
    if (votes_.connecting && (heard_all || now.mono >= *votes_.connecting)) {
        votes_.connecting.reset();
        if (!votes_.hears_most_places()) votes_.majority_since.reset();
        recount_all(out, now);
        services().mark_all();
    }
    contact_due_ = std::min(contact_due_, votes_.connecting.value_or(contact_due_));
    const bool young = now.mono - started() < first_contact;
    const bool cut = !heard_all && !young && !votes_.reaches_most(now.mono - fresh_answer, votes_.place_of);
    if (cut == votes_.cut_off.has_value()) return;
    if (cut) votes_.cut_off = now.mono;
    else votes_.cut_off.reset();
    if (cut) votes_.online_since_loss.reset();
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
void Voting::go_alone() {
    drill().forget_drill_votes();
    for (MemberState& m : targets().edit_all())
        if (const auto agreed_on = std::exchange(m.health.shared, std::nullopt)) {
            m.health.works.verdict = agreed_on->works;
            m.health.meets.verdict = agreed_on->meets;
            m.health.keeps_up.verdict = agreed_on->keeps_up;
            m.health.whole.verdict = agreed_on->whole;
        }
    leave_cluster();
}

void Voting::take_peer(NodeIndex node, const PeerState& is, Effects& out, Now now) {
    Assembly::Peer& peer = votes_.peers[node];
    peer.why = is.why;
    peer.runbook = is.runbook;
    const bool has_other_version = std::exchange(peer.version, is.version) != is.version;
    peer.clock = is.clock;
    const bool heard = votes_.hears(node), present = votes_.is_present(node);
    const ClusterNode& n = votes_.cluster.nodes[node];
    if (is.too_old && has_other_version && !heard) // once, although it connects every second
        out.transitions.push_back(
            {.change = Change::node_lost,
             .severity = Severity::warning,
             .subject = n.name,
             .reason = n.name + " in " + n.datacenter + " is unreachable: " + foreign_text(is.why),
             .decided = now.mono});
    const bool departs = is.heard && is.left;
    if (heard == is.heard && present == (is.heard && !departs)) return;
    votes_.heard = is.heard ? votes_.heard | only(node) : votes_.heard & ~only(node);
    votes_.departed = departs ? votes_.departed | only(node) : votes_.departed & ~only(node);
    if (present != votes_.is_present(node)) peer.since = now.mono;
    if (present && !doubt().is_active()) votes_.online_since_loss = now.mono;
    if (departs) peer.stopped = now.mono;
    else if (present) peer.stopped.reset(); // it is lost without a goodbye
    if (present)                            // and no longer
        for (Poll& poll : votes_.polls) poll.partitioned = 0;
    if (departs && votes_.cluster.pair) // They would count again between its next hello and its new votes.
        for (Poll& poll : votes_.polls) poll.casts[node] = Cast{.row = poll.casts[node].row};
    if (votes_.hears_most_places()) votes_.majority_since = votes_.majority_since.value_or(now.mono);
    else if (!votes_.connecting) votes_.majority_since.reset();
    votes_.informed = true;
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
    services().mark_all(); // it may be this node's turn to run the hooks
}

void Voting::leave_cluster() {
    votes_ = {};
    peer_switches().clear();
    peer_claims().clear();
}

void Voting::note_absence(std::optional<std::chrono::milliseconds> absence) {
    votes_.was_away = !absence || *absence > unnoticed_absence;
}

/// No other node could be reached while the process was still opening its files.
void Voting::begin_connecting(Now now) {
    if (votes_) votes_.connecting = votes_.asks_until = now.mono + asks_at_start;
}

void Voting::note_isolation() { votes_.online_since_loss.reset(); }

/// The refuting node has had its majority for long. Nodes that were cut off together would otherwise adopt
/// the refuted move from each other again.
void Voting::note_refutation(Now now) {
    if (votes_.majority_since)
        votes_.majority_since = std::min(*votes_.majority_since, now.mono - majority_counts_after);
}

void Voting::note_etcd(bool answers) {
    if (!votes_ || std::exchange(votes_.records_answer, answers) == answers) return;
    votes_.informed = votes_.owes_announcement = true;
    services().mark_all(); // A switch that waited only for this may continue.
}

void Voting::note_etcd_members(const std::map<std::string, std::string>& failing, Now now) {
    std::erase_if(votes_.etcd_faults, [&](const auto& fault) { return !failing.contains(fault.first); });
    for (const auto& [endpoint, problem] : failing)
        votes_.etcd_faults.try_emplace(endpoint, Assembly::EtcdFault{problem, now.mono});
}

} // namespace fairway::policies
