#include "policies/health/dispute.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

template<class F> NodeSet voters_where(std::span<const Cast> casts, NodeSet voters, F matches) {
    NodeSet found = 0;
    for (NodeIndex n = 0; n < casts.size(); ++n)
        if (casts[n].vote != Vote::none && matches(casts[n])) found |= only(n);
    return found & voters;
}

bool began_to_fail_together(const MemberState& a, const MemberState& b) {
    const Duration apart = std::chrono::abs(a.health.works.begin - b.health.works.begin);
    return a.datacenter != b.datacenter && b.health.works.fails > 0 &&
           is_same_failure(a.health.last.reason, b.health.last.reason) &&
           apart <= believed_for(a.spec.check->timing);
}

} // namespace

bool is_same_failure(Reason a, Reason b) { return a == b || (is_silence(a) && is_silence(b)); }

Dispute dispute_after(const Dispute& before, std::span<const Cast> casts, NodeSet voters, Instant now) {
    const NodeSet against = voters_where(casts, voters, [](const Cast& c) { return c.vote != Vote::pass; });
    if (against == 0) return {};
    const NodeSet in_favor = voters_where(casts, voters, [](const Cast& c) { return c.vote == Vote::pass; });
    const NodeSet succeeding = voters_where(casts, voters, [](const Cast& c) { return !c.failing; });
    const NodeSet failing = against & ~succeeding;
    // One lost probe ends no dispute, and a node that has failed one begins none.
    NodeSet passing = in_favor & (succeeding | before.passing);
    if (failing != 0) passing |= succeeding;
    if (passing == 0) return {};
    Dispute next{.against = against & ~passing, .passing = passing, .failure = before.failure};
    next.since = before.exists() ? before.since : now;
    if (failing != 0) next.failure = casts[std::countr_zero(failing)].evidence->failure;
    else next.calm_since = before.calm_since.value_or(now);
    return next;
}

Breadth breadth_of(const MemberState& m, std::span<const MemberSlot> siblings,
                   std::span<const MemberState> members, const Cast& before) {
    const Run& works = m.health.works;
    const auto any_sibling = [&](auto matches) {
        return std::ranges::any_of(siblings, [&](MemberSlot slot) { return matches(members[slot]); });
    };
    const auto passes_since = [&](const MemberState& other) {
        return other.health.passed() &&
               other.health.last.begun >= m.health.first_failed.value_or(works.begin);
    };
    if (before.evidence->breadth == Breadth::everywhere && works.verdict == Readiness::unready) {
        // The hold-down follows from the same fault, and so does a failure from before the node's first pass.
        const auto passed_first = [&](const MemberState& other) {
            return passes_since(other) && other.health.works.begin <= m.health.last.begun;
        };
        const bool fails_alone = works.fails >= m.spec.check->timing.fall && any_sibling(passed_first);
        return fails_alone ? Breadth::single : Breadth::everywhere;
    }
    if (works.fails == 0 || any_sibling(passes_since)) return Breadth::single;
    if (any_sibling([&](const MemberState& other) { return began_to_fail_together(m, other); }))
        return Breadth::everywhere;
    const auto is_awaited = [&](const MemberState& other) {
        return other.datacenter != m.datacenter &&
               (other.health.passed() || other.health.last.begun == Instant{});
    };
    // A vote that counts already is not suspended by another failure during the hold-down.
    const bool counts = before.vote > Vote::pass && before.evidence->breadth == Breadth::single;
    const bool is_new = !counts && m.health.last.ended - works.begin <= believed_for(m.spec.check->timing);
    return is_new && any_sibling(is_awaited) ? Breadth::open : Breadth::single;
}

bool fails_for_both_sides(const Dispute& dispute, std::span<const Cast> casts, Instant now) {
    const auto fails_often = [&](const Cast& c) {
        return c.rows->previous && now - *c.rows->previous < 1min;
    };
    return voters_where(casts, dispute.passing, fails_often) == dispute.passing;
}

bool lacks_third_opinion(const Assembly& votes) {
    const auto is_present = [&](NodeSet place) { return (place & votes.present()) != 0; };
    return std::ranges::count_if(votes.places.nodes, is_present) <= 2;
}

NodeSet suspect_voters(std::span<const Cast> casts, NodeSet voters) {
    const auto is_suspect = [](const Cast& c) {
        return c.vote != Vote::pass && c.evidence->breadth != Breadth::single;
    };
    const auto is_sound = [&](const Cast& c) { return !is_suspect(c); };
    return voters_where(casts, voters, is_sound) == 0 ? 0 : voters_where(casts, voters, is_suspect);
}

Tally with_passing_majority(Tally t, std::span<const Cast> casts, NodeSet voters, const Assembly& votes) {
    if (t.verdict != Readiness::unready || votes.places.nodes.size() < 3) return t;
    const NodeSet failing = voters_where(casts, voters, [](const Cast& c) { return c.failing; });
    const NodeSet in_favor = voters_where(casts, voters, [](const Cast& c) { return c.vote == Vote::pass; });
    // Against nodes that only wait for their hold-down, one lost probe of the majority changes nothing.
    const bool is_past = (failing & (t.refused | t.silent)) == 0;
    const NodeSet passing = is_past ? in_favor : in_favor & ~failing;
    if (!votes.are_majority(passing)) return t;
    t.verdict = Readiness::ready;
    t.pass |= passing;
    t.rests_on_silence = false;
    return t;
}

Tally with_kept_verdict(Tally t, std::span<const Cast> casts) {
    const NodeSet counted = t.pass | t.refused | t.silent;
    if (!std::has_single_bit(counted) || !casts[std::countr_zero(counted)].evidence->overruled) return t;
    t.verdict = t.pass != 0 ? Readiness::unready : Readiness::ready;
    t.rests_on_silence = false;
    return t;
}

bool has_same_result(const Ballot& then, const Cast& now) {
    if (then.vote != now.vote) return false;
    if (now.vote == Vote::pass || !now.failing) return true;
    return then.row == now.row &&
           is_same_failure(then.evidence->failure.reason, now.evidence->failure.reason);
}

std::string dispute_text(const Dispute& dispute, const Assembly& votes) {
    const auto nodes = [&](NodeSet some, const char* does, const char* did) {
        return ((some & votes.present()) != 0 ? does : did) + votes.names(some);
    };
    const ProbeFailure& failure = dispute.failure;
    return nodes(dispute.passing, "passes for ", "last passed for ") + ", but " +
           nodes(dispute.against, "fails for ", "last failed for ") +
           (failure.reason == Reason::ok ? "" : ": " + reason_with_id(failure.reason, failure.detail));
}

} // namespace fairway::policies
