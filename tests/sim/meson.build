# The simulated world, with one name server or with several.
sim_lib = static_library('sim_world',
  'answers.cpp', 'database.cpp', 'hooks.cpp', 'load.cpp', 'offered.cpp', 'prober.cpp', 'shipped_fence.cpp', 'store.cpp', 'story.cpp', 'teams.cpp', 'timeline.cpp', 'world.cpp',
  dependencies: [controller_dep, push_dep])
no_doctest = '-DDOCTEST_CONFIG_DISABLE' # cluster.hpp includes it for the scenarios
sim_cluster_lib = static_library('sim_cluster', 'net.cpp', 'cluster.cpp', 'etcd.cpp', 'cluster_invariants.cpp', 'store_story.cpp', 'fleet.cpp',
  cpp_args: no_doctest, dependencies: [controller_dep, push_dep, doctest_dep])
sim_dep = declare_dependency(link_with: [sim_cluster_lib, sim_lib], dependencies: [controller_dep, push_dep, doctest_dep])

# What reports to doctest.
drill_dep = declare_dependency(dependencies: sim_dep,
  link_whole: static_library('sim_drill', 'drill.cpp', 'cluster/pager.cpp', dependencies: sim_dep))

# The generator of random worlds, and their judges.
swarm_dep = declare_dependency(dependencies: sim_dep, link_with: static_library('sim_swarm',
  'swarm/answer_judge.cpp', 'swarm/commands.cpp', 'swarm/exceptions.cpp', 'swarm/hook_judge.cpp', 'swarm/node_faults.cpp',
  'swarm/outage_judge.cpp', 'swarm/preview_judge.cpp', 'swarm/recovery.cpp', 'swarm/routine.cpp', 'swarm/schedule.cpp', 'swarm/served.cpp',
  'swarm/pair_faults.cpp', 'swarm/rolling_restart.cpp', 'swarm/pair_judge.cpp', 'swarm/frozen_addresses.cpp', 'swarm/setup.cpp', 'swarm/shrink.cpp', 'swarm/stage.cpp', 'swarm/trial.cpp', 'swarm/twins.cpp', 'swarm/world_faults.cpp',
  'swarm/database_judge.cpp', 'swarm/interruption.cpp', 'swarm/different_views.cpp', 'swarm/ranking_judge.cpp', 'swarm/store_worlds.cpp',
  'swarm/client_judge.cpp', 'swarm/fence_judge.cpp', 'swarm/link_faults.cpp', 'swarm/operator.cpp', 'swarm/surprise_judge.cpp',
  'swarm/partial_faults.cpp', 'swarm/truth_judge.cpp', 'swarm/fleet_worlds.cpp',
  cpp_args: no_doctest, dependencies: sim_dep))

# One scenario a file, named by the rule or the situation that it shows.
scenarios = files(
  'drills/alarms.cpp',
  'drills/clock_step.cpp', 'drills/clock_steps.cpp', 'drills/degraded.cpp', 'drills/drill.cpp', 'drills/eventual.cpp',
  'drills/geo.cpp', 'drills/steering.cpp', 'drills/groups.cpp', 'drills/incidents.cpp', 'drills/joins.cpp', 'drills/kubernetes.cpp', 'drills/kubernetes_database.cpp', 'drills/l01_healthy_standby.cpp',
  'drills/l01_quorum_lost.cpp', 'drills/l01_requirement_lost.cpp', 'drills/l01_role_gained.cpp', 'drills/l01a_about_us.cpp', 'drills/l01a_inconclusive.cpp',
  'drills/l02_alternating.cpp', 'drills/l02_time_to_down.cpp', 'drills/l02_time_to_up.cpp', 'drills/l02_watch.cpp',
  'drills/l03_own_interface.cpp', 'drills/l03_push.cpp', 'drills/l03_stalled.cpp', 'drills/l03_unreachable.cpp',
  'drills/l04_everything_silent.cpp', 'drills/l04_one_of_two_and_a_flaky_target.cpp', 'drills/l04_references_silent.cpp',
  'drills/l04_two_of_three_dead.cpp', 'drills/l04_uplink_cut_for_an_hour.cpp', 'drills/l05_flapping.cpp',
  'drills/l06_alias.cpp', 'drills/l06_one_address.cpp', 'drills/l06_several_targets.cpp', 'drills/l07_fit.cpp', 'drills/l07_readers.cpp',
  'drills/l08_nothing_fit.cpp', 'drills/l09_brake.cpp', 'drills/l10_last_living_site.cpp', 'drills/l11_families.cpp',
  'drills/l12_failback.cpp', 'drills/l13_another_history.cpp', 'drills/l13_claims.cpp', 'drills/l13_who_is_followed.cpp',
  'drills/l14_no_primary.cpp', 'drills/l14_partial_failure.cpp',
  'drills/l18_hooks_that_fail.cpp', 'drills/l18a_what_a_person_is_told.cpp', 'drills/l19_freeze.cpp',
  'drills/l19_overrides.cpp', 'drills/l20_reload.cpp', 'drills/l20_restart.cpp', 'drills/l20_start.cpp',
  'drills/l21_redundancy.cpp', 'drills/latency.cpp', 'drills/load.cpp', 'drills/messages.cpp', 'drills/other_places.cpp', 'drills/planned_switch.cpp',
  'drills/primary_site_dies.cpp', 'drills/readiness.cpp', 'drills/ramp.cpp', 'drills/rejoin.cpp', 'drills/reload.cpp', 'drills/rules.cpp',
  'drills/several_troubles.cpp', 'drills/site_data.cpp', 'drills/read_only_copy.cpp', 'drills/three_sites_one_dies.cpp', 'drills/ttl.cpp', 'drills/web_up_database_standby.cpp',
  'drills/features_together.cpp', 'drills/l06_no_address.cpp', 'drills/second_events.cpp',
  'drills/l10_recovery_together.cpp', 'drills/l19_weights_and_moves.cpp', 'drills/l20_removed.cpp',
  'drills/l01a_standing_error.cpp', 'drills/unlinked.cpp', 'drills/l16a_cold_standby.cpp', 'drills/l18a_unhealthy_target.cpp',
  'drills/recovery_pages.cpp', 'drills/weak_targets.cpp', 'drills/l16b_several_systems.cpp', 'cluster/failed_promotion.cpp', 'drills/l16_old_lag.cpp', 'drills/why.cpp', 'drills/wrong_places.cpp',
  'cluster/active_site.cpp', 'cluster/follower.cpp', 'cluster/like_one_server.cpp', 'cluster/maintenance.cpp',
  'cluster/operation.cpp', 'cluster/page_evidence.cpp', 'cluster/pages.cpp', 'cluster/pair_pages.cpp',
  'cluster/pair_stateless.cpp', 'cluster/before_disaster.cpp', 'cluster/disputes.cpp', 'cluster/lone_moves.cpp', 'drills/l08_ranking.cpp', 'cluster/deployments.cpp', 'drills/l10_deployments.cpp',
  'cluster/primary.cpp', 'cluster/readiness.cpp', 'cluster/records.cpp', 'cluster/required_role.cpp', 'cluster/stores.cpp',
  'cluster/runbook.cpp', 'cluster/second_events.cpp', 'cluster/interruption.cpp',
  'cluster/missing_reports.cpp', 'cluster/open_ended.cpp', 'cluster/many_databases.cpp',
  'cluster/overrides.cpp', 'cluster/detection.cpp', 'cluster/partial_failures.cpp', 'cluster/before_fence.cpp', 'cluster/after_fence.cpp', 'cluster/shared_database.cpp', 'cluster/team_targets.cpp', 'cluster/votes.cpp', 'cluster/without_peer.cpp')
# The scenarios of the gate and the pair are a program of their own, because the first tier has no time to compile the others.
safety_scenarios = files(
  'drills/renewed_report.cpp', 'drills/safe_defaults.cpp',
  'drills/guarantees.cpp', 'drills/l15_not_known.cpp', 'drills/l15_one_database.cpp', 'drills/l15_when_the_runbook_starts.cpp',
  'drills/l16_rpo_guard.cpp', 'drills/l16_unobserved.cpp', 'drills/l17_guards.cpp', 'drills/l17_one_switch.cpp',
  'cluster/pair.cpp', 'cluster/pair_abstention.cpp',
  'drills/gate_conditions.cpp', 'cluster/gate_conditions.cpp', 'cluster/pair_conditions.cpp')
foreach name, sources : {'sim': scenarios, 'safety': safety_scenarios}
  if get_option('unity') != 'off'
    sources = custom_target(input: sources, output: name + '_joined.cpp', command: join, capture: true)
  endif
  test(name, executable(name, sources, dependencies: [drill_dep, unit_dep]), suite: 'sim', timeout: 1200)
endforeach

test('transcripts', executable('transcripts', 'cluster/transcripts.cpp',
  cpp_args: '-DFAIRWAY_SOURCE="' + meson.project_source_root() + '"', dependencies: [drill_dep, unit_dep]), suite: 'sim', timeout: 600)

test('swarm', executable('swarm', 'swarm/main.cpp', cpp_args: no_doctest, dependencies: swarm_dep), suite: 'sim', timeout: 1200)
test('swarm_test', executable('swarm_test', 'swarm/coverage_test.cpp', 'swarm/judges_test.cpp', 'swarm/shrink_test.cpp',
  cpp_args: '-DFAIRWAY_DOCS="' + meson.project_source_root() / 'docs"', dependencies: [swarm_dep, drill_dep, unit_dep]), suite: 'sim', timeout: 1200)

benchmark('simulated hour', executable('hour', 'hour.cpp', dependencies: sim_dep), suite: 'sim')
