// These stages make a plan the answer of the service, and report its changes.
#pragma once

#include "policies/service/stage.hpp"

namespace fairway::policies {

/// adopt_plan() writes what the service has answered. Before that, open_service() may preset `reason` and
/// `last_good`.
struct LastAnswer {
    Instant since{};
    std::string text;
    std::string reason;
    std::uint64_t fingerprint = 0;        ///< The fingerprint omits the TTL.
    std::vector<EndpointIndex> last_good; ///< These endpoints were answered when one was last fit.
    std::optional<AnswerPlan> kept; ///< A restart answers this plan until the checks have decided (L20).
};

bool same_but_ttl(const AnswerPlan& a, const AnswerPlan& b);

/// The plan becomes the answer, unless this node abstains. A frozen service that has acted keeps the new one.
void adopt_plan(Turn& t, AnswerPlan plan);
/// A freeze holds the answer and the hooks, and nothing else.
void hold_answer(Turn& t);

} // namespace fairway::policies
