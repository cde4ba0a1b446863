// The source of a model: what a load keeps of its files, so that joins and replaced data files are bound to
// the configuration in force without reading it again.
//
// One thread at a time may use it.
#pragma once

#include "config/load/binding.hpp"
#include "config/load/kubernetes/joined.hpp"
#include "config/load/teams/binder.hpp"

#include <filesystem>
#include <map>
#include <memory>

namespace fairway::load {

class Source {
  public:
    Source(Node document, const std::filesystem::path& file, Diagnostics found); ///< `found`: so far
    Source(const Source&) = delete;

    /// Takes over the GeoIP databases that `earlier` has read, so that unchanged ones are not read again.
    void inherit(const Source& earlier) { b_.geoip = earlier.b_.geoip; }

    /// Makes the first model, or returns null if `problems` gets an error. Call it once.
    std::shared_ptr<Model> bind(const std::vector<Join>& joins, Diagnostics& problems);

    /// Replaces the services and groups of `model`, which has all its zones' records. Only services whose
    /// objects differ from the previous call are bound again, and a wrong request is left out alone.
    void join(Model& model, const std::vector<Join>& joins, Diagnostics& problems);

    /// Replaces the clients of `model` by what data_files() hold now.
    void read_data_files(Model& model, Diagnostics& problems);
    const std::set<std::string>& data_files() const { return b_.data_files; }

    const std::shared_ptr<TeamBinder>& teams() const { return teams_; } ///< null: there are none
    const JoinRules& rules() const { return rules_; }
    /// The first fault of a template or an open service for which objects cannot join; empty: there is none.
    const std::string& template_fault() const { return template_fault_; }

  private:
    /// A service before groups and `families` are applied.
    struct Bound {
        Service service;
        ServiceNotes notes;
    };
    struct Joined {
        Party party;
        std::optional<Bound> bound; ///< unset: the party is refused
    };

    void set_open_services_aside();
    void add_pattern(const Name& name, Node service);
    void review_joinable_services();
    void review_joinable(const Name& name, Node::Member member, const std::set<std::string>& clusters);
    Diagnostics read_alone(const Name& name, const Node::Member& member, bool& usable);
    void index_records();
    std::string collision(const Service& s) const;
    std::optional<Bound> bind_party(const Name& name, const Party& party);
    void admit(const std::vector<Join>& joins);
    void assemble(const std::set<Name>& unjoined);
    /// Runs `step`, and returns the problems that it finds instead of reporting them.
    template<class F> Diagnostics apart(Diagnostics::Faults faults, F step);

    Node document_;
    Diagnostics found_;
    Binding b_{found_}; ///< its model is empty between calls
    JoinRules rules_;
    std::shared_ptr<TeamBinder> teams_;
    std::map<Name, Node::Member> open_; ///< services of the files that objects may join, as written
    std::map<Name, Bound> configured_;  ///< all services of the files, before any object joins
    std::map<Name, Joined> joined_;
    std::vector<std::vector<std::uint32_t>> by_owner_; ///< for each zone, its records sorted by owner
    std::string template_fault_;
    unsigned revision_ = 0;
};

} // namespace fairway::load
