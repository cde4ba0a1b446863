// The engine's part in disputes (L22a): it compares a failure with the other sites, and keeps a verdict while
// the peer is away.
#include "policies/engine/parts.hpp"
#include "policies/health/dispute.hpp"
#include "policies/service/sites/disputed_sites.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

std::map<CheckIndex, std::vector<MemberSlot>> targets_by_check(std::span<const BoundEndpoint> endpoints) {
    std::map<CheckIndex, std::vector<MemberSlot>> targets;
    for (const BoundEndpoint& endpoint : endpoints)
        for (const auto* tier : {&endpoint.application, &endpoint.stateful})
            for (const BoundCheck& b : *tier)
                if (b.should_pass) std::ranges::copy(b.members, std::back_inserter(targets[b.check]));
    return targets;
}

/// The other half of a service with `families: independent`.
std::optional<ServiceIndex> other_family(const Model& model, ServiceIndex s) {
    const auto family = model.services[s].family;
    if (!family) return std::nullopt;
    return family == Family::v4 ? s + 1 : s - 1;
}

/// Whether the verdict rests on the peer's vote, against this node's own.
bool rests_on_peer(const MemberState& m, const Cast& own, const Assembly& votes, Instant now) {
    const Dispute& dispute = m.health.dispute();
    if (!dispute.is_lasting(now) || dispute.kept || own.vote == Vote::none) return false;
    if (own.vote == Vote::pass) return m.health.verdict() == Readiness::unready && dispute.fails_somewhere();
    // The peer may have been lost together with its site.
    const NodeIndex peer = votes.cluster.peer();
    const bool may_be_lost = m.spec.datacenter == votes.cluster.nodes[peer].datacenter &&
                             own.vote == Vote::silent && !votes.hears(peer);
    return m.health.verdict() == Readiness::ready && !may_be_lost;
}

} // namespace

void Voting::find_siblings() {
    votes_.siblings.clear();
    for (Poll& poll : votes_.polls) poll.siblings.reset();
    for (ServiceIndex s = 0; s < binding().services.size(); ++s)
        for (const auto& entry : targets_by_check(binding().services[s])) {
            const std::vector<MemberSlot>& own = entry.second;
            const auto is_elsewhere = [&](MemberSlot slot) {
                return targets()[slot].datacenter != targets()[own.front()].datacenter;
            };
            const auto is_new = [&](MemberSlot slot) { return !votes_.polls[slot].siblings; };
            if (std::ranges::none_of(own, is_new)) continue;
            std::vector<MemberSlot> slots = own;
            if (const auto other = other_family(model(), s); other && std::ranges::none_of(own, is_elsewhere))
                std::ranges::copy(targets_by_check(binding().services[*other])[entry.first],
                                  std::back_inserter(slots));
            if (std::ranges::none_of(slots, is_elsewhere)) continue;
            for (const MemberSlot slot : own)
                if (is_new(slot))
                    votes_.polls[slot].siblings = static_cast<std::uint32_t>(votes_.siblings.size());
            votes_.siblings.push_back(std::move(slots));
        }
}

void Voting::compare_siblings(MemberSlot slot, Effects& out, Now now) {
    const auto index = votes_.polls[slot].siblings;
    if (!index) return;
    const bool asks = lacks_third_opinion(votes_) && !votes_.hears_no_peer() &&
                      votes_.polls[slot].casts[votes_.self()].evidence->breadth == Breadth::open;
    auto asked = targets()[slot].datacenter;
    for (const MemberSlot other : votes_.siblings[*index]) {
        const MemberState& sibling = targets()[other];
        if (other != slot && votes_.polls[other].casts[votes_.self()].evidence->breadth == Breadth::open)
            cast(other, out, now);
        const bool is_further_site =
            sibling.datacenter != asked && sibling.datacenter != targets()[slot].datacenter;
        if (!asks || !is_further_site || !sibling.health.passed()) continue;
        out.look.push_back(sibling.id);
        asked = sibling.datacenter;
    }
}

VoteEvidence Voting::evidence_for(MemberSlot slot, const MemberHealth& health, const Ballot& ballot) const {
    const Poll& poll = votes_.polls[slot];
    const VoteEvidence& before = *poll.casts[votes_.self()].evidence;
    // The errors of a target on which a promotion may rest do not prolong its outage.
    const bool has_errors =
        health.errors->persistent.is_watching() &&
        (targets()[slot].spec.detection != Detection::fixed || health.works.verdict == Readiness::ready);
    VoteEvidence next{.overruled = votes_.kept.contains(ballot.member),
                      .struggles = health.errors->struggles || has_errors};
    // The detail may differ in each probe, and is not worth a message.
    const bool is_news = health.last.outcome == Outcome::fail && health.last.reason != before.failure.reason;
    if (ballot.failing)
        next.failure = is_news ? ProbeFailure{health.last.reason, health.last.detail} : before.failure;
    if (poll.siblings && !drill().played_lost(targets()[slot]))
        next.breadth = breadth_of(targets()[slot], votes_.siblings[*poll.siblings], targets(),
                                  poll.casts[votes_.self()]);
    return next;
}

bool Voting::may_keep_verdict(const MemberState& m, Now now) const {
    const auto allows = [&](ServiceIndex s) {
        return allows_kept_verdict(services()[s], context(s, now), m);
    };
    return votes_.cluster.pair && m.datacenter && std::ranges::all_of(m.services, allows);
}

bool Voting::review_kept_verdict(MemberSlot slot, Effects& out, Now now) {
    MemberState& m = targets().edit(slot);
    if (!votes_.cluster.pair || !m.health.dispute().exists()) return false;
    const std::vector<Cast>& casts = votes_.polls[slot].casts;
    const Cast& own = casts[votes_.self()];
    const bool peer_votes =
        votes_.is_present(votes_.cluster.peer()) && casts[votes_.cluster.peer()].vote != Vote::none;
    const auto kept = votes_.kept.find(m.id);
    if (kept == votes_.kept.end()) {
        if (peer_votes || !rests_on_peer(m, own, votes_, now.mono) || !may_keep_verdict(m, now)) return false;
        votes_.kept[m.id] = {own.ballot(m.id), now.mono + verdict_kept_for};
        m.health.shared->dispute.edit().kept = true;
        send_vote(slot, m.health, own.vote, out);
        services().mark(m);
        return true;
    }
    const bool stands = !peer_votes && has_same_result(kept->second.own, own) && may_keep_verdict(m, now);
    if (stands && now.mono < kept->second.until) return true;
    votes_.kept.erase(kept);
    // Nothing has shown that the target is back, so it has to pass its hold-down.
    const bool begins_hold_down = stands && own.vote == Vote::pass;
    if (begins_hold_down) {
        m.health.works = {.verdict = Readiness::unready, .since = now.mono, .begin = now.mono};
        out.members.push_back(record_of(m, now));
    }
    send_vote(slot, m.health, begins_hold_down ? Vote::refused : own.vote, out);
    return false;
}

bool Voting::end_kept_verdicts(Effects& out, Now now) {
    std::vector<MemberSlot> ending;
    for (const auto& [id, kept] : votes_.kept) {
        const auto slot = targets().find(id).value();
        if (!drill().played_lost(targets()[slot]) && !may_keep_verdict(targets()[slot], now))
            ending.push_back(slot);
    }
    for (const MemberSlot slot : ending) recount(slot, out, now);
    return !ending.empty();
}

} // namespace fairway::policies
