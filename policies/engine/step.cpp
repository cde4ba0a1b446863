// The step that every entry of the engine takes: follow the clock, run the entry's body, let the services
// decide, guard the drill, and apply maintenance.
#include "config/sentence.hpp"
#include "policies/engine/state.hpp"

#include <algorithm>

namespace fairway::policies {

bool Engine::State::idle(Now now) const {
    return services().is_idle(now) && overrides().is_idle() && aliases().is_idle() &&
           !targets().has_outdated() && peer_claims().waiting().empty() &&
           !(votes() && votes().owes_announcement);
}

void Engine::State::end_step(Effects& out, Now now) {
    if (!idle(now)) {
        out.append(settle(now));
        if (drill().review(out, now)) out.append(settle(now));
        overrides().quiet_maintenance(out, now);
    }
    drill().mark_transitions(out);
    services().store_changed(out, now);
}

/// The effects of the turns that were under way are lost, so everything is published and stored again. The
/// next step decides all services.
void Engine::State::break_off(const Mistake& mistake, Effects& out, Now now) {
    reporter().note_mistake(mistake, out, now);
    services().restart_turns();
    services().store_all(out, now);
    out.overrides = true;
    services().publish_all(out);
}

Effects Engine::State::settle(Now now) {
    Effects out;
    overrides().expire_overrides(out, now);
    peer_claims().review_claims(out, now);
    voting().end_kept_verdicts(out, now); // A command may have begun a switch to their site.
    services().mark_due(now);
    targets().review_counts(out, now);
    out.append(services().turns(now));
    if (removed().find_heirs(out, now)) out.append(services().turns(now));
    if (voting().end_kept_verdicts(out, now)) out.append(services().turns(now));
    if (overrides().advance_shifts(out, now)) out.append(services().turns(now));
    if (aliases().review(out, now)) {
        out.append(services().turns(now));
        aliases().review(out, now); // a deleted object's site may have been left by now
    }
    targets().store_outdated(out);
    return out;
}

} // namespace fairway::policies
