// The engine takes the messages of other nodes, and tells a new one everything (L22, L26).
#include "policies/engine/record_sync.hpp"
#include "policies/engine/stores.hpp"
#include "policies/health/missing_reports.hpp"
#include "policies/service/sites/early_use.hpp"
#include "policies/service/start/active_site.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Each node of a pair has timed out on targets that the other one passes, so the fault was between them. A
/// node whose own uplink has failed reaches no reference, and does not vote on timeouts (L22).
void note_partition(Assembly& votes, std::span<const MemberState> members) {
    NodeSet hidden = 0;
    for (MemberSlot slot = 0; slot < members.size(); ++slot) {
        const MemberState& m = members[slot];
        const auto home = m.datacenter && !m.spec.stateful ? votes.place_of[*m.datacenter] : std::nullopt;
        Poll& poll = votes.polls[slot];
        poll.partitioned = home ? hidden_from(poll.casts, votes.places.nodes[*home]) : 0;
        hidden |= poll.partitioned;
    }
    if (std::popcount(hidden) < 2)
        for (Poll& poll : votes.polls) poll.partitioned = 0;
}

} // namespace

/// Others tell what they see.
void Engine::State::take_message(NodeIndex from, const NodeMessage& message, Effects& out, Now now) {
    std::vector<MemberSlot> touched;
    const auto slot_for = [&](MemberId id) -> std::optional<MemberSlot> {
        if (id >= slot_of.size() || slot_of[id] < 0) return std::nullopt;
        touched.push_back(static_cast<MemberSlot>(slot_of[id]));
        return touched.back();
    };
    for (const Ballot& b : message.votes.ballots)
        if (const auto slot = slot_for(b.member)) take_ballot(*slot, from, b, message.whole, out, now);
    if (message.whole) { // A vote that is repeated keeps the objections to it.
        std::vector<bool> repeated(members.size());
        for (const MemberSlot slot : touched) repeated[slot] = true;
        for (MemberSlot slot = 0; slot < members.size(); ++slot) {
            Cast& c = votes.polls[slot].casts[from];
            if (repeated[slot] || (c.vote == Vote::none && !c.failing)) continue;
            c = Cast{.row = c.row};
            touched.push_back(slot);
        }
    }
    if (message.whole) votes.peers[from].introduced = now.mono;
    if (message.whole && votes.cluster.pair && !votes.is_present(from)) note_partition(votes, members);
    for (const Objection& o : message.votes.objections)
        if (const auto slot = slot_for(o.member); slot && o.node < votes.polls[*slot].casts.size())
            votes.polls[*slot].casts[o.node].object(from, o.row);
    for (const Observation& seen : message.votes.seen) take_sight(seen, out, now);
    take_announcement(from, message);
    RecordSync records(*this, out, now);
    records.take(from, message.records, message.whole);
    for (const SharedHold& hold : message.holds) take_hold(hold, out, now);
    take_switches(from, message, out, now);
    records.take_progress(message.records);
    std::ranges::sort(touched);
    const auto rest = std::ranges::unique(touched);
    touched.erase(rest.begin(), rest.end());
    for (const MemberSlot slot : touched)
        if (!is_told(*members[slot].spec.check) && !played_lost(members[slot])) recount(slot, out, now);
}

void Engine::State::take_ballot(MemberSlot slot, NodeIndex from, const Ballot& b, bool whole, Effects& out,
                                Now now) {
    Poll& poll = votes.polls[slot];
    Cast& c = poll.casts[from];
    const bool news = b.failing && (!c.failing || c.row != b.row);
    // A refusal from the time of a network partition came with no hint, so whoever passes now disputes it
    // (L24).
    const bool unannounced =
        whole && b.vote == Vote::refused && c.vote != Vote::refused && !votes.hears(from);
    if (c.evidence->struggles != b.evidence->struggles) mark(members[slot]);
    c.say(b);
    for (NodeIndex n = 0; unannounced && n < poll.casts.size(); ++n) {
        if (!votes.is_present(n) || poll.casts[n].vote != Vote::pass || poll.casts[n].failing) continue;
        c.object(n, b.row);
        if (n == votes.self()) out.message.votes.objections.push_back({b.member, from, b.row});
    }
    // A single vote can hold the runbook back, although it changes no verdict (L28).
    if (members[slot].health.verdict() == Readiness::unready) mark(members[slot]);
    if (!b.failing) poll.hints &= ~only(from);
    if (!news) return;
    poll.hints |= only(from);
    poll.hinted = now.mono;
    const MemberState& m = members[slot];
    if (m.health.works.fails == 0 && m.health.last.begun < now.mono) out.look.push_back(m.id);
}

/// Another node's report counts while this one has none. Of a database that it cannot see now, the role does.
void Engine::State::take_sight(const Observation& seen, Effects& out, Now now) {
    if (seen.member >= slot_of.size() || slot_of[seen.member] < 0) return;
    MemberState& m = members[static_cast<std::size_t>(slot_of[seen.member])];
    const Observation& last = m.health.last;
    if (played_lost(m)) return;
    if (is_told(*m.spec.check)) {
        if (m.health.expects_reports() && needs_relayed_result(*m.health.reports, seen, *m.spec.check))
            take(seen, out, now);
        return;
    }
    if (ends_backlog(last, seen)) out.look.push_back(m.id);
    const bool adds_store_facts = seen.facts->store.is_allocated() && !last.facts->store.is_allocated();
    if (adds_store_facts && seen.begun > m.store->begun) note_store(m, seen, out, now);
    if (Instant& claimed = m.health.claim.claimed_elsewhere; seen.facts->role == Role::primary)
        claimed = std::max(claimed, seen.ended);
    if (last.facts->role || !seen.facts->role || seen.begun <= m.health.claim.begun) return;
    judge_facts(m, seen, now);
    if (m.health.hear_role(seen, *m.spec.check)) mark(m);
}

Effects Engine::told(NodeIndex from, const NodeMessage& message, Now now) {
    return state_->step(now, [&](Effects& out) {
        if (from < state_->votes.peers.size()) state_->take_message(from, message, out, now);
    });
}

NodeMessage Engine::full_message(Now now) const {
    const State& st = *state_;
    NodeMessage all{.whole = true, .records = records()};
    // Times are sent relative to the wall clock, which may have been set since the last step.
    const auto leap = now.wall_at(Instant{}) - st.wall_at_zero.value_or(now.wall_at(Instant{}));
    for (Override& o : all.records.overrides)
        if (std::chrono::abs(leap) >= 1s && !st.before_start(o)) o.since += leap, o.expires += leap;
    for (MemberSlot slot = 0; slot < st.votes.polls.size(); ++slot) {
        const Poll& poll = st.votes.polls[slot];
        const MemberId id = st.members[slot].id;
        const Cast& own = poll.casts[st.votes.self()];
        if (own.vote != Vote::none || own.failing) all.votes.ballots.push_back(own.ballot(id));
        for (NodeIndex n = 0; n < poll.casts.size(); ++n)
            if (poll.casts[n].despite & only(st.votes.self()))
                all.votes.objections.push_back({id, n, poll.casts[n].row});
    }
    for (const ServiceState& s : st.services)
        if (!s.announced.site.empty())
            all.records.documents.push_back(active_site_document(s, st.context(s.index, now)));
    for (const ServiceState& s : st.services)
        for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
            if (s.endpoints[e].announced.early_use != EarlyUse::none)
                all.records.documents.push_back(early_use_document(s, st.context(s.index, now), e));
    st.tell_switches(all, now);
    st.tell_holds(all, now);
    if (st.votes) all.announcement = st.announcement(now);
    return all;
}

} // namespace fairway::policies
