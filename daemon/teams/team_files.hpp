// teams/ in the state directory: this node's copy of each team's document. Every function blocks for the
// disk.
#pragma once

#include "config/model.hpp"

#include <filesystem>

namespace fairway::daemon {

class TeamFiles {
  public:
    explicit TeamFiles(const std::filesystem::path& state_directory) : folder_(state_directory / "teams") {}

    struct Read {
        TeamDocumentPtr document; ///< null: there is no file, or it has a problem
        std::string problem{};
    };
    Read read(const std::string& team) const;

    /// These return why the file has not been written; empty: it is on disk.
    std::string save(const std::string& team, const TeamDocument& document) const;
    std::string set_aside(const std::string& team, const TeamDocument& diverged) const;

    std::vector<std::string> diverged() const; ///< the paths of all that set_aside() has written

  private:
    std::string write(const std::string& file, const TeamDocument& document) const;

    std::filesystem::path folder_;
};

/// The copy of each team of `model`: that in `running`, or else that on disk. `running` is null at a start.
TeamCopies first_team_copies(const Model& model, const TeamCopies* running);

} // namespace fairway::daemon
