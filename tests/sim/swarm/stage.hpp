// A random world while it runs: the simulation, what is true in it, and what has been done to it.
//
// The events change it, and the judges read it. Nothing here depends on what Fairway believes.
#pragma once

#include "tests/sim/swarm/exceptions.hpp"
#include "tests/sim/swarm/schedule.hpp"
#include "tests/sim/swarm/served.hpp"
#include "tests/sim/teams.hpp"

namespace fairway::sim::swarm {

inline constexpr Moment long_ago = -24h;
/// From the promotion of a cold standby until its application passes.
inline constexpr Duration cold_start = 6s;

/// A condition that several overlapping events may cause.
struct Period {
    int open = 0;
    Moment ended = long_ago;
    bool within(Moment now, Duration margin = {}) const { return open > 0 || now - ended <= margin; }
    bool ever() const { return open > 0 || ended > long_ago; }
};

/// A fact about the world, and when it last changed.
struct Fact {
    bool holds = false;
    Moment changed = long_ago;
    void set(bool is, Moment now) {
        if (std::exchange(holds, is) != is) changed = now;
    }
    bool held_for(Moment now, Duration d) const { return holds && now - changed > d; }
    bool within(Moment now, Duration d) const { return holds || now - changed <= d; }
};

/// What is true of a service in one site. An endpoint with a partial fault is neither healthy nor dead.
struct Truth {
    Fact healthy;           ///< everything passes
    Fact dead;              ///< no client can be served
    Fact application;       ///< all targets of the application pass
    Fact application_fails; ///< all of them fail
    Fact responds;          ///< some target passes
    Fact primary;           ///< a database there accepts writes
    Fact witnessed;         ///< a standby that can be probed receives from that primary
    Fact promoted;          ///< a database there has the primary role, whether or not it runs
    bool ever_unhealthy = false;
    Moment first_fault = long_ago; ///< since it was last healthy for long enough to be marked up
};

/// What has been done to one database.
struct DatabaseHistory {
    Moment by_hand = long_ago;      ///< a role was changed outside Fairway
    Moment ordered = long_ago;      ///< an operator requested or approved a switch that is still wanted
    bool commanded = false;         ///< likewise, at any time
    bool risked = false;            ///< an operator waived a guarantee, as with --accept-two-primaries
    bool accepts_unhealthy = false; ///< an operator has given --accept-unhealthy
    Moment abandoned = long_ago;    ///< an operator has ended a switch with `--abort --force`
};

struct Server {
    std::string name;
    Edition edition;
    int held_down = 0; ///< so many events keep it from running
    bool retired = false;
    Period impaired; ///< it is down, stalled or cut off, or its disk fails
    Period blind;    ///< it sees the world differently from the others
    Moment started{}, reloaded = long_ago, stalled_until = long_ago;
    Moment said_goodbye = long_ago;
    bool has_objects = false;               ///< this process knows the Kubernetes objects
    std::map<std::string, Served> served{}; ///< by this process, by title
    std::optional<Teams> teams{};
};

struct Violation {
    std::string judge, text;
};

/// How often each judge had something to judge, and each exception applied.
using Counts = std::map<std::string, std::size_t>;

class Stage {
  public:
    Stage(const Setup& drawn, std::uint64_t seed);

    const Setup& setup;
    Edition wanted; ///< with every rollout that has begun
    ClusterStory story;
    std::map<std::string, Server> servers;

    // ---- time
    Moment now() const { return story.now(); }
    void after(Duration d, std::function<void()> act) { agenda.emplace(now() + d, std::move(act)); }
    /// Opens the period until so much later.
    void hold(Period& period, Duration lasts);
    std::multimap<Moment, std::function<void()>> agenda;

    // ---- the name servers
    std::vector<Server*> running(); ///< and neither stalled nor retired
    Server& add_server(const std::string& name, const Edition& edition);
    const policies::Engine& engine(const Server& s) const { return story.controller(s.name)->engine(); }
    policies::Report report(const Server& s) const { return story.controller(s.name)->report(); }
    void impair(Server& s, Duration lasts, bool blinds = false);
    void take_down(Server& s, bool orderly, bool power = false);
    void bring_up(Server& s);
    /// For so long it has had no fault, no network fault has affected it, and most nodes could vote.
    bool sees_clearly(const Server& s, Duration d) const;
    void report_objects(Server& s);
    void report_loads();
    std::size_t site_of(const std::string& datacenter); ///< by any of its names

    // ---- the world
    Target& target(const std::string& name) { return story.world().target(name); }
    Cluster* database_of(const DrawnService& s); ///< null: it has none, or not yet
    void refresh();                              ///< after each change of the world
    const Truth& truth(const DrawnService& s, std::size_t site) const { return truths_.at(s.label)[site]; }
    DatabaseHistory& history(const DrawnService& s) {
        return histories_[s.database.value_or(100U + s.label[1])];
    }
    std::map<std::string, std::vector<IpAddress>> objects; ///< of the endpoints with `kubernetes`
    std::array<double, site_names.size()> loads{};
    policies::Learned learned;
    SimEtcd::Past etcd_backup;

    Period network;      ///< a fault between sites or nodes
    Period rollout;      ///< the nodes have different checks or lists of nodes
    Period probe_errors; ///< a database tells Fairway less than the truth
    Period views_differ; ///< a path or a check of one node is broken
    Fact pair_linked;
    bool has_stepped_clock = false; ///< The judge of downtime compares times of the wall clock.
    Period site_link_faults;        ///< both links between two sites
    Period public_link_faults, public_uplink_faults, private_link_faults, power_switch_faults;
    Period hook_faults, etcd_faults, isolations, drills, freezes, doubts, name_changes;
    Moment disturbed = long_ago;           ///< the latest start or end of what G6 counts as a second fault
    Moment changed = long_ago;             ///< the latest event, or end of one
    Moment thawed = long_ago;              ///< the latest command with --while-frozen
    Moment waited_for_operator = long_ago; ///< the latest request for an approval
    bool votes_failed = false;     ///< faults of name servers have overlapped, so a wrong vote may have won
    bool state_lost = false;       ///< a disk or a node is gone for good
    std::set<std::string> steered; ///< the labels of services whose answers a command has changed

    // ---- findings
    void note(const std::string& what);
    void violated(const std::string& judge, const std::string& text); ///< only the first one is kept
    bool excused(Excuse excuse);                                      ///< counts it, and returns true
    void count_skipped_judges();                                      ///< at the end of the events
    std::string timeline;
    std::optional<Violation> violation;
    Counts counts;

  private:
    void refresh(const DrawnService& s, std::size_t site);
    void run_cold_application(const DrawnService& s, std::size_t site);

    std::map<std::string, std::array<Truth, site_names.size()>> truths_;
    std::map<unsigned, DatabaseHistory> histories_;
};

std::vector<IpAddress> parsed(const std::vector<std::string>& addresses);

} // namespace fairway::sim::swarm
