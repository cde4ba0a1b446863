// Pace: spreads the starts of probes at one address, so that a server with many services gets no burst.
//
// It limits the rate and not the number of probes in progress. A limit on that number would make a slow or
// unreachable server delay its own probes, and with them the detection of its failure (L2).
#pragma once

#include "config/check.hpp"

#include <algorithm>

namespace fairway::probes {

class Pace {
  public:
    static constexpr int burst = 64; ///< probes that may start at once; below the usual listen backlog

    /// Reserves the next start, and returns its time, which is not before `now`.
    Instant reserve(Instant now) {
        constexpr Duration spacing = Duration(1s) / most_probes_of_a_target;
        const Instant start = std::max(now, free_from_ - (burst - 1) * spacing);
        free_from_ = std::max(free_from_, now) + spacing;
        return start;
    }

  private:
    Instant free_from_{}; ///< when the reserved starts would be over without a burst
};

} // namespace fairway::probes
