// This stage keeps unhealthy endpoints in rotation when too many would leave it (L9).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// pull_brake() writes this state.
struct BrakeState {
    bool keeps = false;         ///< The endpoint is unhealthy, and stays in rotation.
    bool replaces_dead = false; ///< The brake keeps it in place of a site that does not work.
};

void pull_brake(Turn& t);

} // namespace fairway::policies
