// Writes the changes of a team's names to the log and the history. Any thread.
#pragma once

#include "config/team.hpp"
#include "daemon/controller/recorder.hpp"

namespace fairway::daemon {

/// "created", "changed" or "deleted".
const char* change_word(const TeamEntry& before, const TeamEntry& after);

/// One entry for each changed name, with its previous body. If the node has skipped a generation, the reasons
/// and the authors of deletions are not known.
void record_team_changes(Recorder& recorder, const std::string& team, const TeamDocument& before,
                         const TeamDocument& after);

} // namespace fairway::daemon
