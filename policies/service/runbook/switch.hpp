// This stage decides when the runbook starts, and where it leads (L12, L15 to L17).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// apply() writes the decisions of judge_switch().
struct RunbookState {
    std::string drill_held; ///< The text says what a drill has not done for the service.

    void end_drill() { drill_held.clear(); }
};

/// What tells one switch from a later one to the same site: the followed epoch, or how often the latch has
/// moved.
std::string switch_epoch(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
