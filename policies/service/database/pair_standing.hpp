// What a node of a pair knows about the database of one service (L30). policies/service/database/pair.hpp has
// the rules.
#pragma once

#include "config/time.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace fairway::policies {

struct PairStanding {
    /// Why this node may name its own datacenter as the primary while it has no news from the other one.
    enum class Basis : std::uint8_t {
        none,
        unbroken, ///< its database has claimed the role without a break since the last news
        sole      ///< the peer cannot fail over automatically before the two are connected again
    };
    Basis basis = Basis::none; ///< only this and the two doubts are stored

    std::optional<Instant> alone_since{}; ///< there has been no sign of the other datacenter since then
    std::optional<Instant> may_fail_over_until{}; ///< without the peer
    bool follows_peer = false;                    ///< the primary is in the peer's datacenter
    bool promoted_here = false;  ///< this process has seen its own standby promoted, and no break since
    bool doubts_standby = false; ///< a standby may have been promoted while this node was down
    bool doubts_break = false; ///< or while it was cut off from a larger cluster, and its primary had stopped
    /// The ids of the switch and of the rejoin that may continue without the peer.
    std::string cleared_switch{}, cleared_rejoin{};
    Instant reviewed{};
    Instant confirmed{};   ///< the peer's record last named the followed datacenter
    Instant interrupted{}; ///< the process started or stood still, or its connection was replaced
    std::optional<Instant> abstains_since{};
};

} // namespace fairway::policies
