// Whether the clock of this machine is right, as far as those who are checked tell what time they have.
#pragma once

#include "policies/observation.hpp"

#include <optional>
#include <span>
#include <vector>

namespace fairway::policies {

class ClockEvidence {
  public:
    /// Signatures begin an hour in the past, and certificates and hold windows go by minutes.
    static constexpr Duration wrong = 5min;
    static constexpr Duration counts_for = 10min;

    void add(std::span<const Observation> seen, Now now);
    /// How far ours is ahead of the middle one of them, less than zero if it is behind; nullopt: it is right,
    /// or nobody has told.
    std::optional<Duration> wrong_by(Now now) const;

  private:
    struct Told {
        Duration ahead;
        Instant at;
    };
    std::vector<std::optional<Told>> told_; ///< by MemberId
};

} // namespace fairway::policies
