// A random world: an installation, and the events that happen to it. A seed draws both.
//
// Each event has its own time and its own random numbers, so leaving one out changes none of the others.
#pragma once

#include "tests/sim/swarm/setup.hpp"

namespace fairway::sim::swarm {

// clang-format off
enum class Kind {
    // Sites, applications and databases (world_faults.cpp)
    site_loss, site_isolation, application, application_everywhere, address, flapping, degraded, agent, load,
    database, replication, probe_error, role_change, standby_stall, hook_fault, name_change, late_address, join,
    latency_sample, standby_isolation, rolling_restart, interruption, site_links,
    // Name servers and their network (node_faults.cpp)
    node_loss, disk_loss, disk_fault, stall, clock_step, uplink, references, blind, link_cut, stream_fault,
    etcd_fault,
    // The links and the power switch of a pair (pair_faults.cpp)
    public_link, private_link, public_uplink, power_switch, long_site_loss, promotion_by_hand,
    // Nodes that see differently for a long time (different_views.cpp)
    blocked_path, broken_check, packet_loss, sole_broken_check, sole_partition,
    // Faults that have a judge of their own (partial_faults.cpp)
    faulty_node, struggling_survivors, random_errors,
    // Routine work (routine.cpp)
    restart, upgrade, reload, change_check, add_service, rename, add_node, remove_node, remove_service,
    // Commands (commands.cpp)
    exclude, force_up, freeze, drill, weight, partial_drain, address_drain, move, approve, abort, hook_command,
    // Overrides that outlast a fault, and the operator who reads the status (operator.cpp)
    lasting_override, planned_work, status_reading, on_call,
};
// clang-format on

struct Event {
    Kind kind{};
    Duration at{}, lasts{};
    std::uint64_t seed = 1; ///< of its details
    /// `at` counts from the start of this hook, and the event concerns its node. Without the hook it does not
    /// happen.
    std::optional<Hook::Step> during{};
    bool at_primary = false;  ///< it concerns the first service, in the site from which that is served
    bool at_follower = false; ///< it concerns the second service, in west
};

/// Names a world, and the parts of it that a shrunk failure does without.
struct Script {
    std::uint64_t seed = 1;
    bool cluster = false;
    std::optional<std::vector<unsigned>> events{}; ///< the numbers of those that happen; unset: all
    std::set<std::string> without{};               ///< as in SetupWishes
    bool pair = false;                             ///< the cluster is one
    bool operator==(const Script&) const = default;
};

struct Schedule {
    /// The first event of a steady world, and the time between two. Damping (10 and 30 minutes) and the drawn
    /// delays expire well between two events.
    static constexpr Duration begins = 45s, step = 135s;

    Setup setup;
    std::vector<Event> events;
    std::uint64_t seed = 1;
    /// In a steady world the effects of each event settle before the next one, and no name server has a
    /// fault. It has so many steps, and is compared with its twins at the end of each. 0: events overlap.
    unsigned steps = 0;
};

Schedule draw(const Script& script);

} // namespace fairway::sim::swarm
