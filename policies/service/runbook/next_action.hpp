// What a switch does next (L17, L17a). The decision never reads who has started the switch.
#pragma once

#include "policies/service/runbook/switch_facts.hpp"

#include <variant>

namespace fairway::policies {

namespace action {

/// Nothing happens until a probe, a lock or the time changes something.
struct Hold {
    Blockers awaited{};
    std::optional<WallTime> due{};
};

struct RunHook {
    Hook::Step hook{};
    Blockers accepted{}; ///< all that the gate has returned
};

/// The switch continues with `step`.
struct Proceed {
    SwitchStep step{};
    std::string why;
    std::optional<Blockers> accepted{}; ///< set if the gate has passed the present step
};

/// The cause of its wait is gone.
struct Resume {
    std::string why;
};

/// It needs an operator, who is paged.
struct Ask {
    SwitchStep step{};
    Wait wait;
    Blockers awaited{};
    bool has_failed = false; ///< The text of the wait is also logged as a failure.
};

struct TurnBack {
    phase::Undoing undoing;
};

/// The primary of a switchover has failed, so only the hooks can prove that nothing is lost.
struct SkipCatchUp {};

struct End {
    enum class Result : std::uint8_t {
        moved,
        given_up,
        rolled_back, ///< The old primary accepts writes again.
        fell_short,  ///< A switchover has failed before its fence.
        not_moved    ///< The hooks have succeeded, and the primary is where it was.
    };
    Result result{};
    std::string why;
};

} // namespace action

using SwitchAction = std::variant<action::Hold, action::RunHook, action::Proceed, action::Resume, action::Ask,
                                  action::TurnBack, action::SkipCatchUp, action::End>;

/// No hook of the switch may be running.
SwitchAction next_action(const Switch& s, const SwitchFacts& f);

/// The switch cannot complete without the failed primary, and must not keep a failover from starting.
bool yields_to_failover(const Switch& s, const SwitchFacts& f);

/// What the gate is asked before this step.
GateStep gate_step(SwitchStep step);

/// For how long after its fence the switch does not turn back, because the last writes may yet arrive.
Duration undo_delay(const Switch& s);

} // namespace fairway::policies
