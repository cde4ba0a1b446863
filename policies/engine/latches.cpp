// Where the nodes of a cluster have each active/passive service without `follow` (L27).
#include "policies/engine/state.hpp"
#include "policies/service/provisional.hpp"
#include "policies/service/switch_end.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Nodes that start together hear each other before they hear the one that was running.
constexpr Duration majority_counts_after = 5s;

/// The service has never moved, and is not where a node that starts now would put it.
bool began_elsewhere(const ServiceState& s, const Model& model) {
    const auto* p = std::get_if<ActivePassive>(&model.services[s.index].policy);
    return p && !p->follow_primary && !s.opening.unsure && !p->order.empty() && s.active != p->order.front();
}

/// `a` comes before `b` in the order of the service, or there is no `b`.
bool comes_before(const Service& service, EndpointIndex a, std::optional<EndpointIndex> b) {
    const auto& order = std::get<ActivePassive>(service.policy).order;
    return !b || std::ranges::find(order, a) < std::ranges::find(order, *b);
}

} // namespace

void Engine::State::tell_latches(VoteMessage& all) const {
    for (const ServiceState& s : services)
        if (s.active && (s.moves > 0 || began_elsewhere(s, *model)))
            all.latches.push_back(shared_latch_of(s, *model));
}

void Engine::State::take_latch(NodeIndex from, const SharedLatch& latch, Effects& out, Now now) {
    const auto index = model->find_titled(latch.service);
    if (!index) return;
    const auto* p = std::get_if<ActivePassive>(&model->services[*index].policy);
    if (!p || p->follow_primary || frozen_here(*index, now) || leader_of(*index) != *index) return;
    ServiceState& s = services[*index];
    take_agreed_place(from, s, latch, out, now);
    if (from == votes.self()) return; // etcd has no provisional moves
    s.backers &= ~only(from);
    if (latch.provisional) take_provisional_place(from, s, latch, out, now);
    if (!latch.refutes || !s.provisional || std::exchange(s.provisional->refuted, true)) return;
    out.services.push_back(stored(s, *model, now));
    mark(*index);
}

/// The higher number counts; of two sites with the same number the one that comes first in the order.
void Engine::State::take_agreed_place(NodeIndex from, ServiceState& s, const SharedLatch& latch, Effects& out,
                                      Now now) {
    const Service& service = model->services[s.index];
    const auto to = model->endpoint_in(service, name_now(other_names, latch.datacenter));
    if (!to) return;
    std::uint64_t& moves = s.provisional ? s.provisional->moves : s.moves;
    const auto place = s.provisional ? std::optional(s.provisional->agreed) : s.active;
    const bool tie = latch.moves == moves;
    if (tie && (s.running || place == to)) return;
    // Before the first move, a node that has chosen without hearing anybody yields to the others.
    const bool wins_tie = moves == 0 ? place && votes.informed : !comes_before(service, *to, place);
    if (latch.moves < moves || (tie && wins_tie)) {
        if (!place || (tie && moves > 0)) return;
        // A place without a move is not told by itself. Once it has won a tie, it counts as the first move.
        moves = std::max<std::uint64_t>(moves, 1);
        s.moves = std::max(s.moves, moves + (s.provisional ? 1 : 0));
        out.votes.latches.push_back(shared_latch_of(s, *model));
        return;
    }
    if (s.running) s.running->overtaken = true; // this node was away, and the others have gone on
    s.provisional.reset();
    s.moves = latch.moves;
    follow_latch(from, s, *to, out, now);
}

/// A majority that finds the agreed place healthy refutes the move. Without one the higher number counts.
void Engine::State::take_provisional_place(NodeIndex from, ServiceState& s, const SharedLatch& latch,
                                           Effects& out, Now now) {
    const Service& service = model->services[s.index];
    const auto agreed = model->endpoint_in(service, name_now(other_names, latch.datacenter));
    const auto to = model->endpoint_in(service, name_now(other_names, latch.provisional->datacenter));
    if (!agreed || !to || agreed == to || (s.provisional ? s.provisional->moves : s.moves) != latch.moves)
        return;
    const bool had_majority =
        votes.majority_since && now.mono - *votes.majority_since >= majority_counts_after;
    if (had_majority && !s.provisional && s.active) {
        if (!s.frozen && !movable_here(s.endpoints[*s.active])) return; // this node is about to move it, too
        out.votes.latches.push_back(shared_latch_of(s, *model));
        out.votes.latches.back().refutes = true;
        return;
    }
    // A node that has just rejoined a majority leaves the first word to it. The move is sent again if it
    // stands.
    if (!s.provisional && !votes.hears(from) && votes.hears_most_places()) return;
    const std::uint64_t theirs = latch.provisional->moves;
    if (!s.running && (theirs > s.moves || (theirs == s.moves && comes_before(service, *to, s.active)))) {
        if (!s.provisional) s.provisional = {*agreed, latch.moves};
        if (s.active != to) s.backers = 0;
        s.moves = theirs;
        follow_latch(from, s, *to, out, now);
        out.votes.latches.push_back(shared_latch_of(s, *model));
    }
    if (s.active == to) s.backers |= only(from);
    mark(s.index);
}

void Engine::State::follow_latch(NodeIndex from, ServiceState& s, EndpointIndex to, Effects& out, Now now) {
    const Service& service = model->services[s.index];
    if (s.active != to) {
        const std::string& datacenter = model->datacenter_of(service, to).name;
        const std::string mover =
            from == votes.self() ? "another name server" : votes.cluster.nodes[from].name;
        out.transitions.push_back({.change = Change::failover,
                                   .severity = Severity::info,
                                   .service = service.title(),
                                   .datacenter = datacenter,
                                   .from = s.active ? model->datacenter_of(service, *s.active).name : "",
                                   .to = datacenter,
                                   .reason = mover + " has moved it to " + datacenter,
                                   .decided = now.mono});
        s.active = to;
        s.active_since = now.mono;
        s.awaiting_failback = s.opening.unsure = false;
        if (s.moves > 0 && !s.provisional) thaw_once(s.index, to);
    }
    out.services.push_back(stored(s, *model, now));
    mark(s.index);
}

} // namespace fairway::policies
