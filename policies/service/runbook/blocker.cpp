#include "policies/service/runbook/blocker.hpp"

namespace fairway::policies {

const Blocker* foremost(const Blockers& all) {
    // Nobody is asked while evidence is on its way that may change the question.
    const auto rank = [](const Blocker& b) {
        using enum BlockerId;
        if (b.id == reason_unconfirmed || b.id == another_claim || b.id == not_current) return 0;
        return b.hold == Blocker::Hold::asks ? 1 : b.hold == Blocker::Hold::patient ? 2 : 3;
    };
    const Blocker* first = nullptr;
    for (const Blocker& b : all)
        if (!b.accepted && (!first || rank(b) < rank(*first))) first = &b;
    return first;
}

} // namespace fairway::policies
