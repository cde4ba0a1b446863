// These stages decide whether a freeze holds the service in this turn, and which answer it holds (L19).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// Commands and RecordSync change this state, and so do the functions below and open_service().
struct FreezeState {
    /// refreeze() raises the order when the frozen plan changes. begin() and freeze_first_answer() make it 0
    /// if this node has not seen the freeze begin (L27).
    std::uint64_t order = 1;
    bool thawed = false; ///< An operator acts under the freeze, for one turn.
    /// Whether the outage of the service's datacenter has begun under a freeze. It is unset without an
    /// outage.
    std::optional<bool> outage_began_frozen{};

    void begin(bool in_time) { order = in_time ? 1 : 0; }
    void thaw_if(bool acts) { thawed |= acts; }
    void end_thaw() { thawed = false; }
};

/// Sets `Turn::frozen`.
void review_freeze(Turn& t);
/// Operators freeze a service before they stop its database, so such an outage may be planned work.
void watch_frozen_outage(Turn& t);
/// The freeze holds the present plan from now on, because an operator or a switch has passed it.
void refreeze(Turn& t);
/// A freeze that is older than the first answer holds that one.
void freeze_first_answer(Turn& t);

} // namespace fairway::policies
