// Where the nodes of a cluster have each active/passive service without `follow` (L27).
#include "policies/engine/parts.hpp"
#include "policies/service/database/runner.hpp"
#include "policies/service/database/switch_end.hpp"
#include "policies/service/latch/lone_move.hpp"
#include "policies/service/latch/provisional.hpp"
#include "policies/service/start/wrong_checks.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>
#include <map>

namespace fairway::policies {

namespace {

/// The service has never moved, and is not where a node that starts now would put it.
bool began_elsewhere(const ServiceState& s, const Model& model) {
    const auto* p = std::get_if<ActivePassive>(&model.services[s.index].policy);
    return p && !p->follow_primary && !s.first_place.unsure && !p->order.empty() &&
           s.latch.active != p->order.front();
}

/// `a` comes before `b` in the order of the service, or there is no `b`.
bool comes_before(const Service& service, EndpointIndex a, std::optional<EndpointIndex> b) {
    const auto& order = std::get<ActivePassive>(service.policy).order;
    return !b || std::ranges::find(order, a) < std::ranges::find(order, *b);
}

} // namespace

void RecordSync::add_latches(RecordSet& all) const {
    for (const ServiceState& s : services())
        if (s.latch.active && (s.latch.moves > 0 || began_elsewhere(s, model())))
            all.latches.push_back(shared_latch_of(s, model()));
}

/// A message gathers several steps of its sender. A place that it has left again moves nothing here.
void RecordSync::take_latches(NodeIndex from, std::span<const SharedLatch> latches, Effects& out, Now now) {
    std::map<std::string_view, const SharedLatch*> newest;
    for (const SharedLatch& latch : latches) newest[latch.service] = &latch;
    for (const SharedLatch& latch : latches)
        if (latch.refutes || newest.at(latch.service) == &latch) take_latch(from, latch, out, now);
}

void RecordSync::take_latch(NodeIndex from, const SharedLatch& latch, Effects& out, Now now) {
    const auto index = model().find_titled(latch.service);
    if (!index) return;
    const auto* p = std::get_if<ActivePassive>(&model().services[*index].policy);
    if (!p || p->follow_primary || frozen_here(*index, now) || services().leader_of(*index) != *index) return;
    ServiceState& s = services().edit(*index);
    const auto before = s.latch.active;
    take_agreed_place(s, latch, out, now);
    const bool of_etcd = from == votes().self(); // which has no provisional moves
    if (!of_etcd) s.latch.backers &= ~only(from);
    if (!of_etcd && latch.provisional) take_provisional_place(from, s, latch, out, now);
    if (before && s.latch.active != before) { // A first place is no failover.
        const Service& service = model().services[s.index];
        const std::string& datacenter = model().datacenter_of(service, *s.latch.active).name;
        const std::string mover = of_etcd ? "another name server" : votes().cluster.nodes[from].name;
        Transition& t = add_transition(out.transitions, context(s.index, now), Change::failover,
                                       Severity::info, mover + " has moved it to " + datacenter);
        t.from = model().datacenter_of(service, *before).name;
        t.to = t.datacenter = datacenter;
    }
    if (of_etcd) return;
    if (latch.refutes) voting().note_refutation(now);
    if (!latch.refutes || !s.latch.provisional || std::exchange(s.latch.provisional->refuted, true)) return;
    services().mark(s.index);
}

/// The higher number counts; of two sites with the same number the one that comes first in the order.
void RecordSync::take_agreed_place(ServiceState& s, const SharedLatch& latch, Effects& out, Now now) {
    const Service& service = model().services[s.index];
    const auto to =
        model().endpoint_in(service, name_now(datacenter_names().translation(), latch.datacenter));
    if (!to) return;
    std::uint64_t& moves = s.latch.provisional ? s.latch.provisional->moves : s.latch.moves;
    const auto place = s.latch.provisional ? std::optional(s.latch.provisional->agreed) : s.latch.active;
    const bool tie = latch.moves == moves;
    if (tie && (s.running || place == to)) return;
    // Before the first move, a node that has chosen without hearing anybody yields to the others.
    const bool wins_tie = moves == 0 ? place && votes().informed : !comes_before(service, *to, place);
    if (latch.moves < moves || (tie && wins_tie)) {
        if (!place || (tie && moves > 0)) return;
        // A place without a move is not told by itself. Once it has won a tie, it counts as the first move.
        const bool was_unmoved = moves == 0;
        moves = std::max<std::uint64_t>(moves, 1);
        s.latch.moves = std::max(s.latch.moves, moves + (s.latch.provisional ? 1 : 0));
        if (was_unmoved) services().mark(s.index);
        out.message.records.latches.push_back(shared_latch_of(s, model()));
        return;
    }
    if (s.running) s.running.note_overtaken(); // this node was away, and the others have gone on
    s.latch.provisional.reset();
    s.latch.moves = latch.moves;
    follow_latch(s, *to, now);
}

/// A majority that finds the agreed place healthy refutes the move. Without one the higher number counts.
void RecordSync::take_provisional_place(NodeIndex from, ServiceState& s, const SharedLatch& latch,
                                        Effects& out, Now now) {
    const Service& service = model().services[s.index];
    const auto agreed =
        model().endpoint_in(service, name_now(datacenter_names().translation(), latch.datacenter));
    const auto to = model().endpoint_in(
        service, name_now(datacenter_names().translation(), latch.provisional->datacenter));
    if (!agreed || !to || agreed == to ||
        (s.latch.provisional ? s.latch.provisional->moves : s.latch.moves) != latch.moves)
        return;
    const bool had_majority =
        votes().majority_since && now.mono - *votes().majority_since >= majority_counts_after;
    const bool leaves = s.latch.active && !s.frozen && !movable_here(s.endpoints[*s.latch.active]);
    // This node would wait for a switch that the sender has completed already.
    const bool awaits_sender = leaves && !service.hooks.empty() &&
                               !switch_elsewhere(s, context(s.index, now)) &&
                               runs_hooks(s, context(s.index, now), *to, true) == from;
    const bool knows_better = had_majority || has_held_agreed_site(s, context(s.index, now));
    if (knows_better && !s.latch.provisional && s.latch.active && !has_wrong_checks(s) && !awaits_sender) {
        if (leaves) return; // this node is about to move it, too
        out.message.records.latches.push_back(shared_latch_of(s, model()));
        out.message.records.latches.back().refutes = true;
        return;
    }
    // A node that has just rejoined a majority leaves the first word to it. The move is sent again if it
    // stands.
    if (!s.latch.provisional && !votes().hears(from) && votes().hears_most_places()) return;
    // No partition explains a failure that the site has reported, and the next turn would undo the move.
    const auto reports_failure = [](const MemberState& m) {
        return m.health.last.outcome == Outcome::fail && m.health.last.answered();
    };
    if (votes().is_pair() && s.latch.active && !s.frozen && !leaves && service.hooks.empty() &&
        !movable_here(s.endpoints[*to]) && context(s.index, now).any_needed_member(*to, reports_failure))
        return;
    const std::uint64_t theirs = latch.provisional->moves;
    if (!s.running &&
        (theirs > s.latch.moves || (theirs == s.latch.moves && comes_before(service, *to, s.latch.active)))) {
        if (!s.latch.provisional) s.latch.provisional = {*agreed, latch.moves};
        if (s.latch.active != to) s.latch.backers = 0;
        s.latch.moves = theirs;
        follow_latch(s, *to, now);
        out.message.records.latches.push_back(shared_latch_of(s, model()));
    }
    if (s.latch.active == to) s.latch.backers |= only(from);
    services().mark(s.index);
}

void RecordSync::follow_latch(ServiceState& s, EndpointIndex to, Now now) {
    if (s.latch.active != to) {
        s.latch.place(to, now.mono);
        s.latch.awaiting_failback = s.first_place.unsure = false;
        if (s.latch.moves > 0 && !s.latch.provisional) thaw_once(s.index, to);
    }
    services().mark(s.index);
}

} // namespace fairway::policies
