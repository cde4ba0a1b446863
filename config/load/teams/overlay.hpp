// Lays the names of teams over the model of the files, and takes them off again.
#pragma once

#include "config/load/teams/binder.hpp"

namespace fairway::load {

/// The names of teams in one model. Immutable once shared.
struct ServedTeams {
    std::shared_ptr<TeamBinder> binder;
    TeamCopies copies{}; ///< of each team of the configuration
    /// By team, the stored names and registered addresses that are not served, and why.
    std::map<std::string, std::map<std::string, std::string>> left_out{};
};

/// `model` has all its records, and no names of teams. A team that `copies` lacks has no copy.
ServedTeams add_team_names(Model& model, const std::shared_ptr<TeamBinder>& binder, const TeamCopies& copies);
void remove_team_names(Model& model);

/// What `next` does not serve of the stored names that `running` does, as one sentence; empty: nothing.
/// Either may be null, for a configuration without teams.
std::string lost_team_names(const ServedTeams* running, const ServedTeams* next);

} // namespace fairway::load
