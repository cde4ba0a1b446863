// A schedule: a cluster, and a few overlapping events of its maintenance and of the world. A seed draws both.
#pragma once

#include "tests/sim/cluster.hpp"

namespace fairway::sim::schedules {

struct Setup {
    int sites = 3; ///< with a database: east, which has the primary, west, and eu
    std::vector<Stands> nodes{{"ns1", "east"}, {"ns2", "west"}, {"ns3", "eu"}};
    bool etcd = true, automatic = true;
    bool prepares = true;          ///< it has a prepare hook
    Duration lag = 2ms;            ///< of the standbys
    Duration hooks_take = 1s;      ///< each of them
    Duration operator_visits = 8s; ///< so often an operator approves what waits
};

enum class Kind {
    // ---- one node
    power_loss,
    disk_loss, ///< a power loss, after which the node has an empty disk
    stop,
    etcd_cut,
    cut_off,  ///< from everything outside of its site
    minority, ///< from the other nodes and from the primary's site
    blind,    ///< from the primary's site only
    // ---- routine work
    change_check,
    add_service,
    rename,
    add_node,
    remove_node,
    etcd_restore,
    // ---- commands
    planned_switch,
    abort,
    drain,
    freeze,
    // ---- the world
    site_loss,
    site_shutdown, ///< the site's nodes stop in order, and then it loses power
    site_isolation,
    database_crash,
    application_failure,
    mail_failure,
    standby_stall, ///< the standbys miss the primary's last writes
};

struct Event {
    Kind kind{};
    Duration at{}, lasts{}; ///< a rollout lasts so long for each node
    std::string node;       ///< empty: the one that runs the hook, or any
    /// `at` counts from the first begin of this hook. If none begins, the event does not happen.
    std::optional<Hook::Step> during;
    bool at_primary = true;  ///< otherwise at a standby's site
    bool by_restart = false; ///< of a rollout; otherwise by reload
    unsigned variant = 0;    ///< chooses among the forms of the kind
};

struct Schedule {
    Setup setup;
    std::vector<Event> events;
    std::uint64_t seed = 1;
};

Schedule draw(std::uint64_t seed);

using sim::to_string;
std::string to_string(const Setup& setup);
std::string_view to_string(Kind kind);

} // namespace fairway::sim::schedules
