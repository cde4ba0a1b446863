// The runbook: a switch goes one durable step after the other (L15 to L18).
#pragma once

#include "policies/service/database/steps.hpp"
#include "policies/service/runbook/switch_facts.hpp"
#include "policies/timeouts.hpp"
#include "policies/transition.hpp"

namespace fairway::policies {

/// What a step of the runbook wants done.
struct RunbookStep {
    std::vector<HookRequest> hooks;
    std::vector<Transition> transitions;
    bool changed = false;        ///< the switch must be written down again
    bool ended = false;          ///< done or obsolete: forget it
    std::optional<WallTime> due; ///< when it has waited long enough
    Blockers blockers{};         ///< that have stopped it
};

/// Goes as far as can be gone without waiting. `hook_running`: the step's hook has been asked for.
RunbookStep advance(Switch& s, bool& hook_running, const SwitchFacts& facts);

/// Takes a hook's result, or an operator's approval (`who` answers for it). What follows is advance()'s to
/// say.
RunbookStep hook_ended(Switch& s, bool& hook_running, const HookResult& result, const SwitchFacts& facts);
RunbookStep approve(Switch& s, const std::string& who, const SwitchFacts& facts, Accepted flags = {});

/// Lets a waiting switch continue, after an approval or because the cause of its wait is gone.
void end_wait(Switch& s, const Service& service);

/// Accepts the blockers that there are now, as far as the flags cover them, and no later one.
void accept_blockers(Switch& s, const SwitchFacts& facts, Accepted flags);

/// The old primary may go on writing, so nothing proves any more that no write is lost.
void accept_two_primaries(Switch& s);

/// Begins to undo the fence; can_roll_back() has to hold.
RunbookStep roll_back(Switch& s, std::string why, const SwitchFacts& facts);

} // namespace fairway::policies
