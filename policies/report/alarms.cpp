#include "policies/report/alarms.hpp"

#include "config/sentence.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace fairway::policies {

std::span<const AlarmKind> alarm_kinds() {
    using enum Severity;
    using namespace alarm_class;
    using A = AlarmId;
    using C = Change;
    // clang-format off
    static const std::vector<AlarmKind> table{
    {A::all_down, "all_down", critical, outage,
     "No datacenter in rotation is healthy. DNS answers as `on_all_down` specifies.",
     "`fairwayctl status SERVICE` shows which checks fail, and any healthy site with weight 0.", {{C::all_down}}, {{C::all_down_over}}},
    {A::all_excluded, "all_excluded", critical, outage,
     "Overrides exclude every datacenter of the service. DNS answers SERVFAIL.",
     "End one of the overrides that `fairwayctl status` lists. If one excludes the primary's datacenter, you can also fail over.", {{C::all_down}}, {{C::all_down_over}}},
    {A::strict_branch_down, "strict_branch_down", critical, outage,
     "No datacenter of a strict `geo` branch is healthy. Its clients are not sent elsewhere.",
     "`fairwayctl status SERVICE` shows which checks fail."},
    {A::checks_never_passed, "checks_never_passed", critical, standalone,
     "A reload changed the checks, and no datacenter has passed them. DNS answers as before, unless a site becomes"
     " unreachable while another responds, or another node fails over.",
     "Correct the checks, then `fairwayctl reload`.", {{C::checks_never_passed}}},
    {A::endpoint_unfit, "endpoint_unfit", warning, secondary,
     "The service is unhealthy in one datacenter. With weight 0 there, it pages after 10 minutes. If an override has taken"
     " the datacenter out of rotation, it is `info`, and only the status lists it.",
     "Fix the target that the alarm names.", {{C::endpoint_unfit}}, {{C::endpoint_fit}}},
    {A::braked, "braked", warning, {},
     "An unhealthy datacenter stays in rotation, because too many others are out.",
     "Find out whether the service fails or its check is wrong.",
     {{C::endpoint_braked}}, {{C::endpoint_fit}}},
    {A::suppressed, "suppressed", warning, {},
     "A datacenter is flapping, and stays out of rotation until it has passed for 10 minutes, or for 2 after outages under 10 s.",
     "Find the cause of the repeated failures. `fairwayctl failback` or `force up` ends the wait.", {{C::endpoint_suppressed}}, {{C::endpoint_fit}}},
    {A::catching_up, "catching_up", warning, own_site | secondary,
     "A datacenter works again, and stays out of rotation until Cassandra has delivered its hints, for at most an hour.",
     "Wait, or raise the rate with `nodetool sethintedhandoffthrottlekb`. `fairwayctl force up` ends the wait."},
    {A::lost_ipv6, "lost_ipv6", warning, {},
     "Too few IPv6 addresses of a datacenter are healthy, so DNS answers none of them.",
     "Check the IPv6 routes and listeners there."},
    {A::dead_address, "dead_address", warning, {},
     "An address fails its checks, and the other addresses of its datacenter get its clients. It pages after 10 minutes, or"
     " when more than half of them are unhealthy, but not during a drain or maintenance."
     " It is critical if a freeze keeps the address in the answers.",
     "Fix the server that the alarm names, or drain its address."},
    {A::flaky_target, "flaky_target", warning, {},
     "A target has been at its `max_failure_rate` for 30 s, and stays in rotation. The alarm ends after 5 minutes below it."
     " Or it fails now and then for all nodes, and only some find it unhealthy. It pages"
     " after 10 minutes, but not during a drain or maintenance.",
     "Fix the target that the alarm names, or the network to it."},
    {A::high_error_rate, "high_error_rate", critical, outage | standalone | figures,
     "All targets in rotation have been at their `max_failure_rate` for 30 s, for all connected name servers. No move would"
     " help. The alarm ends after 5 minutes below it.",
     "Find what the datacenters have in common, such as a release, a dependency or the load."},
    {A::target_certificate, "target_certificate", warning, {},
     "The certificate of an application's target expires within `tls.expiry_warning`. It pages in the last 7 days.",
     "Renew the certificate. Once it has expired, the check fails."},
    {A::alias, "alias", warning, {},
     "The `alias` of an endpoint cannot be resolved. Its last addresses stay.",
     "Check the name and the resolvers of this machine.", {{C::alias_failing}}, {{C::alias_resolves}}},
    {A::cname, "cname", warning, {},
     "The `cname` of an endpoint cannot be resolved, or the resolver denies those of all endpoints. Checks probe"
     " the last addresses.",
     "Check the name and the resolvers of this machine."},
    {A::kubernetes, "kubernetes", warning, {},
     "A Kubernetes cluster cannot be watched, it or its ExternalDNS has sent no data yet, or an object has lost"
     " its addresses or has a pending drain. Critical if DNS still answers the addresses of a deleted object.",
     "Check the API server, the token, and the object that the alarm names.",
     {{C::alias_failing}, "kubernetes-trouble"}, {{C::alias_resolves}, "kubernetes-watched"}},
    {A::redundancy_lost, "redundancy_lost", warning, switchover | secondary,
     "The service survives the loss of fewer failure domains than configured.",
     "Restore the datacenter or the standby that is missing.",
     {{C::redundancy_lost}}, {{C::redundancy_back}}},
    {A::objectives, "objectives", warning, switchover | secondary | figures,
     "The loss of a datacenter would exceed the service's `rto` or `rpo`.",
     "Restore the standby, or reduce its replication lag.", {{C::objectives_missed}}, {{C::objectives_met}}},
    {A::group_held, "group_held", critical, {},
     "No datacenter is healthy for all services of a group, so none of them fails over.",
     "Fix the services that the alarm names.", {{C::group_held}}, {{C::group_free}}},
    {A::awaiting_failback, "awaiting_failback", info, {},
     "The preferred datacenter is healthy again, and the service has not failed back.",
     "With `failback: manual`, run `fairwayctl failback SERVICE`.",
     {{C::awaiting_failback}}, {{C::failback, C::failover}}},
    {A::overloaded, "overloaded", critical, figures,
     "A datacenter is above its load threshold, and so is every other that may take over its traffic.",
     "Add capacity, reduce the load, or change the weights or drains that keep traffic from a datacenter with room."},
    {A::shedding, "shedding", warning, figures,
     "A datacenter is above its load threshold, and gets a smaller share of the answers.",
     "If this persists, add capacity there.", {{C::load_shed}}, {{C::load_shed}}},
    {A::load_unknown, "load_unknown", warning, {},
     "A datacenter reports no load, so traffic is not rebalanced.",
     "Fix the check that reports the load."},
    {A::internal_fault, "internal_fault", critical, {},
     "A bug in Fairway prevents decisions about the service. DNS keeps the last answer.",
     "Restart `fairwayd`, and report the alarm's text.", {{C::internal_fault}}},
    {A::no_primary, "no_primary", warning, outage | switchover,
     "No database of the service accepts writes. Critical after `no_primary_hold`.",
     "Promote a standby, or repair the old primary.",
     {{C::no_primary, C::no_primary_critical}}, {{C::no_primary_over}}},
    {A::two_primaries, "two_primaries", critical, database,
     "Split brain: two databases accept writes. Traffic stays where it is.",
     "Stop the wrong database.", {{C::two_primaries}}, {{C::two_primaries_over}}},
    {A::stale_claim, "stale_claim", critical, database | never_muted,
     "A database accepts writes in a datacenter that does not get the traffic. In a pair it is a warning for 2 minutes while"
     " the `rejoin` hook is at work.",
     "Stop it. If it is the intended primary, run `fairwayctl failover` with `--accept-claim`.", {{C::stale_claim}}},
    {A::another_history, "another_history", critical, database | never_muted,
     "The primary has a different history, as after a restore, a major upgrade or the loss of its "
     "volume.",
     "If its data is correct, run `fairwayctl failover` with `--accept-claim`.",
     {{C::another_history}}, {{C::another_history_over}}},
    {A::database_unreadable, "database_unreadable", critical, database | unconfirmed,
     "The primary responds, but Fairway cannot read its role, or it cannot be probed while another database claims the role. Automatic failover is off.",
     "Fix the cause that the alarm names, such as the login.",
     {{C::database_unreadable}}, {{C::database_readable}}},
    {A::unreadable, "unreadable", warning, {},
     "A database responds, but rejects the probe. Its last known state stays.",
     "Fix the cause that the alarm names, such as the login.",
     {{C::database_unreadable}}, {{C::database_readable}}},
    {A::incomplete_check, "incomplete_check", warning, {},
     "A stateful check works, but cannot test all that it should: a listed topic is missing, no topic is visible, or the write test"
     " keeps failing with an error that other sessions may not get. Or a `mysql` check logs in only while the server caches its account.",
     "Correct the check, or the privileges of its user."},
    {A::partial_failure, "partial_failure", critical, outage | never_muted,
     "The application is unhealthy in the datacenter of the primary. Traffic stays there.",
     "Repair the application, or move the primary with `fairwayctl failover`.", {{C::partial_failure}}},
    {A::cannot_commit, "cannot_commit", critical, outage | database | never_muted,
     "The primary, or a whole Galera cluster, responds but completes no write. No failover starts automatically.",
     "Check its disk, its read-only setting and its synchronous standbys. With Galera, end the dump or the lock.",
     {{C::cannot_commit}}, {{C::cannot_commit_over}}},
    {A::read_only_member, "read_only_member", warning, own_site,
     "A member of a Galera cluster was seen writable, and is read-only now.",
     "Set `read_only` to OFF, or drain its datacenter. With `role: primary` in the check, it leaves the rotation."},
    {A::missing_primary, "missing_primary", critical, outage | database | never_muted,
     "The followed datacenter has the primary of some of its databases, but not that of another. Traffic stays there.",
     "Promote or repair the servers that the alarm names. If the service works beside them, set `role: any` in their check."},
    {A::only_standbys, "only_standbys", warning, {},
     "A service without `follow` is served beside a read-only standby, or waits for an address beside its primary. Critical if "
     "it is served while the primary is in another datacenter, unless `order` prefers this one and it has never been the primary.",
     "Add `follow: primary`, or promote the standby. If the service works beside a standby, set `role: any` in the check."},
    {A::not_promotable, "not_promotable", warning, standalone,
     "A standby could not become the primary: its applier has failed, a setting is lower than on the primary, or"
     " it is ahead of a restored primary. Or its datacenter lacks a copy of one of several databases.",
     "Fix what the alarm quotes. Until then, a failover there needs approval."},
    {A::diverging, "diverging", critical, database,
     "Two datacenters accept writes while replication between them is down.",
     "Restore replication, or drain one of them.", {{C::diverging}}, {{C::diverging_over}}},
    {A::approval, "approval", critical, never_muted,
     "A failover or switchover needs approval.",
     "Read what is at risk in `fairwayctl status`, then run `fairwayctl approve` or `fairwayctl switch SERVICE --abort`.",
     {{C::switch_waiting}}, {{C::switch_step, C::switch_done, C::switch_obsolete, C::switch_recorded}}},
    {A::preflight, "preflight", warning, standalone,
     "The preflight hook failed, so a failover to that datacenter may fail.",
     "Fix the cause, then `fairwayctl preflight SERVICE`.", {{C::preflight_failed}}, {{C::preflight_passed}}},
    {A::rejoin, "rejoin", critical, database,
     "The rejoin hook failed, was lost with its name server, or is held by a freeze, so the old primary is not a standby.",
     "Fix the cause, then run `fairwayctl rejoin SERVICE` on any name server of the cluster.", {{C::rejoin_failed}}, {{C::rejoin_ended}}},
    {A::unfenced, "unfenced", warning, standalone,
     "The old primary was not fenced, and may accept writes.",
     "Keep it stopped until it has rejoined as a standby."},
    {A::lost_writes, "lost_writes", warning, standalone | never_muted,
     "The rejoin hook has set aside commits of the old primary that the new one lacks, or could not count them. The alarm ends after"
     " a day.",
     "Recover the data from the path that the alarm names, if you need them."},
    {A::not_ready, "not_ready", warning, switchover,
     "A service with `failover: automatic` would not fail over automatically now. It pages after 5 minutes, unless an override or"
     " another incident explains it.",
     "Fix the cause that the alarm names."},
    {A::replication_relaxed, "replication_relaxed", warning, switchover | standalone | secondary,
     "The promote hook relaxed synchronous replication.",
     "Let the old primary rejoin as a standby.", {{C::replication_relaxed}}, {{C::replication_restored}}},
    {A::not_started, "not_started", warning, outage | switchover | never_muted,
     "A cold standby has been promoted, and its application has not passed its checks yet. Critical after `start_timeout`.",
     "Start the application. If only its check is wrong, `fairwayctl force up` moves the answer."},
    {A::lag_exceeded, "lag_exceeded", warning, figures,
     "A check with `required: false` reports a replication lag or a backup's age above its `max_lag`.",
     "Repair the replication, or the job that takes the backups."},
    {A::abstains, "abstains", critical, unconfirmed,
     "A node [cannot know](cluster-operations.md#when-a-node-abstains) whether its datacenter still has the primary, and returns"
     " SERVFAIL.",
     "Restore the other node or the link to it. If the other database has not been promoted, run `fairwayctl failover` with"
     " `--accept-claim`."},
    {A::abandoned, "abandoned", warning, standalone,
     "A service was removed during its switch or before its rejoin, and no other service has the same database and hooks. The alarm"
     " ends after an hour, or with a restart.",
     "Check which database is the primary. Complete or undo the switch manually, and keep an old primary stopped."},
    {A::cannot_fence, "cannot_fence", warning, standalone,
     "With `failover: approval`: the preflight hook reports that the fence could not switch off an unreachable machine. After the loss"
     " of the primary's datacenter, an approved failover would stop at its fence.",
     "Add or repair a [fence agent](fencing.md#fence-agents), then `fairwayctl preflight SERVICE`."},
    {A::fence_overdue, "fence_overdue", critical, figures | never_muted,
     "The fence hook of a failover has not succeeded within 30 s. It continues until its `timeout`, and nothing is promoted meanwhile.",
     "Read the hook's progress in `fairwayctl status`. Repair the fence device, or switch the old primary's machine off manually."},
    {A::promote_failed, "promote_failed", critical, standalone | never_muted,
     "The `promote` or `failback` hook has failed, and its database is the primary all the same. Traffic follows it, but"
     " writes may need the rest of the hook. The alarm also ends when the primary moves again.",
     "Run the hook as the alarm shows, and then `fairwayctl switch SERVICE --abort --force`. Do not run `unfence`."},
    {A::dead_member, "dead_member", warning, {},
     "A member of a datacenter's store is down, and the others keep the datacenter working. It pages after 10 minutes."
     " Cold standbys and datacenters with an override are exempt.",
     "Repair the member that the alarm names, or remove it from the check's targets."},
    {A::unknown_datacenter, "unknown_datacenter", warning, clusterwide | blocking,
     "The `datacenter` of a node of a pair is none of the configured datacenters, so automatic failover is not ready.",
     "Correct the name in `cluster.nodes` on both nodes."},
    {A::frozen, "frozen", warning, {},
     "A freeze holds the answers of the service, even if a datacenter fails. It is critical if only the frozen answer fails the clients.",
     "Run `fairwayctl unfreeze` when the work is done.",
     {{C::override_set}}, {{C::override_ended, C::override_expired}}},
    {A::hold_window, "hold_window", info, clusterwide | blocking,
     "One of `rules.hold_windows` is open: no switchover or failback starts.",
     "None. The alarm ends with the window."},
    {A::drill, "drill", warning, {},
     "A drill is simulating the loss of a datacenter.",
     "None. `fairwayctl drill abort` ends it early.", {{C::drill_started}}, {{C::drill_ended}}},
    {A::weights_overdue, "weights_overdue", warning, {},
     "Weights have expired, and stay because no site with a configured weight is healthy.",
     "Restore such a site. The weights then end."},
    {A::weights_conflict, "weights_conflict", warning, {},
     "An operator's weights do not apply. Either a reload has changed the policy or removed their datacenters, or"
     " they were discarded after a network partition, which is reported for an hour. The next weights end the alarm.",
     "Check the weights in `fairwayctl status SERVICE`."},
    {A::self_doubt, "self_doubt", critical, isolation | blocking,
     "Nearly all probes time out, so this name server may be isolated. Timeouts cause no failover.",
     "Check the network of this name server.", {{C::self_doubt}}, {{C::self_doubt_over}}},
    {A::references_silent, "references_silent", warning, isolation,
     "None of `self_doubt.references` responds. It pages only if no other node reports that as `site_offline`.",
     "Correct the references.", {{C::references_silent}}, {{C::references_answer}}},
    {A::own_fault, "own_fault", warning, isolation,
     "Some checks have no result. This machine has a fault, such as a missing route, or Prometheus or a program has no data.",
     "Fix the fault that the alarm names. Exhausted local resources (`local_limit`) are CPU time, memory or descriptors. "
     "`fairwayctl status --members` has the details."},
    {A::probes_delayed, "probes_delayed", warning, {},
     "A check waits for other probes and misses its interval, so failures are detected later.",
     "Raise `interval` or `probes.threads`, set `reuse` for HTTPS, or lower the `timeout` of programs that "
     "hang."},
    {A::configuration, "configuration", warning, {},
     "The configuration file was refused. An older configuration is in force. Critical if fairwayd has started with that one.",
     "Correct the file, then `fairwayctl reload`.",
     {{C::configuration_refused}}, {{C::configuration_loaded}}},
    {A::configuration_copy, "configuration_copy", warning, {},
     "The configuration cannot be copied to the state directory, so a start with a bad file would fail.",
     "Check the free space and the permissions of the state directory.", {{}, "configuration-not-kept"}},
    {A::data_file, "data_file", warning, {},
     "A latency map or a GeoIP database is unusable. Its last good copy is used, or none. Critical if a strict"
     " branch needs a database that has no copy.",
     "Replace the file."},
    {A::listen_address, "listen_address", critical, {},
     "This machine does not have an address of `dns.listen`. It is served as soon as it exists. A warning for"
     " the other `listen` keys.",
     "Assign the address, or correct the key and restart fairwayd."},
    {A::kubernetes_joins, "kubernetes_joins", warning, {},
     "Kubernetes objects cannot join or leave services.",
     "Fix the cause that the alarm names."},
    {A::team_names, "team_names", warning, {},
     "A name that a team has stored is not served, because the files have it or it is no longer valid. Or this node"
     " cannot save its copy, or has set aside one that had diverged from etcd.",
     "Correct the configuration, or have the team correct or delete the name."},
    {A::team_copy, "team_copy", critical, {},
     "This node lacks names of a team. It answers SERVFAIL for them, and offers no transfer of their zone.",
     "Restore the connection to etcd and to the other nodes, or the file that the alarm names."},
    {A::store, "store", critical, blocking,
     "The state or the history cannot be written. DNS works, but a restart would lose the last changes.",
     "Check the disk of the state directory.", {{C::store_failed}}, {{C::store_recovered}}},
    {A::state_gone, "state_gone", critical, {},
     "`state.db` was removed or replaced. A restart would lose all overrides and failover state.",
     "Put the file back, or note the overrides and restart `fairwayd` while no failover is running.",
     {{}, "state-gone"}},
    {A::state_set_aside, "state_set_aside", critical, {},
     "`state.db` has records of a newer version, which are not in force.",
     "Check the overrides in `fairwayctl status`, or upgrade again.", {{C::state_set_aside}}},
    {A::descriptors, "descriptors", critical, {},
     "Nearly all file descriptors are in use. Probes, TCP connections and hooks may fail.",
     "Raise `LimitNOFILE=`.", {{}, "descriptors-short"}, {{}, "descriptors-enough"}},
    {A::hook_helper, "hook_helper", critical, {},
     "The process that runs hooks died. The alarm ends 10 minutes after another one has started.",
     "Check what the interrupted hooks did before you approve their switch.", {{}, "hook-helper-died"}},
    {A::http_host, "http_host", warning, {},
     "The status page was requested with an unknown `Host`. It pages nobody. An hour or a reload ends the alarm.",
     "If the name is yours, add it to `http.hosts`.", {{}, "host-refused"}},
    {A::remote_control, "remote_control", warning, {},
     "The certificate, key or tokens of remote control are unusable. After a reload the old ones stay. "
     "Critical at a start: remote control is off.",
     "Correct the files, then `fairwayctl reload`.", {{C::configuration_refused}, "remote-control-off"}},
    {A::remote_certificate, "remote_certificate", warning, {},
     "The certificate of remote control expires within 14 days. Critical once it has expired.",
     "Renew it, then `fairwayctl reload`."},
    {A::notifications, "notifications", warning, isolation | clusterwide | after_loss,
     "An Alertmanager or a webhook has refused a message, or has been unreachable for 30 s. The alarm ends "
     "when it accepts one. Critical while none of the configured Alertmanagers accepts messages.",
     "Check the receiver and its URL. Slack needs `format: incidents`."},
    {A::clock_wrong, "clock_wrong", critical, {},
     "The clock differs by more than 5 minutes from the `Date` headers of the probed web servers.",
     "Fix the time synchronization of this machine."},
    {A::clock_set, "clock_set", warning, {},
     "The clock was stepped by more than 5 minutes. The alarm ends after an hour.",
     "Check that the new time is correct."},
    {A::clock_doubt, "clock_doubt", warning, {},
     "At a start with a signed zone, the clock is a day or more ahead of the last run. Critical if it is"
     " behind. The alarm ends after an hour.",
     "Check that the time is correct."},
    {A::signatures, "signatures", critical, {},
     "A signed zone has been served without valid signatures for a minute, or they cannot be renewed.",
     "Fix the cause that the alarm names. A restart of `fairwayd` signs all zones again."},
    {A::zone_key, "zone_key", critical, {},
     "The key of a signed zone was removed or replaced outside of `key roll` and `key remove`. Validating "
     "resolvers reject the zone if its DS record is of that key.",
     "Restore the key, then `fairwayctl reload`. If the change is intended, `fairwayctl reload --force`."},
    {A::secondary_behind, "secondary_behind", warning, clusterwide,
     "A secondary name server has not had the current version of a zone for 5 minutes.",
     "Check its log, its list of primaries and the transfer key."},
    {A::secondary_unreachable, "secondary_unreachable", warning, clusterwide,
     "A secondary name server has not answered queries for its serial for 5 minutes.",
     "Check that server, the firewall and the transfer key."},
    {A::secondary_refuses, "secondary_refuses", warning, clusterwide,
     "A secondary name server has refused this node's NOTIFY for more than 30 s. It follows no failover if the nodes that it"
     " knows are lost.",
     "List every node as a primary of the zone there, and check the transfer key."},
    {A::transfer_withheld, "transfer_withheld", critical, isolation,
     "A zone has been [withheld](transfer.md#when-a-zone-is-withheld) from secondaries for a minute. They keep their old copy,"
     " and follow no failover. While another node offers the zone, this is a warning that begins after 10 minutes.",
     "Fix the cause that the alarm names."},
    {A::node_lost, "node_lost", warning, isolation | clusterwide | blocking,
     "Another node is unreachable.",
     "Check that node, its port and its certificate.", {{C::node_lost}}, {{C::node_heard}}},
    {A::cut_off, "cut_off", critical, isolation | blocking,
     "This node reaches too few datacenters, and no reference. Its answers stay as they are.",
     "Fix its network.", {{C::cut_off}}, {{C::cut_off_over}}},
    {A::old_state, "old_state", warning, isolation | clusterwide | after_loss,
     "This node has reached no other node and no etcd since its start, so it may have missed an override or "
     "a failover.",
     "Fix its network, and compare `fairwayctl status` with another node."},
    {A::site_offline, "site_offline", warning, clusterwide,
     "The nodes of a datacenter with endpoints have reached none of their references for 30 s, and this node does. The datacenter"
     " may have lost the Internet, although its checks pass over a private link.",
     "Try the site from outside. If clients cannot reach it, `fairwayctl drain` it."},
    {A::seen_differently, "seen_differently", warning, clusterwide | after_loss,
     "A target has failed for some nodes and passed for others for 10 s. In a pair, a site that only its own node "
     "reaches is out of rotation. A node whose check fails in all sites has no vote on it.",
     "`fairwayctl status SERVICE` shows each node's error. Check the routes and firewalls, and that node's clock and CA files."},
    {A::answers_differ, "answers_differ_", warning, clusterwide | after_loss,
     "Another node has given different answers for 10 s. If its configuration differs, this counts as planned work for"
     " 10 minutes.",
     "Compare `fairwayctl explain` on both."},
    {A::checks_differ, "checks_differ_", warning, clusterwide,
     "The configurations have had different checks for a minute. Nodes vote only on those that they share. The id has the"
     " first node that differs. For 10 minutes it counts as planned work.",
     "Finish the rollout."},
    {A::zones_differ, "zones_differ", warning, clusterwide,
     "Another node has had other records or public keys of a zone for 10 minutes.",
     "Give all nodes the same configuration, zone files and key files, then `fairwayctl reload`."},
    {A::keys_differ, "keys_differ", critical, clusterwide,
     "Two nodes have signed a zone for 30 s with no published key in common. Validating resolvers reject the answers of one of"
     " them. `fairwayctl check-delegation` shows which.",
     "Copy the key file that matches the DS record to all nodes, then `fairwayctl reload`."},
    {A::duplicate_name, "duplicate_name_", critical, {},
     "Two machines use one `node.name`. The alarm names both addresses.",
     "Stop one, or give it its own name and certificate.", {{}, "cluster-problem"}},
    {A::clock, "clock", warning, {},
     "The clock differs by more than a minute from most other nodes.",
     "Fix the time synchronization of this machine."},
    {A::cluster_certificate, "cluster_certificate", warning, {},
     "This node's certificate expires within 30 days, or has expired.",
     "Renew it, then `fairwayctl reload`."},
    {A::cluster_link, "cluster_link", critical, blocking,
     "This node's certificate is unusable. It serves DNS; without the link it starts no hooks.",
     "Correct the file, then `fairwayctl reload`.", {{}, "cluster-problem"}},
    {A::cluster, "cluster", warning, {},
     "A reload could not bind the cluster's port.",
     "Free the port, then `fairwayctl reload`."},
    {A::runbook, "runbook", warning, clusterwide,
     "Several nodes have `runbook: true`, and there is no etcd.",
     "Set `runbook: true` on one node only."},
    {A::shared_records, "shared_records", warning, isolation | clusterwide | after_loss | blocking,
     "etcd is unreachable, refuses this node, or is full. This node starts no hook automatically.",
     "Fix etcd or the login. The alarm quotes the error."},
    {A::etcd_member, "etcd_member", warning, clusterwide | after_loss | blocking,
     "A member of etcd has failed three checks in a row. The loss of a datacenter may cost etcd its quorum.",
     "Repair or replace the member. `fairwayctl status` shows whether automatic failover is still ready."},
    };
    // clang-format on
    return table;
}

const AlarmKind& alarm_kind(AlarmId id) { return alarm_kinds()[static_cast<std::size_t>(id)]; }

const AlarmKind* find_alarm_kind(std::string_view name) {
    static const auto by_name = [] {
        std::unordered_map<std::string_view, const AlarmKind*> all;
        for (const AlarmKind& kind : alarm_kinds()) all[kind.name] = &kind;
        return all;
    }();
    if (const auto found = by_name.find(name); found != by_name.end()) return found->second;
    const auto kinds = alarm_kinds();
    const auto of_node = std::ranges::find_if(kinds, [&](const AlarmKind& kind) {
        return kind.name.ends_with('_') && name.starts_with(kind.name);
    });
    return of_node == kinds.end() ? nullptr : &*of_node;
}

bool is_of_class(const Alarm& alarm, unsigned classes) {
    const AlarmKind* kind = find_alarm_kind(alarm.id);
    return kind && (kind->classes & classes) != 0;
}

bool is_of_kind(const Alarm& alarm, AlarmId id) { return find_alarm_kind(alarm.id) == &alarm_kind(id); }

std::string alarm_name(AlarmId id, std::string_view node) {
    return std::string(alarm_kind(id).name).append(node);
}

Alarm make_alarm(AlarmId id, const OperatorMessage& message, Instant since, std::string service,
                 std::string datacenter) {
    return {.id = alarm_name(id),
            .severity = alarm_kind(id).severity,
            .service = std::move(service),
            .datacenter = std::move(datacenter),
            .text = message.offers.empty() ? as_sentence(message.prose) : message.text(),
            .since = since,
            .offers = message.offers,
            .harms_clients = (alarm_kind(id).classes & alarm_class::outage) != 0};
}

std::string Alarm::prose() const {
    const std::string tail = " " + to_string(offers);
    return !offers.empty() && text.ends_with(tail) ? text.substr(0, text.size() - tail.size()) : text;
}

} // namespace fairway::policies
