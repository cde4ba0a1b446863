#include "policies/service/runbook/lock.hpp"

#include <algorithm>

namespace fairway::policies {

namespace {
/// Beyond its limit a hook gets two seconds to end before it is killed, and it began up to two seconds after
/// the record was written. Clocks differ by a hundredth at most.
constexpr Duration margin = 7s;
} // namespace

Duration may_run_for(const std::optional<RunbookRecord>& record, std::string_view process, Duration stood) {
    // Hooks on one database follow each other in a process, so its own has ended.
    if (!record || !record->runs || record->process == process) return {};
    const Duration longest = record->limit + record->limit / 100 + margin;
    return std::max(longest - stood, Duration{});
}

} // namespace fairway::policies
