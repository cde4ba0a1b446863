// What an automatic failover does between its fence and its promotion: the table of L17a.
#pragma once

#include "policies/service/runbook/runbook.hpp"

namespace fairway::policies {

struct AfterFence {
    enum class Action : std::uint8_t {
        hold,    ///< nothing happens yet
        unfence, ///< the first row
        promote, ///< the second and the third row, which differ in the gate
        page,    ///< the last row
        end      ///< the old primary is back
    };
    Action action = Action::hold;
    Blockers blockers{};              ///< their probes are awaited
    std::optional<Blocker> refusal{}; ///< of the promotion
    std::optional<WallTime> due{};
};

/// `s.awaits_automatic_promotion()` has to hold, and no hook may run.
AfterFence decide_after_fence(const Switch& s, const RunbookView& view);

/// The fence of an automatic failover has begun, and has no result. It may have stopped the primary.
bool has_unended_fence(const Switch& s);

/// The same table for such a fence, once it has been interrupted. `promote` then means that the fence runs
/// again, and the gate of that step pages if it has to.
AfterFence decide_after_interruption(const Switch& s, const RunbookView& view);

} // namespace fairway::policies
