#include "policies/service/sites/quorum.hpp"

#include "policies/timeouts.hpp"

#include <algorithm>
#include <bit>

namespace fairway::policies {

namespace {

const std::vector<Cast>& casts_of(const ServiceContext& c, const MemberState& m) {
    return c.votes->polls[static_cast<std::size_t>(&m - c.members.data())].casts;
}

template<class F> NodeSet nodes_where(const ServiceContext& c, const MemberState& m, F is_meant) {
    const std::vector<Cast>& casts = casts_of(c, m);
    NodeSet nodes = 0;
    for (std::size_t n = 0; n < casts.size(); ++n)
        if (is_meant(casts[n])) nodes |= only(static_cast<NodeIndex>(n));
    return nodes & c.votes->heard;
}

/// All nodes simulate its loss. Their votes are about its real state, and say nothing about that.
bool is_drilled(const ServiceContext& c, const MemberState& m) {
    return c.drill && c.drill->datacenter == m.spec.datacenter;
}

/// Of a node that has stopped, only a failure is fresh. A failing probe counts before it becomes a vote:
/// without a reference a node may never vote on a silence (L22).
NodeSet voters(const ServiceContext& c, const MemberState& m) {
    const NodeSet voting = nodes_where(c, m, [](const Cast& k) { return k.vote != Vote::none; });
    return (voting & c.votes->present()) | nodes_where(c, m, [](const Cast& k) { return k.failing; });
}

bool fails(const MemberState& m) {
    return m.health.verdict() == Readiness::unready || m.health.last.outcome == Outcome::fail;
}

std::string lacks_votes(const ServiceContext& c, const MemberState& m, std::string_view without) {
    const Assembly& votes = *c.votes;
    if (votes.are_majority(voters(c, m), without)) return {};
    const NodeSet mute = votes.present() & ~voters(c, m) & ~votes.nodes_in(without);
    return "too few name servers vote on the check " + m.spec.check->name + " of " + m.spec.target_text() +
           (mute == 0 ? "" : " (no vote from " + votes.names(mute) + ")");
}

template<class F> void each_voted_target(const ServiceContext& c, EndpointIndex e, F f) {
    each_in_group(c, e, [&](const ServiceContext& its, EndpointIndex there) {
        its.each_member(there, [&](const MemberState& m) {
            if (!is_told(*m.spec.check)) f(m);
        });
    });
}

} // namespace

NodeSet passing_nodes(const ServiceContext& c, const MemberState& m) {
    if (is_drilled(c, m)) return 0;
    NodeSet current = c.votes->present();
    for (const Cast& k : casts_of(c, m))
        if (k.failing) current |= k.despite;
    return current & nodes_where(c, m, [](const Cast& k) { return k.vote == Vote::pass; });
}

NodeSet disputing_nodes(const ServiceContext& c, const MemberState& m) {
    if (m.health.verdict() != Readiness::unready || is_drilled(c, m)) return 0;
    // A node that waits for its hold-down still votes against the target, although its probes pass.
    const Cast& own = casts_of(c, m)[c.votes->self()];
    const NodeSet recovering = own.failing ? own.despite & c.votes->present() : 0;
    return (passing_nodes(c, m) | recovering) &
           nodes_where(c, m, [](const Cast& k) { return k.vote != Vote::none && !k.failing; });
}

NodeSet disputing_nodes(const ServiceContext& c, EndpointIndex e) {
    NodeSet nodes = 0;
    each_voted_target(c, e, [&](const MemberState& m) { nodes |= disputing_nodes(c, m); });
    return nodes;
}

NodeSet outvoted_nodes(const ServiceContext& c, const MemberState& m) {
    if (m.health.verdict() != Readiness::ready) return 0;
    return nodes_where(c, m, [](const Cast& k) { return k.failing && k.vote != Vote::pass; });
}

std::string lacks_quorum(const ServiceContext& c, EndpointIndex e, Loss loss) {
    std::string why;
    if (loss == Loss::target) {
        each_voted_target(c, e, [&](const MemberState& m) {
            if (why.empty() && fails(m)) why = lacks_votes(c, m, {});
        });
        return why;
    }
    // All targets of a lost site fail. One of each tier is enough, so a check that a rollout adds delays
    // nothing.
    for (const auto* tier : {&c.bound[e].application, &c.bound[e].stateful}) {
        std::vector<std::string> reasons;
        for (const BoundCheck& check : *tier)
            for (const MemberSlot slot : check.members)
                if (!is_told(*c.members[slot].spec.check))
                    reasons.push_back(lacks_votes(c, c.members[slot], c.datacenter(e)));
        if (!reasons.empty() && std::ranges::count(reasons, "") == 0) return reasons.front();
    }
    return {};
}

Instant first_votes_due(const ServiceContext& c, EndpointIndex e) {
    NodeSet mute = 0;
    each_voted_target(c, e, [&](const MemberState& m) {
        if (fails(m)) mute |= c.votes->present() & ~voters(c, m) & ~only(c.votes->self());
    });
    Instant due{};
    for (; mute != 0; mute &= mute - 1)
        due = std::max(due, c.votes->peers[static_cast<std::size_t>(std::countr_zero(mute))].since +
                                first_vote_within);
    return due;
}

} // namespace fairway::policies
