// What the probes and the gate show a switch. policies/service/runbook/switch_view.hpp gathers these facts.
#pragma once

#include "policies/service/runbook/danger.hpp"

#include <functional>

namespace fairway::policies {

/// The *source* is the datacenter that the switch leaves.
struct SwitchFacts {
    const Service& service;
    Now now;
    WallTime observed_since{};                ///< This process has had no probe before.
    std::function<Blockers(GateStep)> gate{}; ///< for the switch as it is when it asks
    std::function<Danger()> danger{};         ///< the same
    bool held = false;       ///< A freeze lets the switch end, but neither continue nor run a hook.
    std::string_view node{}; ///< in a cluster: this one's name, for the switch's trail
    bool needs_lock = false; ///< A hook waits for the database's lock in etcd before it starts.

    bool cause_holds = true;    ///< the reason, judged now
    bool repeats_fence = false; ///< The fence is to be tried again, and needs its reason as at first (L17).

    bool source_well = true;    ///< It serves, so there is time to announce the switch.
    bool source_failed = false; ///< Its primary is down.
    bool source_lost = false;   ///< No hook can reach it.
    bool source_claims = false; ///< It still has the primary.
    bool source_writes = false; ///< Its primary has accepted writes since the last step.
    bool source_serves = false; ///< So has its application.
    bool reversible = false;    ///< `unfence` could start its primary again (L17a).
    bool misses_writes = false; ///< It has returned with writes that the target may lack.

    bool target_failed = false;  ///< The service cannot be moved to the target.
    bool other_target = false;   ///< It can be moved to a third datacenter instead.
    bool role_arrived = false;   ///< The target has the primary, or there is none to wait for.
    bool role_elsewhere = false; ///< A third datacenter has it.
    bool starting = false; ///< An answer has yet to move: that of a cold target (L16a), or a frozen one.
    std::optional<Duration> lag{};
};

} // namespace fairway::policies
