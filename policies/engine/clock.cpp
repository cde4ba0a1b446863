// A wall clock that is set: what has lasted, and what is to last, goes by the clock that never steps.
//
// Records and overrides hold wall times, because those outlive the process. When the wall clock leaps they
// leap with it, so that half an hour of maintenance stays half an hour; hold windows alone are times of day.
#include "policies/engine/state.hpp"

#include <algorithm>

namespace fairway::policies {

void Engine::State::follow_clock(Effects& out, Now now) {
    overrides().review_clock_proof(out, now);
    const WallTime zero = now.wall_at(Instant{});
    if (!wall_at_zero_) wall_at_zero_ = zero;
    const auto step = zero - *wall_at_zero_;
    if (step < least_clock_step && step > -least_clock_step) return;
    wall_at_zero_ = zero;
    leap(step, out, now);
}

/// Of the wall clock: all that is told in its time goes with it.
void Engine::State::leap(std::chrono::milliseconds step, Effects& out, Now now) {
    overrides().follow_clock(step, out, now);
    peer_switches().follow_clock(step);
    drill().follow_clock(step);
    for (ServiceState& s : services().edit_all()) {
        if (s.running) s.running.shift(step);
        if (s.rejoin) s.rejoin->since += step;
        if (s.diverging_since) *s.diverging_since += step;
        s.written = unwritten; // The record has the times of the wall clock.
    }
    for (const MemberState& m : targets())
        if (m.health.works.verdict != Readiness::undecided) out.members.push_back(record_of(m, now));
    services().mark_all();
}

} // namespace fairway::policies
