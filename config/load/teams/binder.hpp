// Binds the names that teams have stored to one configuration, each by itself.
//
// It keeps what it needs of that configuration, and opens no file after it is made. Any thread may use it.
#pragma once

#include "config/load/binding.hpp"

#include <mutex>

namespace fairway::load {

/// A name as it is served. Unless `problems` is empty, it must not be.
struct BoundName {
    std::optional<Service> service{}; ///< its checks are indexes into `checks`
    std::vector<CheckPtr> checks{};
    Records records{};
    std::size_t zone = 0;
    std::size_t targets = 0;                ///< as `max_targets` counts them
    bool awaits_addresses = false;          ///< it has a service, in which no server has registered yet
    std::set<IpAddress> unused_addresses{}; ///< registered ones that no endpoint can take
    TeamProblems problems{}, warnings{};
};
using BoundNamePtr = std::shared_ptr<const BoundName>;

class TeamBinder {
  public:
    /// `files` is complete. Gets the problems of the checks in granted templates.
    TeamBinder(const Binding& files, const Node& document, Diagnostics& problems);
    TeamBinder(const TeamBinder&) = delete;

    /// It has the teams, the datacenters and the names of the zones, and never changes.
    const Model& settings() const { return settings_; }

    BoundNamePtr bind(const Team& team, const Name& name, const TeamEntry& entry);
    /// Binds only the entries that differ from those of the previous call for this team.
    std::map<Name, BoundNamePtr> bind_all(const Team& team, const TeamEntries& entries);

  private:
    struct Known {
        TeamEntry entry;
        BoundNamePtr bound;
    };

    void take_settings(const Binding& files);
    void take_templates(const Node& document, const Binding& files, Diagnostics& problems);
    void index_files(const Model& model);
    std::string use_by_files(const Name& name) const;
    BoundName bind_entry(const Team& team, const Name& name, const TeamEntry& entry);
    void bind_service(const Team& team, const Name& name, Node service, BoundName& out);
    void read_alone(const Team& team, const Name& name, const Node& service, BoundName& out);
    void share_checks(const Team& team, BoundName& out);
    void collect_diagnostics(BoundName& out);

    Model settings_;
    Node document_;                    ///< has only the datacenters and the granted templates
    std::set<Name> file_names_, cuts_; ///< cuts: the owners of delegations and DNAME records
    std::mutex mutex_;                 ///< for all that follows
    Diagnostics found_;
    Binding b_{found_}; ///< between calls it has no service, and only checks of the files
    std::map<std::string, std::map<Name, Known>> known_;
    std::multimap<std::string, std::weak_ptr<const Check>> shared_checks_; ///< by the key of their probes
    unsigned revision_ = 0;
};

/// Whether a team may store something at this name: letters, digits, `-` and `_`, and `*` as first label.
bool is_team_name(const Name& name);

/// Adds the service to the model, with the checks that `indexes` lacks. False: the model has too many checks.
bool append_team_service(Model& model, const BoundName& bound, std::map<const Check*, CheckIndex>& indexes);

} // namespace fairway::load
