// The classes of alarms that their grouping into incidents distinguishes.
#pragma once

#include "policies/incidents/alarms.hpp"
#include "policies/incidents/report.hpp"

#include <algorithm>
#include <array>
#include <span>

namespace fairway::policies {

/// While one of these is critical, the clients of the service are failing.
inline constexpr std::array of_outage{
    AlarmId::all_down,        AlarmId::all_excluded,  AlarmId::strict_branch_down, AlarmId::no_primary,
    AlarmId::partial_failure, AlarmId::cannot_commit, AlarmId::missing_primary,    AlarmId::not_started};
/// What is wrong with a database itself, and would still be wrong if its datacenter were well.
inline constexpr std::array of_database{
    AlarmId::two_primaries, AlarmId::stale_claim, AlarmId::another_history, AlarmId::database_unreadable,
    AlarmId::diverging,     AlarmId::rejoin,      AlarmId::cannot_commit,   AlarmId::missing_primary};
/// An operator has to confirm the primary, so the incident has the alarm's command.
inline constexpr std::array of_unconfirmed_primary{AlarmId::abstains, AlarmId::database_unreadable};
/// What every switchover raises until the old primary has rejoined.
inline constexpr std::array of_switchover{AlarmId::no_primary, AlarmId::redundancy_lost, AlarmId::objectives,
                                          AlarmId::replication_relaxed, AlarmId::not_started};
/// Warnings that stand by themselves, whatever else is wrong with the service.
inline constexpr std::array of_runbook{AlarmId::preflight, AlarmId::replication_relaxed, AlarmId::unfenced,
                                       AlarmId::not_promotable};
/// What a name server raises when it loses its network.
inline constexpr std::array of_isolation{
    AlarmId::node_lost,  AlarmId::cut_off,           AlarmId::old_state,
    AlarmId::self_doubt, AlarmId::shared_records,    AlarmId::notifications,
    AlarmId::own_fault,  AlarmId::references_silent, AlarmId::transfer_withheld};
/// Alarms without a service that all nodes of a cluster raise for one cause.
inline constexpr std::array of_cluster{AlarmId::node_lost,
                                       AlarmId::etcd_member,
                                       AlarmId::shared_records,
                                       AlarmId::notifications,
                                       AlarmId::old_state,
                                       AlarmId::answers_differ,
                                       AlarmId::checks_differ,
                                       AlarmId::runbook,
                                       AlarmId::hold_window,
                                       AlarmId::secondary_behind,
                                       AlarmId::secondary_unreachable,
                                       AlarmId::secondary_refuses,
                                       AlarmId::zones_differ,
                                       AlarmId::keys_differ};
/// What the loss or the return of a name server's machine brings about on the other nodes and on itself.
inline constexpr std::array of_lost_node{AlarmId::etcd_member,      AlarmId::shared_records,
                                         AlarmId::notifications,    AlarmId::old_state,
                                         AlarmId::seen_differently, AlarmId::answers_differ};
/// What follows from most other faults of a service.
inline constexpr std::array of_any_fault{AlarmId::replication_relaxed, AlarmId::redundancy_lost,
                                         AlarmId::objectives, AlarmId::endpoint_unfit};

/// The row of the table, also for the alarms whose id ends with the name of a node.
inline bool is_one_of(const Alarm& a, std::span<const AlarmId> ids) {
    return std::ranges::any_of(ids, [&](AlarmId id) {
        const std::string_view name = alarm_kind(id).name;
        return name.ends_with('_') ? a.id.starts_with(name) : a.id == name;
    });
}

} // namespace fairway::policies
