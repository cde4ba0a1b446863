// The engine takes the messages of other nodes, and tells a new one everything (L22, L26).
#include "policies/engine/state.hpp"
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
void Voting::take_message(NodeIndex from, const NodeMessage& message, Effects& out, Now now) {
    std::vector<MemberSlot> touched;
    const auto slot_for = [&](MemberId id) -> std::optional<MemberSlot> {
        const auto slot = targets().find(id);
        if (slot) touched.push_back(*slot);
        return slot;
    };
    for (const Ballot& b : message.votes.ballots)
        if (const auto slot = slot_for(b.member)) take_ballot(*slot, from, b, message.whole, out, now);
    if (message.whole) { // A vote that is repeated keeps the objections to it.
        std::vector<bool> repeated(targets().size());
        for (const MemberSlot slot : touched) repeated[slot] = true;
        for (MemberSlot slot = 0; slot < targets().size(); ++slot) {
            Cast& c = votes_.polls[slot].casts[from];
            if (repeated[slot] || (c.vote == Vote::none && !c.failing)) continue;
            c = Cast{.row = c.row};
            touched.push_back(slot);
        }
    }
    if (message.whole) votes_.peers[from].introduced = now.mono;
    if (message.whole && votes_.cluster.pair && !votes_.is_present(from)) note_partition(votes_, targets());
    for (const Objection& o : message.votes.objections)
        if (const auto slot = slot_for(o.member); slot && o.node < votes_.polls[*slot].casts.size())
            votes_.polls[*slot].casts[o.node].object(from, o.row);
    for (const Observation& seen : message.votes.seen) targets().take_sight(seen, out, now);
    take_announcement(from, message);
    record_sync().take_records(from, message.records, message.whole, out, now);
    for (const SharedHold& hold : message.holds) peer_switches().take_hold(hold, now);
    peer_switches().take_switches(from, message, now);
    record_sync().take_progress(message.records, now);
    std::ranges::sort(touched);
    const auto rest = std::ranges::unique(touched);
    touched.erase(rest.begin(), rest.end());
    for (const MemberSlot slot : touched)
        if (!is_told(*targets()[slot].spec.check) && !drill().played_lost(targets()[slot]))
            recount(slot, out, now);
}

void Voting::take_ballot(MemberSlot slot, NodeIndex from, const Ballot& b, bool whole, Effects& out,
                         Now now) {
    Poll& poll = votes_.polls[slot];
    Cast& c = poll.casts[from];
    const bool news = b.failing && (!c.failing || c.row != b.row);
    // A refusal from the time of a network partition came with no hint, so whoever passes now disputes it
    // (L24).
    const bool unannounced =
        whole && b.vote == Vote::refused && c.vote != Vote::refused && !votes_.hears(from);
    if (c.evidence->struggles != b.evidence->struggles) services().mark(targets()[slot]);
    c.say(b);
    for (NodeIndex n = 0; unannounced && n < poll.casts.size(); ++n) {
        if (!votes_.is_present(n) || poll.casts[n].vote != Vote::pass || poll.casts[n].failing) continue;
        c.object(n, b.row);
        if (n == votes_.self()) out.message.votes.objections.push_back({b.member, from, b.row});
    }
    // A single vote can hold the runbook back, although it changes no verdict (L28).
    if (targets()[slot].health.verdict() == Readiness::unready) services().mark(targets()[slot]);
    if (!b.failing) poll.hints &= ~only(from);
    if (!news) return;
    poll.hints |= only(from);
    poll.hinted = now.mono;
    const MemberState& m = targets()[slot];
    if (m.health.works.fails == 0 && m.health.last.begun < now.mono) out.look.push_back(m.id);
}

NodeMessage Engine::full_message(Now now) const {
    const State& st = *state_;
    NodeMessage all{.whole = true, .records = records()};
    // Times are sent relative to the wall clock, which may have been set since the last step.
    const auto leap = now.wall_at(Instant{}) - st.wall_at_zero_.value_or(now.wall_at(Instant{}));
    for (Override& o : all.records.overrides)
        if (std::chrono::abs(leap) >= 1s && !st.overrides().before_start(o))
            o.since += leap, o.expires += leap;
    for (MemberSlot slot = 0; slot < st.votes().polls.size(); ++slot) {
        const Poll& poll = st.votes().polls[slot];
        const MemberId id = st.targets()[slot].id;
        const Cast& own = poll.casts[st.votes().self()];
        if (own.vote != Vote::none || own.failing) all.votes.ballots.push_back(own.ballot(id));
        for (NodeIndex n = 0; n < poll.casts.size(); ++n)
            if (poll.casts[n].despite & only(st.votes().self()))
                all.votes.objections.push_back({id, n, poll.casts[n].row});
    }
    for (const ServiceState& s : st.services())
        if (!s.announced.site.empty())
            all.records.documents.push_back(active_site_document(s, st.context(s.index, now)));
    for (const ServiceState& s : st.services())
        for (EndpointIndex e = 0; e < s.endpoints.size(); ++e)
            if (s.endpoints[e].announced.early_use != EarlyUse::none)
                all.records.documents.push_back(early_use_document(s, st.context(s.index, now), e));
    st.peer_switches().tell_switches(all, now);
    st.peer_switches().tell_holds(all, now);
    if (st.votes()) all.announcement = st.voting().announcement(now);
    return all;
}

} // namespace fairway::policies
