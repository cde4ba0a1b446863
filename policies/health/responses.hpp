// When a target has responded, and the gaps in between (L16).
#pragma once

#include "config/sparse.hpp"
#include "policies/observation.hpp"

#include <optional>
#include <vector>

namespace fairway::policies {

struct Gap {
    Instant begin{}, end{};
    bool operator==(const Gap&) const = default;
};

/// Gaps in ascending order, without overlaps.
using Gaps = std::vector<Gap>;

/// The time that both have in common.
Gaps intersection(const Gaps& a, const Gaps& b);

/// Whether the result proves that the target is reachable. A program or Prometheus also reports a failure if
/// it is not.
bool proves_response(const Observation& seen, const Check& check);

/// A time without responses is a gap whatever its cause: timeouts, a local fault, or a stopped process.
class Responses {
  public:
    void note(Instant at, const Check& check);

    Instant last() const { return last_; } ///< zero: there has been none

    /// The gaps between the two times. The time before the first response is one.
    Gaps gaps(Instant since, Instant now, const Check& check) const;
    /// The time after `since`, and before `until`, that lies between responses without a gap.
    Duration covered(Instant since, Instant until, const Check& check) const;

  private:
    std::optional<Instant> first_;
    Instant last_{};
    Sparse<Gaps> ended_;
};

} // namespace fairway::policies
