// Random worlds with 30 databases, of which some are clones, and 60 ms between the sites. They lose the site
// of the primaries, while name servers restart and etcd elects a leader.
#pragma once

#include "tests/sim/swarm/store_worlds.hpp"

namespace fairway::sim::swarm {

StoreVerdict judge_fleet_world(std::uint64_t seed, Counts& counts);

} // namespace fairway::sim::swarm
