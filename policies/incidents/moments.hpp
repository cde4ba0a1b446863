// What happened together, in one line: a datacenter that dies leaves hundreds in the journal.
#pragma once

#include "policies/transition.hpp"

#include <span>
#include <string>
#include <vector>

namespace fairway::policies {

/// A transition as the journal has it. A command or a hook has no `what`. These and the steps of a switch
/// stand alone.
struct HistoryEntry {
    WallTime at{};
    std::string what{}, service{}, datacenter{};
    Severity severity = Severity::info;
};

struct Moment {
    std::size_t first = 0, count = 1; ///< of the entries
    std::string text{};               ///< what they come to; empty: each one is told by itself
    Severity severity = Severity::info;
};

/// All of them, in the order in which they are given: the newest first, or last.
std::vector<Moment> moments_of(std::span<const HistoryEntry> all);

} // namespace fairway::policies
