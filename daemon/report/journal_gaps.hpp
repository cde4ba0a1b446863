// Finds the times in which this name server could not record what happened. Any thread may call this
// function, which throws as JournalReader does.
#pragma once

#include "daemon/store/journal_reader.hpp"

namespace fairway::daemon {

/// A sentence for each kind of gap between `since` and `until`: the daemon did not run, was cut off from its
/// cluster, or could not write the journal. `unwritten_since` is set while it still cannot.
std::vector<std::string> journal_gaps(JournalReader& journal, WallTime since, WallTime until,
                                      std::optional<WallTime> unwritten_since);

} // namespace fairway::daemon
