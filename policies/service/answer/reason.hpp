// This function explains an answer.
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// Why `after` is answered: what of this turn led from `before` to it, else what it rests on.
Cause reason_of(const Turn& t, const AnswerPlan& before, const AnswerPlan& after);

/// The reason of an answer names what has changed it. If the facts change while an override or the primary
/// keeps the answer, this replaces it with one that describes the present.
void restate_reason(Turn& t);

} // namespace fairway::policies
