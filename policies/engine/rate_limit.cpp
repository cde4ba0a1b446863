// The engine applies the verdicts of `max_failure_rate` (L2a).
#include "policies/service/sites/rate_limit.hpp"

#include "policies/engine/state.hpp"

namespace fairway::policies {

void Engine::State::limit_failure_rate(MemberSlot slot, MemberHealth::Step& step, Now now) {
    MemberState& m = members[slot];
    if (!is_rate_in_question(m, now.mono) || played_lost(m)) return;
    Replacement worst{Replacement::Quality::sound};
    for (const ServiceIndex s : m.services)
        if (Replacement its = replacement_for(slot, services[s], context(s, now));
            its.quality > worst.quality)
            worst = std::move(its);
    const RateVerdict verdict = judge_rate(m, worst.quality, now.mono);
    if (verdict == RateVerdict::unchanged) return;
    MemberHealth& h = m.health;
    h.rate_limit.edit().exceeded = verdict == RateVerdict::remove;
    step.changed = true;
    if (verdict == RateVerdict::remove) {
        step.works = h.works.condemn(now.mono);
        return;
    }
    CheckTiming at_once;
    at_once.rise = 1;
    at_once.hold_down = {};
    step.works = h.works.pass(at_once, h.last.ended);
    if (verdict != RateVerdict::restore_and_rest) return;
    worst.struggling.push_back(slot);
    for (const MemberSlot other : worst.struggling)
        members[other].health.rate_limit.edit().rests_until = now.mono + rate_limit_rests;
}

} // namespace fairway::policies
