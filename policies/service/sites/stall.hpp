// The stage that takes a site out whose members of a Galera cluster cannot commit, and what is reported if
// no member can (L14a).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// Part of an endpoint's state. It is stored, and only review_stall() changes it.
struct Stall {
    bool left_behind = false; ///< Others have committed without the site, and it has not committed since.
};

void review_stall(Turn& t, EndpointIndex e);
std::string left_behind_text(const ServiceContext& c, EndpointIndex e);

/// Set if a site in rotation cannot commit, and no member of its store advances.
std::optional<Finding> store_standstill(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
