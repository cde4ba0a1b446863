// A switch as it is stored and sent to other nodes (docs/internals/formats.md).
//
// Released versions read and write these fields, so each keeps its meaning.
#pragma once

#include "policies/switch.hpp"

#include <optional>
#include <string>
#include <vector>

namespace fairway::policies {

struct SwitchRecord {
    std::string id, from, to, reason, operator_name;
    SwitchCause cause{};
    std::string step{awaiting_approval};
    std::string resume = "prepare"; ///< the step of a switch that waits
    WallTime started{}, step_since{};
    std::optional<WallTime> stepped, fenced;
    std::optional<Duration> shown_lag;
    Duration announced{};
    bool approved = false, while_frozen = false, data_judged = false, promotion_begun = false,
         overtaken = false;
    bool fence_begun = false, fence_skipped = false, unfenced = false;
    bool no_loss = false, by_positions = false;
    bool insisted = false, blind = false, alone = false;
    std::string failure, fence_failure, given_up, instance, progress_text;
    std::vector<std::string> accepted, trail, warnings;
    std::string promote_error;
    std::optional<std::uint64_t> term;
    std::uint64_t progress = 0;

    // Format 5
    std::string service;
    std::optional<std::uint64_t> epoch;
    std::optional<HookRun> last_hook;
    std::string wait_cause, wait_blocker, wait_node;

    bool powered_off = false; ///< format 7

    // Format 10
    std::optional<WallTime> voided_fence; ///< in place of `fenced`, if the fence may have been undone
    bool delivered = false, site_lost = false, site_returned = false, automatic_rollback = false;

    // Format 11
    bool stopped_primary = false, other_target = false, target_unhealthy = false;
};

SwitchRecord record_of(const Switch& s);

/// Unset: this version does not know its step.
std::optional<Switch> switch_of(const SwitchRecord& record);

} // namespace fairway::policies
