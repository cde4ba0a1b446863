// Carries out one request that changes a team's names: it validates, verifies, stores, and waits until the
// nodes serve the result. It blocks, so it runs in the thread of the request.
#pragma once

#include "daemon/base/asker.hpp"
#include "daemon/teams/team_store.hpp"
#include "policies/teams/change.hpp"

namespace fairway::daemon {

struct TeamWriteResult {
    struct Change {
        std::string name, what;
        std::string before, after; ///< the bodies; empty: there is none
    };
    int status = 200; ///< of HTTP
    std::string error{};
    TeamProblems problems{}, warnings{};
    std::vector<Change> changes{};
    std::uint64_t generation = 0;
    std::vector<std::string> pending{}; ///< the nodes that have not confirmed that they serve it
    std::size_t probed = 0;             ///< targets
};

struct TeamWriterParts {
    const TeamStore::Snapshot& teams;
    ControlThread& control;
    const Controller& controller;
};

/// `team` is one of `parts.teams`.
TeamWriteResult write_team_change(const TeamWriterParts& parts, const Team& team,
                                  const policies::TeamChange& change, const Asker& asker);

/// A refusal whose status follows from the kinds of the problems.
TeamWriteResult team_refusal(TeamProblems problems);

} // namespace fairway::daemon
