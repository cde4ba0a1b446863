// This stage gives an endpoint that has returned its share back step by step.
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// climb_ramps() advances the ramp that assess_endpoints() begins and ends.
struct RampState {
    std::optional<unsigned> step;
    Instant since{}; ///< The latest step began then. The time is stored even after the ramp has ended.

    void begin(Instant now) { *this = {0, now}; }
    void end() { step.reset(); }
};

void climb_ramps(Turn& t);

} // namespace fairway::policies
