#include "policies/service/runbook/blocker.hpp"

#include <array>

namespace fairway::policies {

std::string Blocker::key() const {
    static constexpr auto words = std::to_array<std::string_view>(
        {"unfenced",          "old_primary",        "old_primary_unseen", "primary_witnessed",
         "data_at_risk",      "unobserved_writes", "less_advanced",      "not_caught_up",      "backlog",
         "not_promotable",    "target_unhealthy",   "never_passed",       "unknown_site",
         "target_unseen",     "reason_unconfirmed", "another_claim",      "without_cluster",
         "runs_elsewhere",    "not_current",        "needs_approval",     "no_runner",
         "no_required_fence", "not_storable",       "hold_window",        "outage_unproved",
         "cannot_commit",     "not_ready",          "hook_runs"});
    static_assert(words.size() == static_cast<std::size_t>(Id::hook_runs) + 1);
    return std::string(words[static_cast<std::size_t>(id)]) + (subject.empty() ? "" : " " + subject);
}

const Blocker* foremost(const Blockers& all) {
    // Nobody is asked while evidence is on its way that may change the question.
    const auto rank = [](const Blocker& b) {
        using enum Blocker::Id;
        if (b.id == reason_unconfirmed || b.id == another_claim || b.id == not_current) return 0;
        return b.hold == Blocker::Hold::asks ? 1 : b.hold == Blocker::Hold::patient ? 2 : 3;
    };
    const Blocker* first = nullptr;
    for (const Blocker& b : all)
        if (!b.accepted && (!first || rank(b) < rank(*first))) first = &b;
    return first;
}

} // namespace fairway::policies
