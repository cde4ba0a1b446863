// How good an unhealthy site is. policies/service/sites/ranking.hpp assigns the classes.
#pragma once

#include "config/time.hpp"

#include <cstdint>
#include <optional>

namespace fairway::policies {

/// A lower class is better.
enum class SiteClass : std::uint8_t {
    working,     ///< The site works, and at most waits for a delay.
    unconfirmed, ///< Its failure is disputed, or its application passes and its store only times out.
    store_fails, ///< Its application passes, and its store reports a failure.
    failing,
    long_dead, ///< It has no store, and another site has passed a probe much more recently.
};

/// Sites that recover together are not probed together. A better class therefore takes clients from the other
/// sites only after a round of probes, while a worse one counts at once.
struct SiteRank {
    SiteClass current = SiteClass::working;
    SiteClass settled = SiteClass::working;
    std::optional<Instant> settles{};
    std::optional<Instant>
        outlived{}; ///< Another site has passed much more recently, and that counts from then on.
};

} // namespace fairway::policies
