// Probes the services that a team's write changes, in the calling thread. The engine never sees the results.
#pragma once

#include "config/load/teams/binder.hpp"
#include "policies/teams/regressions.hpp"

namespace fairway::daemon {

struct ChangedName {
    load::BoundNamePtr before, after; ///< `before` is null for a new name; `after` has a service
};

/// Whether the change can make an endpoint fail.
bool needs_verification(const ChangedName& change, const Model& settings);

/// The name must have a service. See policies::has_usable_endpoint().
bool has_usable_endpoint(const load::BoundNamePtr& name, const Model& settings,
                         std::span<const policies::Override> overrides,
                         const policies::FailingEndpoints& failing);

/// A problem for each endpoint that works and would fail, and a warning for each other target that fails. It
/// takes at most about 20 s, and returns all endpoints that fail.
policies::FailingEndpoints verify_team_write(const std::vector<ChangedName>& changes, const Team& team,
                                             const Model& settings, TeamProblems& problems,
                                             TeamProblems& warnings);

} // namespace fairway::daemon
