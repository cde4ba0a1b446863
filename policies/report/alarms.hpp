// The table of alarms: every alarm that Fairway can raise. docs/alarms.md is generated from it.
#pragma once

#include "policies/transition.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace fairway::policies {

// clang-format off
/// In the order of the table.
enum class AlarmId : std::uint8_t {
    // Services
    all_down, all_excluded, strict_branch_down, checks_never_passed, endpoint_unfit, braked, suppressed, catching_up, lost_ipv6, dead_address, flaky_target,
    high_error_rate, target_certificate, alias, cname, kubernetes,
    redundancy_lost, objectives, group_held, awaiting_failback, overloaded, shedding, load_unknown, internal_fault,
    // Databases and failover
    no_primary, two_primaries, stale_claim, another_history, database_unreadable, unreadable, incomplete_check, partial_failure,
    cannot_commit, read_only_member, missing_primary, only_standbys, not_promotable, diverging, approval, preflight, rejoin, unfenced, lost_writes, not_ready,
    replication_relaxed, not_started, lag_exceeded, abstains, abandoned, cannot_fence, fence_overdue, promote_failed, dead_member, unknown_datacenter,
    // Planned work
    frozen, hold_window, drill, weights_overdue, weights_conflict,
    // This name server
    self_doubt, references_silent, own_fault, probes_delayed, configuration, configuration_copy, data_file, listen_address,
    kubernetes_joins, team_names, team_copy, store, state_gone, state_set_aside, descriptors, hook_helper, http_host, remote_control, remote_certificate,
    notifications, clock_wrong, clock_set, clock_doubt, signatures, zone_key,
    // Secondary name servers
    secondary_behind, secondary_unreachable, secondary_refuses, transfer_withheld,
    // The cluster
    node_lost, cut_off, old_state, site_offline, seen_differently, answers_differ, checks_differ, zones_differ, keys_differ,
    duplicate_name, clock, cluster_certificate, cluster_link, cluster, runbook, shared_records, etcd_member,
};
// clang-format on

/// What the grouping into incidents and the text of a page have to know of an alarm.
namespace alarm_class {
enum : unsigned {
    outage = 1U << 0,   ///< the clients of the service are failing
    database = 1U << 1, ///< a fault of a database itself, even if its datacenter were healthy
    unconfirmed =
        1U << 2,          ///< an operator has to confirm the primary, so the incident has the alarm's command
    switchover = 1U << 3, ///< every switchover raises it until the old primary has rejoined
    standalone = 1U << 4, ///< it has its own incident, whatever else is wrong with the service
    isolation = 1U << 5,  ///< a name server raises it when it loses its network
    clusterwide = 1U << 6,  ///< it names no service, and all nodes raise it for one cause
    after_loss = 1U << 7,   ///< it follows from the loss or the return of a name server's machine
    secondary = 1U << 8,    ///< it follows from most other faults of a service
    blocking = 1U << 9,     ///< it names no service, and may keep all from failing over automatically
    figures = 1U << 10,     ///< its text has measurements that change
    own_site = 1U << 11,    ///< only a fault of its own datacenter can be its cause
    never_muted = 1U << 12, ///< It needs an operator, even during a maintenance.
};
} // namespace alarm_class

struct AlarmKind {
    /// How the beginning or the end of an alarm is reported.
    struct Edge {
        /// Transitions that report it in place of `alarm-raised` or `alarm-cleared`.
        std::vector<Change> changes{};
        /// The log message that OwnAlarms writes in place of the transition's line.
        std::string_view message{};
    };

    AlarmId id;
    std::string_view name; ///< the released id; one that ends with `_` is followed by the name of a node
    Severity severity;     ///< unless `meaning` names a condition for another one
    unsigned classes;      ///< of alarm_class
    std::string_view meaning, remedy;
    Edge raised{}, cleared{};
};

std::span<const AlarmKind> alarm_kinds();
const AlarmKind& alarm_kind(AlarmId id);
/// Returns the row for the value of Alarm::id, or null.
const AlarmKind* find_alarm_kind(std::string_view name);

bool is_of_class(const Alarm& alarm, unsigned classes);
/// Also for the alarms whose id ends with the name of a node.
bool is_of_kind(const Alarm& alarm, AlarmId id);

/// The value of Alarm::id. Only the alarms that exist once for each node take `node`.
std::string alarm_name(AlarmId id, std::string_view node = {});
inline bool operator==(std::string_view name, AlarmId id) { return name == alarm_kind(id).name; }

inline Offer reload_offer(std::string condition = "correct it and reload") {
    return {std::move(condition), "fairwayctl reload"};
}

/// An alarm with the table's severity.
Alarm make_alarm(AlarmId id, const OperatorMessage& message, Instant since = {}, std::string service = {},
                 std::string datacenter = {});

} // namespace fairway::policies
