// The entry in the history of a command that does not reach the engine.
#pragma once

#include "daemon/base/asker.hpp"
#include "daemon/base/journal_entry.hpp"
#include "daemon/json/value.hpp"

namespace fairway::daemon {

inline JournalEntry admin_entry(const std::string& what, const Asker& asker,
                                const std::string& datacenter = {}) {
    JournalEntry entry{.kind = JournalEntry::Kind::command, .what = what, .datacenter = datacenter};
    if (!asker.reason.empty()) entry.record = json_object({{"command", what}, {"reason", asker.reason}});
    return entry;
}

} // namespace fairway::daemon
