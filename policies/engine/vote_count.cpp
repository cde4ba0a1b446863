// The engine combines the votes on a target into its verdict (L23, L24).
#include "policies/engine/parts.hpp"
#include "policies/engine/vote_parts.hpp"
#include "policies/health/dispute.hpp"
#include "policies/timeouts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// What the nodes that pass it say of its facts; a tie is for the target.
Readiness agreed(std::span<const Cast> casts, NodeSet passing, bool Cast::*lacks) {
    int lacking = 0, having = 0;
    for (std::size_t n = 0; n < casts.size(); ++n)
        if (passing & only(static_cast<NodeIndex>(n))) ++(casts[n].*lacks ? lacking : having);
    return lacking > having ? Readiness::unready : Readiness::ready;
}

/// The nodes whose latest probe has failed, whatever they vote.
NodeSet failing_nodes(std::span<const Cast> casts) {
    NodeSet nodes = 0;
    for (NodeIndex n = 0; n < casts.size(); ++n)
        if (casts[n].failing) nodes |= only(n);
    return nodes;
}

/// The nodes whose check may be broken (L22a). With a third location, only a majority that passes shows that.
NodeSet discounted_voters(const Assembly& votes, std::span<const Cast> casts, NodeSet voters) {
    const NodeSet suspect = suspect_voters(casts, voters);
    if (suspect == 0 || lacks_third_opinion(votes)) return suspect;
    NodeSet passing = 0, broken = 0;
    for (NodeIndex n = 0; n < casts.size(); ++n) {
        if (casts[n].vote == Vote::pass && !casts[n].failing) passing |= only(n);
        if (casts[n].evidence->breadth == Breadth::everywhere) broken |= only(n);
    }
    return votes.are_majority(passing & voters) ? suspect & broken : 0;
}

/// The stopped nodes whose last pass is older than a failure that a node in the same location sees, but
/// cannot vote on for want of a witness (L22).
NodeSet outdated_voters(const Assembly& votes, std::span<const Cast> casts) {
    NodeSet passing = 0, newer = 0;
    for (NodeIndex n = 0; votes.departed != 0 && n < casts.size(); ++n) {
        if (casts[n].vote == Vote::pass) passing |= only(n);
        if (casts[n].vote == Vote::none && casts[n].failing && votes.is_present(n))
            newer |= votes.nodes_in(votes.cluster.nodes[n].datacenter) & ~casts[n].despite;
    }
    return votes.departed & passing & newer;
}

/// The votes as they will be if the nodes whose probes pass again go on passing.
std::vector<Cast> after_hold_down(std::vector<Cast> casts) {
    for (Cast& c : casts)
        if (c.vote != Vote::none && !c.failing && !c.evidence->struggles) c.vote = Vote::pass;
    return casts;
}

} // namespace

/// Brings what counts of a member up to date with the votes.
void Voting::recount(MemberSlot slot, Effects& out, Now now) {
    for (Cast& c : votes_.polls[slot].casts) c.note_row(now.mono);
    if (review_kept_verdict(slot, out, now)) return;
    MemberState& m = targets().edit(slot);
    Poll& poll = votes_.polls[slot];
    const auto home = m.datacenter ? votes_.place_of[*m.datacenter] : std::nullopt;
    const bool linked = votes_.cluster.pair && votes_.is_present(votes_.cluster.peer());
    if (linked) {
        const Duration connected = now.mono - votes_.peers[votes_.cluster.peer()].since;
        poll.partitioned =
            still_partitioned(poll.casts, poll.partitioned, connected >= believed_for(m.spec.check->timing));
    }
    const NodeSet voters = votes_.cluster.pair ? votes_.present() & ~(linked ? poll.partitioned : 0)
                                               : votes_.heard & ~outdated_voters(votes_, poll.casts);
    const NodeSet present = of_same_target(poll.casts, votes_.self(), votes_.present());
    // The last vote of a stopped node counts for no more than it did while that node ran.
    const NodeSet stopped = votes_.departed & voters;
    const NodeSet suspect =
        discounted_voters(votes_, poll.casts, present & voters) |
        (stopped == 0 ? 0 : stopped & discounted_voters(votes_, poll.casts, (present & voters) | stopped));
    const NodeSet heard = of_same_target(poll.casts, votes_.self(), voters) & ~suspect;
    const NodeSet beside = votes_.cluster.pair && m.spec.stateful && home ? votes_.places.nodes[*home] : 0;
    const auto tally = [&](std::span<const Cast> casts, bool silence) {
        const Tally outside = count(casts, heard, votes_.places, home, silence);
        return with_passing_majority(with_home_pass(outside, casts, beside & heard), casts, heard & present,
                                     votes_);
    };
    Tally t = tally(poll.casts, true);
    if (t.rests_on_silence && !votes_.acts()) {
        const Instant since = m.health.silent_since ? std::max(m.health.last.begun, now.mono - vote_lasts(m))
                                                    : now.mono - fresh_answer;
        if (!votes_.reaches_most(since, votes_.place_of)) {
            t = tally(poll.casts, false);
            // This node's vote may never change again, and nothing else would count it.
            if (poll.casts[votes_.self()].vote == Vote::silent && !witnessed(m)) await_witness(slot, out);
        }
    }
    // A node that has just started has no vote yet, and takes the verdict that its peer has kept.
    const bool inherits = linked && poll.casts[votes_.cluster.peer()].evidence->overruled &&
                          poll.casts[votes_.self()].vote == Vote::none;
    if (inherits) t = with_kept_verdict(t, poll.casts);
    Shared next = m.health.shared.value_or(Shared{});
    const Shared before = next;
    // The nodes that have connected so far, this one included, may be the only ones that see it so.
    const Readiness known = next.works == Readiness::undecided ? m.health.works.verdict : next.works;
    const bool is_early = votes_.connecting && known != Readiness::undecided && t.verdict != known;
    // The loss of a voter brings no target back for nodes that are about to vote against it as well.
    const NodeSet failing = failing_nodes(poll.casts);
    const bool is_doomed =
        next.works == Readiness::unready && t.verdict == Readiness::ready && (t.pass & ~failing) == 0;
    next.dispute = dispute_after(*before.dispute, poll.casts, present, now.mono);
    if (is_early || is_doomed) {
        if (next != before) services().mark(m);
        m.health.shared = next;
        return;
    }
    if (t.verdict != Readiness::undecided) next.works = t.verdict; // else nobody knows: it stays as it was
    else if (dates_are_doubtful(m) && next.works == Readiness::unready)
        next.works = Readiness::ready; // the first certificate was believed
    else if (m.health.has_returned()) {
        m.health.note_return();
        next.works = Readiness::ready;
        out.members.push_back(record_of(m, now));
    }
    if (t.pass != 0 && m.health.standing_error->restored) m.health.standing_error.edit().restored = false;
    const Readiness expected = tally(after_hold_down(poll.casts), true).verdict;
    // Self-doubt stops this node's count of failures, so only the others can show that the recovery has
    // ended.
    const bool has_relapsed =
        m.health.held && m.health.works.verdict == Readiness::unready && expected == Readiness::unready;
    if (has_relapsed && std::exchange(m.health.works.risen, false)) services().mark(m);
    const bool stays = votes_.cluster.pair && expected == Readiness::undecided && before.recovers;
    next.recovers = next.works == Readiness::unready && !m.health.last.about_us() && !inherits &&
                    (expected == Readiness::ready || stays);
    if (t.pass != 0) {
        next.meets = agreed(poll.casts, t.pass, &Cast::unmet);
        next.keeps_up = agreed(poll.casts, t.pass, &Cast::behind);
        next.whole = agreed(poll.casts, t.pass, &Cast::degraded);
    }
    const auto fails = [](const Shared& s) { return s.works == Readiness::unready && !s.recovers; };
    if (before.dispute->exists() && fails(before) && !fails(next)) next.failed_until = now.mono;
    if (next == before) return;
    if (next.works != before.works) next.since = now.mono;
    m.health.shared = next;
    m.health.proved |= next.works == Readiness::ready;
    services().mark(m);
    tell_agreed(m, before, t, out, now);
}

void Voting::tell_agreed(const MemberState& m, const Shared& before, const Tally& t, Effects& out, Now now) {
    const auto fit = [](const Shared& s) {
        return s.works == Readiness::ready && s.meets != Readiness::unready &&
               s.keeps_up != Readiness::unready;
    };
    const Shared& next = *m.health.shared;
    if (before.works != Readiness::undecided && fit(before) == fit(next)) return;
    if (next.works == Readiness::undecided) return;
    std::string why;
    if (fit(next)) {
        why = m.health.standing_error->restored
                  ? std::string(returned_with_error)
                  : "passes for " + votes_.names(t.pass != 0 ? t.pass : only(votes_.self()));
    } else if (next.works == Readiness::unready && next.dispute->fails_somewhere()) {
        why = dispute_text(*next.dispute, votes_);
    } else if (next.works == Readiness::unready && (t.refused | t.silent) == 0) {
        why = votes_.names(t.pass) + " has kept the failure that this name server reported last";
    } else if (next.works == Readiness::unready) {
        const std::string& own = m.health.recent_failures->back();
        why = "fails for " + votes_.names(t.refused | t.silent) + (own.empty() ? "" : ": " + own);
    } else {
        why = "requirements not met: " + m.health.last.facts->to_string();
    }
    out.transitions.push_back(member_transition(m, fit(next) ? Change::member_up : Change::member_down,
                                                fit(next) ? Severity::info : Severity::warning,
                                                std::move(why), now));
}

/// Whose votes count has changed, or doubt has.
void Voting::recount_all(Effects& out, Now now) {
    if (!votes_) return;
    for (MemberSlot slot = 0; slot < targets().size(); ++slot) {
        cast(slot, out, now);
        if (!is_told(*targets()[slot].spec.check) && !drill().played_lost(targets()[slot]))
            recount(slot, out, now);
    }
}

} // namespace fairway::policies
