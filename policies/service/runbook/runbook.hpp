// The runbook: a switch goes one durable step after the other (L15 to L18).
#pragma once

#include "policies/service/database/steps.hpp"
#include "policies/service/runbook/danger.hpp"
#include "policies/timeouts.hpp"
#include "policies/transition.hpp"

#include <functional>

namespace fairway::policies {

/// What the world looks like to a switch, as far as it matters for its next step.
struct RunbookView {
    const Service& service;
    std::function<Blockers(GateStep)> gate{}; ///< for the switch as it is when it asks
    std::function<Danger()> danger{};         ///< the same
    bool cause_holds = true;                  ///< the reason, judged now
    bool target_failed = false;               ///< nobody can be moved to the target any more
    bool role_arrived = false;                ///< the target holds the role (or there is none to wait for)
    bool source_well = true;                  ///< the site that is left serves: there is time to announce it
    bool source_failed = false;               ///< its primary is down
    bool source_lost = false;                 ///< no hook can reach it any more
    bool source_serves = false;  ///< its primary and its application were well after the last step
    bool still_there = false;    ///< the site that is left still holds the primary
    bool role_elsewhere = false; ///< it turned up at another site: nothing is left to do
    std::optional<Duration> lag;
    Now now;
    /// The fence is about to be tried once more, and needs its reason as the first try did (L17).
    bool repeats_fence = false;
    std::string_view node{}; ///< in a cluster: this one's name, for the switch's trail
    bool needs_lock = false; ///< a hook waits for the database's lock in etcd before it starts
    bool starting = false;   ///< an answer has yet to move: that of a cold target (L16a), or a frozen one
    bool held = false;       ///< A freeze lets the switch end, but neither continue nor run a hook.
    /// These three are set while an automatic failover awaits its promotion (L17a).
    bool source_writes = false; ///< its primary has accepted writes since the last step
    bool reversible = false;    ///< `unfence` could start it again
    bool misses_writes = false; ///< it has returned with writes that the target may lack
};

/// What a step of the runbook wants done.
struct RunbookStep {
    std::vector<HookRequest> hooks;
    std::vector<Transition> transitions;
    bool changed = false;        ///< the switch must be written down again
    bool ended = false;          ///< done or obsolete: forget it
    std::optional<WallTime> due; ///< when it has waited long enough
    Blockers blockers{};         ///< that have stopped it
};

/// What the gate is asked before this step.
GateStep gate_step(SwitchStep step);

/// Goes as far as can be gone without waiting. `hook_running`: the step's hook has been asked for.
RunbookStep advance(Switch& s, bool& hook_running, const RunbookView& view);

/// Takes a hook's result, or an operator's approval (`who` answers for it). What follows is advance()'s to
/// say.
RunbookStep hook_ended(Switch& s, bool& hook_running, const HookResult& result, const RunbookView& view);
RunbookStep approve(Switch& s, bool& hook_running, const std::string& who, const RunbookView& view,
                    Accepted flags = {});

/// Lets a waiting switch continue, after an approval or because the cause of its wait is gone.
void end_wait(Switch& s, const Service& service);

/// Accepts the blockers that there are now, as far as the flags cover them, and no later one.
void accept_blockers(Switch& s, const RunbookView& view, Accepted flags);

/// The old primary may go on writing, so nothing proves any more that no write is lost.
void accept_two_primaries(Switch& s);

/// Begins to undo the fence; can_roll_back() has to hold.
RunbookStep roll_back(Switch& s, std::string why, const RunbookView& view);

} // namespace fairway::policies
