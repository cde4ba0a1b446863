// This function explains an answer.
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// Why `after` is answered: what of this turn led from `before` to it, else what it rests on.
Cause reason_of(const Turn& t, const AnswerPlan& before, const AnswerPlan& after);

/// The stored reason. The first probe of a primary changes no answer, but outdates "last seen".
std::string current_reason(const ServiceState& s, const ServiceContext& c);

} // namespace fairway::policies
