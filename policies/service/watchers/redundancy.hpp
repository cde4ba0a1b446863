// This stage reports when redundancy or an objective is lost, and when it is back (L21).
#pragma once

#include "policies/choose/redundancy.hpp"
#include "policies/service/stage.hpp"

namespace fairway::policies {

/// watch_redundancy() writes this state.
struct Resilience {
    std::optional<Redundancy> redundancy;
    Instant since{};               ///< The redundancy last changed then.
    std::optional<Finding> missed; ///< The objectives could not be met.
    std::optional<Instant> turned; ///< The objectives have contradicted `missed` since then.

    void reload() { turned.reset(); }
};

void watch_redundancy(Turn& t);
Standing standing(const ServiceState& s, const ServiceContext& c);
std::string redundancy_text(const Redundancy& r, const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
