// Whether a target that is up has failed a third of its probes in the last five minutes.
#pragma once

#include "config/time.hpp"

#include <array>
#include <cstdint>
#include <optional>

namespace fairway::policies {

/// It raises an alarm, and shows whether a target can replace one that exceeds `max_failure_rate`.
class FailureRate {
  public:
    static constexpr Duration window = std::chrono::minutes(5);

    void add(bool failed, Instant at);
    std::optional<Instant> high_since() const { return high_since_; }
    double share() const; ///< of the probes in the window, 0 to 1
    unsigned probes() const;

  private:
    struct Slice {
        std::uint16_t probes = 0, failures = 0;
    };
    std::array<Slice, 10> slices_{}; ///< the newest is last
    Instant first_{}, newest_{};     ///< the first probe, and the start of the newest slice
    std::optional<Instant> high_since_;
};

} // namespace fairway::policies
