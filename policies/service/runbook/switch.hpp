// This stage decides when the runbook starts, and where it leads (L12, L15 to L17).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// apply() writes the decisions of judge_switch().
struct RunbookState {
    bool hook_running = false; ///< hook_ended() clears it.
    std::string drill_held;    ///< The text says what a drill has not done for the service.

    /// The switch that awaited the hook is gone.
    void forget_hook() { hook_running = false; }
    void end_drill() { drill_held.clear(); }
};

/// A drill plays the endpoint lost, and may run nothing for it.
bool only_played(const ServiceContext& c, EndpointIndex e);
/// What tells one switch from a later one to the same site: the followed epoch, or how often the latch has
/// moved.
std::string switch_epoch(const ServiceState& s, const ServiceContext& c);
/// The application of `e` is DOWN and failing: one that passes in its hold-down is on its way back.
bool application_fails(const ServiceContext& c, EndpointIndex e);

} // namespace fairway::policies
