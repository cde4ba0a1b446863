// Probes the services that a team's write changes, in the calling thread. The engine never sees the results.
#pragma once

#include "config/load/teams/binder.hpp"

namespace fairway::daemon {

struct ChangedName {
    load::BoundNamePtr before, after; ///< `before` is null for a new name; `after` has a service
};

/// Whether the change can make an endpoint fail.
bool needs_verification(const ChangedName& change, const Model& settings);

/// A problem for each endpoint that works and would fail, and a warning for each other target that fails. It
/// takes at most about 20 s.
void verify_team_write(const std::vector<ChangedName>& changes, const Team& team, const Model& settings,
                       TeamProblems& problems, TeamProblems& warnings);

} // namespace fairway::daemon
