#include "policies/service/latch/provisional.hpp"

#include "policies/service/latch/lone_move.hpp"
#include "policies/service/overrides/rulings.hpp"
#include "policies/service/sites/quorum.hpp"
#include "policies/timeouts.hpp"

namespace fairway::policies {

namespace {

bool is_left_by_all(const ServiceState& s, const ServiceContext& c, EndpointIndex from) {
    if (s.endpoints[from].excluded) {
        const Override* order = ruling_override(c, from);
        return !order || !order->this_node;
    }
    if (is_stateless_in_pair(c) && !peer_knows_failure(c, from)) return false;
    // The nodes connect one by one. Until the third has, this node's timeouts may still outvote the site's
    // own node.
    const auto& connected = c.votes->majority_since;
    const bool is_connecting =
        c.votes->places.nodes.size() >= 3 && connected && c.now.mono - *connected < majority_counts_after;
    if (is_connecting && disputing_nodes(c, from) != 0) return false;
    return c.votes->hears_most_places() && lacks_quorum(c, from, Loss::target).empty();
}

} // namespace

bool is_backed(const ServiceState& s, const ServiceContext& c, EndpointIndex to) {
    if (!c.votes || !s.latch.active) return true;
    if (s.latch.provisional && s.latch.provisional->agreed == to)
        return false; // it returns, which is no news
    return is_left_by_all(s, c, s.latch.provisional ? s.latch.provisional->agreed : *s.latch.active);
}

bool review_provisional(LatchDecision& d, const ServiceState& s, const ServiceContext& c) {
    if (!s.latch.provisional) return false;
    const EndpointIndex agreed = s.latch.provisional->agreed;
    const bool returns = is_stateless_in_pair(c)
                             ? may_undo_lone_move(s, c, d.notes)
                             : c.votes && s.latch.provisional->refuted && movable_here(s.endpoints[agreed]);
    if (returns)
        d.move = {agreed, Change::failback,
                  "the other name servers have kept it in " + c.datacenter(agreed) + ", which is healthy",
                  false};
    else // Nodes that find the agreed place down move the service themselves.
        d.confirmed = !c.votes || c.votes->are_majority(s.latch.backers | only(c.votes->self()));
    // From the next turn on, the site has the clients and keeps them (L10).
    if (d.move && !movable_here(s.endpoints[agreed])) d.notes.due.push_back(c.now.mono + 1ms);
    return d.move.has_value();
}

SharedLatch shared_latch_of(const ServiceState& s, const Model& model) {
    const Service& service = model.services[s.index];
    SharedLatch latch{service.title(), model.datacenter_of(service, *s.latch.active).name, s.latch.moves};
    if (!s.latch.provisional) return latch;
    if (!s.latch.provisional->refuted) latch.provisional = {latch.datacenter, latch.moves};
    latch.datacenter = model.datacenter_of(service, s.latch.provisional->agreed).name;
    latch.moves = s.latch.provisional->moves;
    return latch;
}

} // namespace fairway::policies
