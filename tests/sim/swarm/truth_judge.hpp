// An override changes decisions, and never facts. After each quiet minute, these judges compare what the
// operator is told with what is true: Calm, Same facts, Quiet work and Downtime.
#pragma once

#include "policies/incidents/outages.hpp"
#include "tests/sim/swarm/judges.hpp"

namespace fairway::sim::swarm {

/// Some clients get SERVFAIL, or a checked site that serves nobody.
bool clients_truly_fail(const Subject& s);
/// For a minute nothing has happened to the service, and its checks have shown its true state.
bool is_settled(const Subject& s);

class TruthJudge {
  public:
    explicit TruthJudge(Stage& stage) : stage_(stage) {}

    void starts(const Server& server) { trackers_.erase(server.name); }
    void published(const Subject& s);
    void look(const Subject& s);
    void audit(const Subject& s, const policies::Report& report);

    /// While this holds, the only faults are in a site that was drained or put under maintenance before.
    Period planned_work;

  private:
    struct Tracker {
        policies::OutageTracker outages;
        std::map<std::string, WallTime> open; ///< The start of each service's open outage.
    };
    void note(Tracker& tracker, const policies::OutageTracker::Changes& changes);
    void judge_calm(const Subject& s, const policies::ServiceReport& r);
    void judge_facts(const Subject& s, const policies::Report& report);
    void judge_quiet_work(const Subject& s, const policies::Report& report);
    void judge_downtime(const Subject& s, bool served);

    Stage& stage_;
    std::map<std::string, Tracker> trackers_; ///< The key is the server.
    std::map<std::string, Fact> failing_;     ///< The key is the server and the title.
};

} // namespace fairway::sim::swarm
