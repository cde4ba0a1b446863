// This stage makes the answer from the verdicts, the primary and the latch (L8, L11).
#pragma once

#include "policies/choose/selection.hpp"
#include "policies/service/stage.hpp"

namespace fairway::policies {

/// make_plan() and judge_frozen_footing() write this state.
struct OutageState {
    std::optional<Instant> all_down;     ///< No endpoint has been fit since then.
    std::optional<Instant> all_excluded; ///< Overrides have excluded every endpoint since then.
};

AnswerPlan make_plan(Turn& t);
/// A frozen service makes no plan, but its outages begin and end as without the freeze.
void judge_frozen_footing(Turn& t);
/// Whose answer it is: a datacenter, or the mode of on_all_down where it is no single one's.
std::string site_of(const Choice& choice, const ServiceContext& c);

} // namespace fairway::policies
