// A token bucket, which limits what one team may use of something that all share. Pure.
#pragma once

#include "config/time.hpp"

#include <algorithm>
#include <optional>

namespace fairway::policies {

class Allowance {
  public:
    /// It is full at first, and refills from empty in `period`.
    Allowance(double capacity, Duration period) : capacity_(capacity), period_(period), left_(capacity) {}

    /// Whether anything is left. The use that follows may cost more, and later ones then wait for longer.
    bool is_open(Instant now) { return refill(now) > 0; }
    void spend(double cost, Instant now) { left_ = refill(now) - cost; }

  private:
    double refill(Instant now) {
        const Duration passed = std::max(now - last_.value_or(now), Duration{});
        last_ = now;
        return left_ = std::min(capacity_, left_ + capacity_ * (1.0 * passed / period_));
    }

    double capacity_;
    Duration period_;
    double left_;
    std::optional<Instant> last_;
};

} // namespace fairway::policies
