// This stage keeps unhealthy endpoints in rotation when too many would leave it (L9).
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// pull_brake() writes this state.
struct BrakeState {
    bool keeps = false;       ///< The endpoint is unhealthy, and stays in rotation.
    bool fills_floor = false; ///< It works again, and is used at once because too many sites are out.
};

void pull_brake(Turn& t);

} // namespace fairway::policies
