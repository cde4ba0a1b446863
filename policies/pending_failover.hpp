// Whether the running process may be about to fail a database over, as far as its status shows. A process
// that took over then would not know the replication lag, and would have to ask for approval.
#pragma once

#include "config/model.hpp"

#include <vector>

namespace fairway::policies {

/// What the status says of one service with automatic failover.
struct FailoverStatus {
    enum class Switch : std::uint8_t { none, before_promotion, other };
    /// A target in the primary's datacenter whose latest probe has failed.
    struct FailingTarget {
        bool unhealthy = false; ///< false: the failures are no verdict yet
        Duration verdict_age{};
    };

    bool frozen = false;
    Switch automatic_switch = Switch::none; ///< `other` also stands for a switch that involves an operator
    bool site_is_unhealthy = false;         ///< the primary's datacenter
    std::vector<FailingTarget> failing{};
};

bool is_failover_pending(const FailoverStatus& status, const Model& model);

} // namespace fairway::policies
