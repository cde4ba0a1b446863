// The step that every entry of the engine takes: follow the clock, run the entry's body, let the services
// decide, guard the drill, and apply maintenance.
#include "config/sentence.hpp"
#include "policies/engine/state.hpp"

#include <algorithm>

namespace fairway::policies {

bool Engine::State::idle(Now now) const {
    return marked.empty() && overrides.empty() && steering_due == Instant::max() && aliases.empty() &&
           realiased.empty() && outdated.empty() && votes.claims.empty() &&
           !(votes && votes.owes_announcement) && (dues.empty() || dues.begin()->first > now.mono);
}

void Engine::State::end_step(Effects& out, Now now) {
    if (!idle(now)) {
        out.append(settle(now));
        review_drill(out, now);
        quiet_maintenance(out, now);
    }
    if (!drill || out.transitions.empty()) return;
    if (drilling()) mark_drill(out);
    else mark_drill_recovery(out);
}

/// The effects of the turns that were under way are lost, so everything is published and stored again. The
/// next step decides all services.
void Engine::State::break_off(const Mistake& mistake, Effects& out, Now now) {
    const std::string text = "an internal error in Fairway has interrupted a decision (" +
                             to_string(mistake) + "). Restart fairwayd, and report this message";
    if (!interrupted || interrupted->text != as_sentence(text)) {
        interrupted = make_alarm(AlarmId::internal_fault, text, now.mono);
        out.transitions.push_back({.change = Change::internal_fault,
                                   .severity = Severity::critical,
                                   .reason = text,
                                   .decided = now.mono});
    }
    marked.clear();
    dirty.assign(services.size(), 0);
    mark_all();
    for (const ServiceState& s : services) out.services.push_back(stored(s, *model, now));
    out.overrides = true;
    publish_all(out);
}

void Engine::State::publish_all(Effects& out) const {
    out.plans.clear();
    for (const ServiceState& s : services) out.plans.push_back(s.index);
}

} // namespace fairway::policies
