// The results of a target's last regular probes (L2a).
#pragma once

#include "config/time.hpp"

#include <cstdint>

namespace fairway::policies {

/// Retests are left out, because they follow failures only and would distort the rate.
class RecentProbes {
  public:
    static constexpr unsigned kept = 30;

    void add(bool failed, Instant begun, Duration interval);

    /// Probes that have not run yet count as passed, so that a few early failures prove nothing.
    double failed_share() const;
    /// The share among the probes that have run, for messages.
    double observed_share() const;
    /// Whether `share` of them have failed, in at least three separate runs. Fewer runs are outages.
    bool fail_at(double share) const;

  private:
    Instant newest_{};
    std::uint32_t failures_ = 0; ///< The lowest bit is the newest probe.
    std::uint8_t count_ = 0;
};

} // namespace fairway::policies
