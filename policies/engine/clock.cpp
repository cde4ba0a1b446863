// A wall clock that is set: what has lasted, and what is to last, goes by the clock that never steps.
//
// Records and overrides hold wall times, because those outlive the process. When the wall clock leaps they
// leap with it, so that half an hour of maintenance stays half an hour; hold windows alone are times of day.
//
// A machine that starts may have a wrong clock until it has asked for the time. So a long absence is believed
// only after a while: until then no override ends by it, and what was said before keeps its own end when the
// clock is set.
#include "policies/engine/state.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// Between the two readings of one `Now` a busy machine may lose a moment; nobody sets a clock by less.
constexpr Duration least_step = 1s;

/// A shorter absence is plausible, and so is a clock that is wrong by less.
constexpr std::chrono::milliseconds long_absence = 1h;
/// Seconds to minutes after its start a machine has the time from its servers, if it asks any.
constexpr Duration clock_is_set_within = 10min;

} // namespace

void keep_open(Override& o, Now now) {
    if (o.open_ended && !o.ended && o.expires < now.wall_at(now.mono + until_ended / 2))
        o.expires = now.wall_at(now.mono + until_ended);
}

void Engine::State::follow_clock(Effects& out, Now now) {
    if (now.mono >= clock_proved && !said_before.empty()) {
        said_before.clear();
        for (Override& o : overrides) // Nobody has known better in that time.
            if (o.expires > now.wall + least_step) out.overrides |= std::exchange(o.unsure, false);
    }
    const WallTime zero = now.wall_at(Instant{});
    if (!wall_at_zero) wall_at_zero = zero;
    const auto step = zero - *wall_at_zero;
    if (step < least_step && step > -least_step) return;
    wall_at_zero = zero;
    leap(step, out, now);
}

void Engine::State::await_clock(std::chrono::milliseconds absence, Now now) {
    const bool unsure = std::ranges::any_of(overrides, &Override::unsure);
    for (Override& o : overrides)
        o.unsure |= votes && (o.expires <= now.wall || absence >= endings_kept || absence <= -long_absence);
    if (absence < long_absence && absence > -long_absence && !unsure) return;
    clock_proved = now.mono + clock_is_set_within;
    said_before = overrides;
    for (Override& o : overrides)
        if (o.expires <= now.wall && o.kind != Override::Kind::drill) o.expires = now.wall_at(clock_proved);
}

const Override* Engine::State::before_start(const Override& o) const {
    const auto said = std::ranges::find_if(
        said_before, [&](const Override& b) { return b.id == o.id && b.since == o.since; });
    return said == said_before.end() ? nullptr : &*said;
}

/// Of the wall clock: all that is told in its time goes with it.
void Engine::State::leap(std::chrono::milliseconds step, Effects& out, Now now) {
    for (Override& o : overrides) {
        if (const Override* said = before_start(o)) {
            o.expires = said->expires > now.wall ? said->expires : now.wall_at(clock_proved);
            keep_open(o, now);
            continue;
        }
        o.since += step;
        o.expires += step;
    }
    for (Override& o : ended) o.since += step, o.expires += step;
    out.overrides |= !overrides.empty() || !ended.empty();
    for (auto& [service, elsewhere] : votes.switches) shift(elsewhere.is, step);
    for (auto& [service, returning] : votes.rejoins) returning.is.since += step;
    if (drill) {
        drill->report.since += step;
        drill->report.until += step;
    }
    for (ServiceState& s : services) {
        if (s.running) s.running.shift(step);
        if (s.rejoin) s.rejoin->since += step;
        if (s.diverging_since) *s.diverging_since += step;
        out.services.push_back(stored(s, *model, now));
    }
    for (const MemberState& m : members)
        if (m.health.works.verdict != Readiness::undecided) out.members.push_back(record_of(m, now));
    mark_all();
}

} // namespace fairway::policies
