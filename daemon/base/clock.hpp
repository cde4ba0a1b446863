// The clock of the process.
#pragma once

#include "config/time.hpp"

namespace fairway::daemon {

/// The wall clock and the one of the control loop, from any thread.
inline Now clock_now() {
    using namespace std::chrono;
    return {Instant(steady_clock::now().time_since_epoch()),
            time_point_cast<milliseconds>(system_clock::now())};
}

inline WallTime wall_now() { return clock_now().wall; }

} // namespace fairway::daemon
