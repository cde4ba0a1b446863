#include "policies/service/running_switch.hpp"

#include "policies/mistake.hpp"
#include "policies/service/runbook/heir.hpp"

namespace fairway::policies {

Switch& RunningSwitch::edit() {
    expect(switch_.has_value(), "only a switch that is under way is changed");
    return *switch_;
}

void RunningSwitch::begin(Switch next) { advance(std::move(next), false); }

void RunningSwitch::advance(std::optional<Switch> decided, bool hook_running) {
    expect(decided || !hook_running, "a hook runs for a switch");
    switch_ = std::move(decided);
    hook_running_ = hook_running;
}

void RunningSwitch::inherit(RunningSwitch removed, std::string title, std::uint64_t term) {
    *this = std::move(removed);
    Switch& w = edit();
    w.service = std::move(title);
    // Each service counts its own terms.
    if (w.term) w.term = term;
}

void RunningSwitch::end() { advance(std::nullopt, false); }

RunbookStep RunningSwitch::hook_ended(const HookResult& result, const SwitchFacts& view) {
    return policies::hook_ended(edit(), hook_running_, result, view);
}

bool RunningSwitch::hook_reported(const HookProgress& progress) {
    if (!hook_running_ || switch_->id != progress.switch_id || hook_step(switch_->step()) != progress.step)
        return false;
    switch_->progress_text = progress.text;
    return true;
}

RunbookStep RunningSwitch::approve(const std::string& who, const SwitchFacts& view, Accepted flags,
                                   bool without_cluster) {
    Switch& w = edit();
    w.waivers.erase({BlockerId::without_cluster});
    if (without_cluster) w.waivers.insert({BlockerId::without_cluster});
    return policies::approve(w, who, view, flags);
}

RunbookStep RunningSwitch::roll_back(std::string why, const SwitchFacts& view) {
    return policies::roll_back(edit(), std::move(why), view);
}

void RunningSwitch::pass_freeze() { edit().while_frozen = true; }

void RunningSwitch::note_overtaken() { edit().overtaken = true; }

void RunningSwitch::rename(std::string from, std::string to) {
    Switch& w = edit();
    w.from = std::move(from);
    w.to = std::move(to);
}

void RunningSwitch::shift(WallTime::duration by) { policies::shift(edit(), by); }

void shift(Switch& s, WallTime::duration by) {
    for (WallTime* t : {&s.started, &s.step_since}) *t += by;
    if (s.stepped) *s.stepped += by;
    if (s.fence.done()) s.fence.ended += by;
    for (std::optional<HookRun>* hook : {&s.last_hook, &s.hook_before})
        if (*hook) (*hook)->requested += by;
}

} // namespace fairway::policies
