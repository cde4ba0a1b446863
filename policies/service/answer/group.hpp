// This stage joins the verdicts of services that move together.
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// join() writes what the other services of the group say of a datacenter. Without a group the defaults
/// apply.
struct GroupVerdict {
    Readiness verdict = Readiness::ready;
    bool fails_after_loss = false; ///< One service would object even without the followed datacenter.
    bool served = false;           ///< One service is healthy there.
    bool only_braked = true;       ///< The brake keeps all services that are not fit there.
    bool excused = false;          ///< One service has an inconclusive failure there (L1a).
    bool stands_in = false; ///< This leader is fit nowhere itself, and all other services are fit there.
    std::string reason;     ///< The reason names a service that is not fit there.
    Instant ready_since{};  ///< All services have passed there since then.
    std::optional<std::string> risk; ///< A move there would put their data at risk (L16).
};

void join(const Group& group, std::span<Turn> turns); ///< in the order of the group's services
void go_along(Turn& t, const Turn& leader);           ///< to where the leader of the group is

} // namespace fairway::policies
