#include "policies/service/sites/ramps.hpp"

#include "config/sentence.hpp"
#include "policies/service/service.hpp"
#include "policies/service/sites/early_use.hpp"

namespace fairway::policies {

namespace {

/// Something it rests on is not as well as it could be: a look failed or was degraded.
bool unwell(const ServiceContext& c, EndpointIndex e) {
    return c.any_needed_member(e, [](const MemberState& m) {
        return m.health.failing() || m.health.last.outcome == Outcome::degraded;
    });
}

void climb(Turn& t, EndpointIndex e) {
    EndpointState& state = t.s.endpoints[e];
    const Ramp& ramp = t.c.service.ramp;
    if (!state.ramp.step) return;
    // The news of another node's last resort may arrive just after the return.
    if (is_used_early_elsewhere(t.c, e, EarlyUse::last_resort) && *state.ramp.step == 0) {
        state.ramp.end();
        return t.because(e, t.datacenter(e) + " gets its full share, as on another name server");
    }
    if (unwell(t.c, e)) state.ramp.since = t.c.now.mono; // the guard: the step begins anew
    if (t.c.now.mono - state.ramp.since < ramp.hold) return t.due(state.ramp.since + ramp.hold);
    ++*state.ramp.step;
    state.ramp.since = t.c.now.mono;
    if (*state.ramp.step >= ramp.steps.size()) {
        state.ramp.step.reset();
        return t.because(e, t.datacenter(e) + " gets its full share of the answers again");
    }
    t.because(e, t.datacenter(e) + " gets " + percent(ramp.steps[*state.ramp.step]) +
                     " of its share of the answers after its return");
    t.due(state.ramp.since + ramp.hold);
}

} // namespace

void climb_ramps(Turn& t) {
    for (EndpointIndex e = 0; e < t.s.endpoints.size(); ++e) climb(t, e);
}

} // namespace fairway::policies
