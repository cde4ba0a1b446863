// The engine decides what this node votes on each target (L22).
#include "policies/engine/parts.hpp"
#include "policies/engine/vote_parts.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// How many targets elsewhere are looked at to find out whose fault a silence is.
constexpr std::size_t asked_elsewhere = 3;

Ballot ballot_of(MemberId member, const MemberHealth& h, const Cast& before, Vote vote) {
    const auto lost = [](const Run& run) { return run.verdict == Readiness::unready; };
    Ballot b{.member = member,
             .vote = vote,
             .failing = h.works.fails > 0,
             .unmet = lost(h.meets),
             .behind = lost(h.keeps_up),
             .degraded = lost(h.whole),
             .row = before.row,
             .addresses = h.last.addresses};
    if (b.failing && !before.failing) ++b.row;
    return b;
}

/// Whether the latest probe of another node has had a response.
bool responds_to_another(const Assembly& votes, std::span<const Cast> casts) {
    for (NodeIndex n = 0; n < casts.size(); ++n) {
        const Cast& c = casts[n];
        const bool responds = c.vote == Vote::refused || (c.vote != Vote::none && !c.failing);
        if (responds && n != votes.self() && votes.is_present(n)) return true;
    }
    return false;
}

/// Whether the latest probe of a node outside the target's datacenter has passed. The vote of a node that is
/// lost with the target stays for some seconds.
bool passes_from_outside(const Assembly& votes, std::span<const Cast> casts, const std::string& datacenter) {
    for (NodeIndex n = 0; n < casts.size(); ++n)
        if (casts[n].vote == Vote::pass && !casts[n].failing && n != votes.self() && votes.is_present(n) &&
            votes.cluster.nodes[n].datacenter != datacenter)
            return true;
    return false;
}

} // namespace

/// Somebody outside of the silent datacenter and of this node's own has answered since the latest silent look
/// (L22).
bool Voting::witnessed(const MemberState& m) const {
    if (votes_.acts()) return true;
    const Instant since = m.health.last.begun;
    if (votes_.reference_answered >= since) return true;
    if (votes_.cluster.pair) return false; // Only a reference ends its isolation (L25).
    for (DatacenterIndex d = 0; d < votes_.answered.size(); ++d) {
        const Instant latest =
            std::max(votes_.answered[d], is_of_team(m) ? votes_.teams_answered[d] : Instant{});
        if (d != m.datacenter && d != model().node.datacenter && latest >= since) return true;
    }
    return false;
}

void Voting::note_answer(const MemberState& m, const Observation& seen) {
    if (!seen.heard() || is_told(*m.spec.check)) return;
    if (is_of_team(m) && !m.datacenter) return;
    auto& by_datacenter = is_of_team(m) ? votes_.teams_answered : votes_.answered;
    Instant& latest = m.datacenter ? by_datacenter[*m.datacenter] : votes_.reference_answered;
    latest = std::max(latest, seen.begun);
}

/// A look of this node's has ended.
void Voting::poll(MemberSlot slot, const Observation& seen, Effects& out, Now now) {
    MemberState& m = targets().edit(slot);
    note_answer(m, seen);
    if (is_told(*m.spec.check) || drill().played_lost(m)) return by_own_eyes(slot);
    Poll& poll = votes_.polls[slot];
    if (responds_to_another(votes_, poll.casts)) m.health.responses.note(seen.ended, *m.spec.check);
    if (seen.outcome == Outcome::fail && passes_from_outside(votes_, poll.casts, m.spec.datacenter))
        m.health.passes.note(seen.begun, *m.spec.check);
    const bool passes = seen.outcome == Outcome::pass || seen.outcome == Outcome::degraded;
    if (poll.hints != 0 && passes && seen.begun >= poll.hinted) {
        for (NodeIndex n = 0; n < poll.casts.size(); ++n) {
            if (!(poll.hints & only(n))) continue;
            poll.casts[n].object(votes_.self(), poll.casts[n].row);
            out.message.votes.objections.push_back({m.id, n, poll.casts[n].row});
        }
        poll.hints = 0;
        recount(slot, out, now);
    }
    const bool has_shared_facts = seen.facts->role || seen.facts->store.is_allocated();
    if (has_shared_facts && somebody_cannot_see(poll)) out.message.votes.seen.push_back(seen);
    cast(slot, out, now);
    compare_siblings(slot, out, now);
    if (m.health.has_returned() || poll.partitioned != 0 || m.health.dispute().kept) recount(slot, out, now);
    if (!dates_are_doubtful(m)) return;
    for (MemberSlot other = 0; other < targets().size(); ++other) // the first one was believed
        if (other != slot && dates_are_doubtful(targets()[other])) cast(other, out, now);
}

/// A node that hears no other one, and finds the certificates of several datacenters out of date, may have a
/// wrong clock (L24). Where others are heard, their votes answer that.
bool Voting::dates_are_doubtful(const MemberState& m) const {
    const auto out_of_date = [](const MemberState& o) {
        return o.health.last.reason == Reason::expired_certificate && o.health.last.outcome == Outcome::fail;
    };
    if (votes_.heard != only(votes_.self()) || !out_of_date(m)) return false;
    return std::ranges::any_of(targets(), [&](const MemberState& other) {
        return other.datacenter != m.datacenter && out_of_date(other) && !is_of_team(other);
    });
}

bool Voting::somebody_cannot_see(const Poll& poll) const {
    // The role would be outdated before the peer's vote changes.
    if (votes_.cluster.pair && poll.casts[votes_.cluster.peer()].failing) return true;
    for (NodeIndex n = 0; n < poll.casts.size(); ++n)
        if (n != votes_.self() && (votes_.heard & only(n)) && poll.casts[n].vote != Vote::pass) return true;
    return false;
}

/// What a report or a drill says of a member is no vote.
void Voting::by_own_eyes(MemberSlot slot) {
    targets().edit(slot).health.shared = as_seen(targets()[slot].health);
    votes_.kept.erase(targets()[slot].id);
}

/// Says what this node votes, if that is news.
void Voting::cast(MemberSlot slot, Effects& out, Now now) {
    if (!votes_) return;
    MemberState& m = targets().edit(slot);
    if (is_told(*m.spec.check) || drill().played_lost(m)) return by_own_eyes(slot);
    const Cast& own = votes_.polls[slot].casts[votes_.self()];
    const bool fell_silent = m.health.works.verdict == Readiness::unready && is_silence(m.health.last.reason);
    const bool has_witness = !fell_silent || witnessed(m);
    const bool expired = now.mono - m.health.last.begun > vote_lasts(m);
    const Vote vote =
        expired || dates_are_doubtful(m) ? Vote::none : vote_of(m.health, own.vote, has_witness);
    if (!has_witness && vote == Vote::none) await_witness(slot, out);
    if (send_vote(slot, m.health, vote, out)) recount(slot, out, now);
}

/// Returns whether the ballot is news.
bool Voting::send_vote(MemberSlot slot, const MemberHealth& health, Vote vote, Effects& out) {
    Cast& own = votes_.polls[slot].casts[votes_.self()];
    Ballot ballot = ballot_of(targets()[slot].id, health, own, vote);
    ballot.evidence = evidence_for(slot, health, ballot);
    if (ballot == own.ballot(ballot.member)) return false;
    own.say(ballot);
    out.message.votes.ballots.push_back(ballot);
    return true;
}

void Voting::await_witness(MemberSlot slot, Effects& out) {
    if (std::ranges::find(votes_.unwitnessed, slot) != votes_.unwitnessed.end()) return;
    const auto of_team = [&](MemberSlot s) { return is_of_team(targets()[s]); };
    const bool first = !of_team(slot) && std::ranges::all_of(votes_.unwitnessed, of_team);
    votes_.unwitnessed.push_back(slot);
    if (!first) return; // they have been asked just now
    std::size_t asked = 0;
    for (const MemberState& other : targets()) {
        const bool elsewhere =
            !other.datacenter || (!votes_.cluster.pair && other.datacenter != targets()[slot].datacenter &&
                                  other.datacenter != model().node.datacenter);
        if (!elsewhere || !other.health.last.heard() || is_told(*other.spec.check) || is_of_team(other))
            continue;
        out.look.push_back(other.id);
        if (++asked == asked_elsewhere) return;
    }
}

/// Somebody has answered: who waited for that may vote.
void Voting::hear_witnesses(Effects& out, Now now) {
    if (votes_.unwitnessed.empty()) return;
    const auto heard = [&](MemberSlot slot) {
        const MemberHealth& h = targets()[slot].health;
        return h.works.verdict != Readiness::unready || !is_silence(h.last.reason) ||
               witnessed(targets()[slot]);
    };
    std::vector<MemberSlot> waited = std::exchange(votes_.unwitnessed, {}), ready;
    for (const MemberSlot slot : waited) (heard(slot) ? ready : votes_.unwitnessed).push_back(slot);
    for (const MemberSlot slot : ready) {
        cast(slot, out, now);
        if (!drill().played_lost(targets()[slot])) recount(slot, out, now);
    }
}

void Voting::restore_verdicts() {
    for (MemberSlot slot = 0; slot < votes_.polls.size(); ++slot) {
        by_own_eyes(slot);
        // The cluster may have had it up, and then its return would count as flapping. The votes decide anew.
        Readiness& agreed = targets().edit(slot).health.shared->works;
        if (agreed == Readiness::unready && !is_told(*targets()[slot].spec.check))
            agreed = Readiness::undecided;
    }
}

} // namespace fairway::policies
