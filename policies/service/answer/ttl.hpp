// This stage keeps the TTL at `min` until nothing has been pending for `max`.
#pragma once

#include "policies/answer_plan.hpp"
#include "policies/service/stage.hpp"

namespace fairway::policies {

/// settle_ttl() writes this state.
struct TtlState {
    bool unquiet = false;         ///< Something was pending at the last turn.
    std::optional<Instant> noise; ///< Something was last pending then.

    void reload() { unquiet = false; }
};

std::uint32_t settle_ttl(Turn& t, const AnswerPlan& plan);

} // namespace fairway::policies
