#include "policies/pending_failover.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {

/// An outage that has started no failover within this time will start none, and must not block upgrades.
Duration longest_failover_wait(const Model& model) {
    constexpr Duration for_votes_and_probes = 30s;
    Duration longest{};
    for (const Service& s : model.services)
        if (s.follows_primary())
            longest =
                std::max({longest, s.failover_after.value_or(s.default_failover_delay()), s.no_primary_hold});
    return longest + for_votes_and_probes;
}

} // namespace

bool is_failover_pending(const FailoverStatus& status, const Model& model) {
    using enum FailoverStatus::Switch;
    if (status.automatic_switch != none) return status.automatic_switch == before_promotion;
    if (status.frozen || status.failing.empty()) return false;
    const Duration wait = longest_failover_wait(model);
    return std::ranges::any_of(status.failing, [&](const FailoverStatus::FailingTarget& target) {
        return !target.unhealthy || (status.site_is_unhealthy && target.verdict_age < wait);
    });
}

} // namespace fairway::policies
