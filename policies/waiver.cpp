#include "policies/waiver.hpp"

#include <algorithm>
#include <array>

namespace fairway::policies {

namespace {
constexpr auto blocker_words = std::to_array<std::string_view>(
    {"unfenced",        "old_primary",       "old_primary_unseen", "primary_witnessed",
     "data_at_risk",    "unobserved_writes", "less_advanced",      "not_caught_up",
     "backlog",         "not_promotable",    "target_unhealthy",   "never_passed",
     "unknown_site",    "target_unseen",     "reason_unconfirmed", "another_claim",
     "without_cluster", "not_current",       "without_peer",       "needs_approval",
     "no_runner",       "no_required_fence", "not_storable",       "hold_window",
     "outage_unproved", "cannot_commit",     "not_ready",          "switch_open",
     "turned_back",     "hook_runs"});
static_assert(blocker_words.size() == static_cast<std::size_t>(BlockerId::hook_runs) + 1);
} // namespace

std::string to_string(const Waiver& waiver) {
    const std::string word(blocker_words.at(static_cast<std::size_t>(waiver.id)));
    return waiver.subject.empty() ? word : word + " " + waiver.subject;
}

std::optional<Waiver> parse_waiver(std::string_view text) {
    const std::size_t space = text.find(' ');
    const auto* word = std::ranges::find(blocker_words, text.substr(0, space));
    if (word == blocker_words.end()) return std::nullopt;
    return Waiver{static_cast<BlockerId>(word - blocker_words.begin()),
                  std::string(space == std::string_view::npos ? "" : text.substr(space + 1))};
}

} // namespace fairway::policies
