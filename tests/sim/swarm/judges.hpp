// The judges of a running world. They compare what clients and databases experience with what is true.
//
// Fairway's own state is read only for what it announces, and to confirm an exception (exceptions.hpp).
#pragma once

#include "policies/preview/what_if.hpp"
#include "tests/sim/swarm/stage.hpp"

namespace fairway::sim::swarm {

using Order = decltype(policies::Command::what);

/// One service on one name server.
struct Subject {
    Stage& stage;
    Server& server;
    const policies::Engine& engine;
    const Service& service;
    const DrawnService& drawn;
    const Served& served;

    std::string title() const { return service.title(); }
    std::string answers() const; ///< "ns1 answers east 100.0% for s0"
    const Truth& truth(std::size_t site) const { return stage.truth(drawn, site); }
    /// An override of one of these kinds covers it in this site, or in any.
    const policies::Override* under(std::initializer_list<policies::Override::Kind> kinds,
                                    std::optional<std::size_t> site = {}) const;
    bool frozen() const { return under({policies::Override::Kind::freeze}) != nullptr; }
    bool excluded(std::optional<std::size_t> site = {}) const;
};

/// The configured services that this running server has published.
std::vector<Subject> subjects_of(Stage& stage, Server& server);
const policies::ServiceReport& report_of(const policies::Report& report, std::string_view title);
bool has_fixed_outage_mode(const Subject& s); ///< Its `on_all_down` ignores the ranking.
bool abstains(const Subject& s);              ///< as a node of a pair

/// No needless outage.
class OutageJudge {
  public:
    explicit OutageJudge(Stage& stage) : stage_(stage) {}
    void look(const Subject& s);

  private:
    struct Outage {
        Moment since{}, judged{}, seen{};
        std::optional<Moment> unreported{};
        Moment conflict = long_ago; ///< when two claims last explained it
    };
    void judge_empty(const Subject& s);
    bool is_explained(const Subject& s, const policies::Report& report, Sites dead, Sites healthy);

    Stage& stage_;
    std::map<std::string, Outage> outages_; ///< by server and title
};

/// Answers obey overrides, groups and the primary, and change only for a cause (G4, G8).
class AnswerJudge {
  public:
    explicit AnswerJudge(Stage& stage) : stage_(stage) {}
    void starts(Server& server);
    void published(const Subject& s, const Served* before, std::uint64_t generation);
    void happened(const Server& server, const policies::Transition& t);
    void promoted(const Promotion& p);
    void look(const Subject& s);
    void audit(Server& server, const policies::Report& report);
    void before_stop(Server& server); ///< remembers what a short restart has to keep

    std::map<std::string, Served> baseline; ///< by title, before the first event

  private:
    struct Memory {
        std::uint64_t generation = 0;
        std::map<std::string, Moment> explained;   ///< by title: its latest transition
        std::map<std::string, Moment> unexplained; ///< by title: a change that awaits its transition
        std::map<std::string, Sites> before_stop;
        Moment stopped = long_ago;
        std::map<std::string, std::string> places; ///< the stored active datacenters
        std::map<std::string, std::uint64_t> epochs;
    };
    void judge_overrides(const Subject& s);
    void judge_kept(const Subject& s);
    void judge_group(const Subject& s);
    void judge_move(const Subject& s, std::size_t from, std::size_t to);
    void judge_replaced(const Subject& s, bool fresh);
    void judge_overload(const Subject& s, const policies::Report& report);
    void judge_places(Server& server, const policies::Report& report);
    /// True once this has been found at every look for so long.
    bool lasts(const std::string& finding, Duration d);

    Stage& stage_;
    std::map<std::string, Memory> memories_;                      ///< by server
    std::map<const Database*, Moment> replaced_;                  ///< primaries that a hook has replaced
    std::map<std::string, std::pair<Moment, Moment>> findings_;   ///< first and last seen
    std::map<std::string, std::pair<std::string, Sites>> frozen_; ///< by server and title: instance, answer
};

/// No needless move, and G1 to G3, G5, G6 and G8 for each hook.
class HookJudge {
  public:
    explicit HookJudge(Stage& stage) : stage_(stage) {}
    void happened(Server& server, const policies::Transition& t);
    void begun(const Run& run);
    void ended(const Run& run);
    void promoted(const Promotion& p);
    void site_dies(std::size_t site); ///< just before it does
    void look();
    void audit(Server& server, const policies::Report& report);

  private:
    struct Promise {
        const DrawnService* service;
        std::size_t site;
        Moment loss, deadline;
    };
    void judge_move(const std::string& title, std::size_t from, Server& server, const std::string& what);
    void judge_approval(const Subject& s, const std::string& what);
    bool probes_pass(const std::string& title, std::size_t site);
    void judge_overlap(const Run& run, const DrawnService& s, const std::string& what);
    void judge_step(const Run& run, const DrawnService& s, const std::string& what);
    void judge_fence(const Run& run, const DrawnService& s, const std::string& what);
    void judge_rejoin(const Run& run, const DrawnService& s, const std::string& what);
    Duration unobserved_at_most(const Promotion& p, Duration silence);

    Stage& stage_;
    std::vector<Promise> promises_;
    std::map<const Cluster*, Run> promotions_; ///< the latest one whose result its node could tell
    std::map<std::pair<const Cluster*, std::string>, Moment> rejoined_; ///< by site, since its last promotion
};

/// Preview: announced shares are those of the answers.
class PreviewJudge {
  public:
    explicit PreviewJudge(Stage& stage) : stage_(stage) {}
    void audit(const Subject& s, const policies::ServiceReport& report);
    /// Before a command is given, with the result of its dry run if it has one.
    void before(Server& server);
    void commanded(Server& server, const Order& order, const policies::CommandResult& result);
    /// The command that lowers only the weight of this site. Unset: the service has no weight to lower.
    std::optional<policies::SetOverride> less_weight(Server& server, policies::SetOverride set,
                                                     std::size_t site);
    /// Asks `what-if`. If nothing else happens for so long, its prediction has to come true.
    void site_dies(std::size_t site, Duration quiet);

    /// The tests of this judge falsify what Fairway announces.
    std::function<void(Shares&, const std::string& by)> falsify;

  private:
    void expect(const std::string& server, Duration later, std::function<void(const Subject&)> judge);
    void judge_weights(const Subject& s, const std::string& message);
    void judge_partial_drain(const Subject& s, const policies::SetOverride& drain, const Served& before);
    void judge_less(Server& server, const policies::SetOverride& set);
    void compare(const Subject& s, Shares announced, const std::string& by, double tolerance);
    bool is_adjusted(const Subject& s);

    Stage& stage_;
    std::map<std::string, Served> before_;
    std::pair<policies::Override::Weights, std::size_t> less_; ///< of less_weight(), and its site
    unsigned commands_ = 0;                                    ///< so far; several may have the same time
    /// The load limits below 1 at the latest command, by server and service.
    std::map<std::string, std::map<std::string, double>> limits_;
};

} // namespace fairway::sim::swarm
