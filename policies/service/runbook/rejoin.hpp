// This stage makes the old primary a standby after a switch (L18).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// run_rejoin() begins the hook, and rejoin_ended() ends it.
struct RejoinHook {
    bool running = false;
    std::string progress; ///< The engine stores what the hook has reported last.
    Instant pause{};      ///< The hook does not run again before then.

    void pause_until(Instant end) { pause = std::max(pause, end); }
    void end_pause() { pause = {}; }
    void forget() { running = false; }
};

void run_rejoin(Turn& t);
void await_rejoin(Turn& t, const Switch& done); ///< of a switch that has come to its end
Transition rejoin_ended(ServiceState& s, const Service& service, const HookResult& result, Now now);
/// The rejoin that an operator has to run, because it has failed or is held, whichever node has it. Unset:
/// there is none.
std::optional<Rejoin> stalled_rejoin(const ServiceState& s, const ServiceContext& c);
/// The node that gets an operator's `rejoin`. Unset: this one.
std::optional<NodeIndex> rejoin_runner(const ServiceState& s, const ServiceContext& c);
/// The promote hook has reported what it relaxed. The warning stands until the old primary has rejoined.
void note_relaxed(ServiceState& s, const ServiceContext& c, const std::string& warning, Effects& out);
std::string relaxed_text(const ServiceState& s);

} // namespace fairway::policies
