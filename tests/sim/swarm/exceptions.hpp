// The exceptions to the outcome judges. Each has the line of the manual that states it.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace fairway::sim::swarm {

// clang-format off
enum class Excuse {
    repeated_hook, drill_ends, lag_forgotten,
    borrowed_family, empty_family, unhealthy_share, adjusted_share, frozen_share, kept_share, least_lag,
    ordered_move, override_move, group_move, shared_database, drill_move, majority_move,
    frozen, forced_up, excluded, weightless, strict_branch, follows_primary, approval, hooks_run, brake, group_held,
    self_doubt, unchecked, probe_error, never_passed, no_address, forced_out, abstains, last_votes,
    failed_hook, dead_target, no_runner, irreversible_loss, unknown_site, ordered_stop, unlinked_node, acts_alone,
};
// clang-format on

struct Exception {
    Excuse excuse;
    std::string_view judge;
    std::string_view page; ///< in docs/
    std::string_view quote;
};

std::span<const Exception> exceptions();  ///< in the order of Excuse
std::string title_of(const Exception& e); ///< of its count

} // namespace fairway::sim::swarm
