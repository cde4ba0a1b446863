// Three name servers with etcd and many databases, each with a service and servers of its own. The primaries
// are in east, and the standbys in west.
#pragma once

#include "tests/sim/cluster.hpp"

namespace fairway::sim {

struct FleetSetup {
    unsigned databases = 15;
    unsigned clones = 0;        ///< So many of them have one system identifier.
    bool automatic = true;      ///< Otherwise each failover needs approval.
    Duration round_trip = 60ms; ///< between the sites
    std::uint64_t seed = 1;
};

class Fleet : public ClusterStory {
  public:
    /// G6 with the default probes and `failover.after`, without the TTL and the run time of the hooks.
    static constexpr Duration resumes_within = 2s + 30s + 2 * 2s;
    /// G6 allows for this, but the simulated hooks need less.
    static constexpr Duration hooks_within = 20s;

    explicit Fleet(const FleetSetup& setup);

    /// The number of services for which a running node reports that automatic failover is not ready.
    std::size_t not_ready() const;
    /// The number of databases with a primary in the site, and whose service every running node answers
    /// there.
    std::size_t served_from(const std::string& site);
    /// Runs until that is true of all, and returns whether it was by the deadline.
    bool all_move_to(const std::string& site, Moment deadline);
    /// The IDs of the switches that need approval, on any running node.
    std::set<std::string> requests() const;
    void restart(const std::string& node);

  private:
    const unsigned databases_;
};

} // namespace fairway::sim
