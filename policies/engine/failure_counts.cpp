// The engine compares the failures of a target with the background, and applies the verdict (L2a).
#include "policies/engine/parts.hpp"

namespace fairway::policies {

Background Targets::background(MemberSlot slot, Now now) const {
    Background all;
    for (const ServiceIndex s : members_[slot].services)
        all.join(background_of(slot, services()[s], context(s, now)));
    return all;
}

/// Lateness is no failure of a target. That of a reference shows trouble with this node's uplink in time.
void Targets::note_late_probe(MemberState& m, Now now) {
    if (m.health.works.verdict != Readiness::ready) return;
    if (!m.datacenter) m.health.count.add(true);
    if (!std::exchange(m.health.late, true)) services().stir(m, now);
}

bool Targets::apply_count(MemberSlot slot, Effects& out, Now now) {
    MemberState& m = members_[slot];
    if (!is_count_in_question(m) || drill().played_lost(m)) return false;
    const CountVerdict verdict = judge_count(m, background(slot, now), now.mono);
    if (verdict == CountVerdict::unchanged) return false;
    MemberHealth::Step step;
    if (verdict == CountVerdict::struggles) {
        step.works = m.health.begin_struggle(now.mono);
    } else {
        step.works = m.health.return_at_once(now.mono);
        if (verdict == CountVerdict::returns_and_rests)
            m.health.errors.edit().rests_until = now.mono + failure_limit_rests;
        for (const ServiceIndex s : m.services)
            if (const auto e = model().endpoint_in(model().services[s], m.spec.datacenter))
                switches().end_damping(s, *e, out, now);
    }
    services().mark(m);
    if (step.works != Moved::no) tell(m, m.health.last, step, out, now);
    return true;
}

/// Runs before the turns, so that a target whose replacement has just failed returns before an answer lacks a
/// site.
void Targets::review_counts(Effects& out, Now now) {
    std::vector<MemberSlot> waiting;
    for (const ServiceIndex s : services().marked())
        for (const BoundEndpoint& endpoint : binding_->services[s])
            for (const BoundCheck& b : endpoint.application)
                for (const MemberSlot slot : b.members)
                    if (members_[slot].health.errors->struggles) waiting.push_back(slot);
    std::ranges::sort(waiting);
    waiting.erase(std::ranges::unique(waiting).begin(), waiting.end());
    for (const MemberSlot slot : waiting)
        if (apply_count(slot, out, now)) voting().cast(slot, out, now);
}

} // namespace fairway::policies
