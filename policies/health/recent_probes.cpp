#include "policies/health/recent_probes.hpp"

#include <algorithm>
#include <bit>

namespace fairway::policies {

void RecentProbes::add(bool failed, Instant begun, Duration interval) {
    if (count_ > 0 && begun - newest_ < interval * 3 / 4) return;
    newest_ = begun;
    failures_ = (failures_ << 1 | (failed ? 1 : 0)) & ((1U << kept) - 1);
    if (count_ < kept) ++count_;
}

double RecentProbes::failed_share() const { return static_cast<double>(std::popcount(failures_)) / kept; }

double RecentProbes::observed_share() const { return std::popcount(failures_) / std::max<double>(count_, 1); }

bool RecentProbes::fail_at(double share) const {
    constexpr int least_runs = 3;
    constexpr double rounding = 1e-9;
    const int runs = std::popcount(failures_ & ~(failures_ << 1));
    return runs >= least_runs && failed_share() >= share - rounding;
}

} // namespace fairway::policies
