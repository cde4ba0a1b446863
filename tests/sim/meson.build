# The simulated world, and random faults in it.
sim_lib = static_library('sim_world',
  'answers.cpp', 'database.cpp', 'hooks.cpp', 'load.cpp', 'prober.cpp', 'store.cpp', 'story.cpp', 'teams.cpp', 'timeline.cpp', 'world.cpp',
  'swarm/data_watch.cpp', 'swarm/faults.cpp', 'swarm/joiners.cpp', 'swarm/life.cpp', 'swarm/settings.cpp', 'swarm/shrink.cpp', 'swarm/watch.cpp',
  dependencies: [controller_dep, push_dep])
sim_dep = declare_dependency(link_with: sim_lib, dependencies: [controller_dep, push_dep])

# What reports to doctest: a scenario with one name server, or with several.
sim_cluster_lib = static_library('sim_cluster', 'drill.cpp', 'net.cpp', 'cluster.cpp', 'etcd.cpp', 'cluster_invariants.cpp',
  dependencies: [sim_dep, doctest_dep])
sim_cluster_dep = declare_dependency(link_with: sim_cluster_lib, dependencies: sim_dep)

# Schedules of a cluster's maintenance, and their judges.
sim_schedules_dep = declare_dependency(dependencies: sim_cluster_dep, link_with: static_library('sim_schedules',
  'schedules/answer_judge.cpp', 'schedules/configuration.cpp', 'schedules/faults.cpp', 'schedules/hook_judge.cpp', 'schedules/ledger.cpp',
  'schedules/operator.cpp', 'schedules/recovery_judge.cpp', 'schedules/routine.cpp', 'schedules/schedule.cpp', 'schedules/trial.cpp',
  dependencies: [sim_cluster_dep, doctest_dep]))

# One scenario a file, named by the rule or the situation that it shows.
scenarios = files(
  'drills/alarms.cpp',
  'drills/clock_step.cpp', 'drills/clock_steps.cpp', 'drills/degraded.cpp', 'drills/drill.cpp', 'drills/eventual.cpp',
  'drills/geo.cpp', 'drills/steering.cpp', 'drills/groups.cpp', 'drills/guarantees.cpp', 'drills/incidents.cpp', 'drills/joins.cpp', 'drills/kubernetes.cpp', 'drills/kubernetes_database.cpp', 'drills/l01_healthy_standby.cpp',
  'drills/l01_quorum_lost.cpp', 'drills/l01_requirement_lost.cpp', 'drills/l01_role_gained.cpp', 'drills/l01a_about_us.cpp', 'drills/l01a_inconclusive.cpp',
  'drills/l02_alternating.cpp', 'drills/l02_time_to_down.cpp', 'drills/l02_time_to_up.cpp', 'drills/l02_watch.cpp',
  'drills/l03_own_interface.cpp', 'drills/l03_push.cpp', 'drills/l03_stalled.cpp', 'drills/l03_unreachable.cpp',
  'drills/l04_everything_silent.cpp', 'drills/l04_one_of_two_and_a_flaky_target.cpp', 'drills/l04_references_silent.cpp',
  'drills/l04_two_of_three_dead.cpp', 'drills/l04_uplink_cut_for_an_hour.cpp', 'drills/l05_flapping.cpp',
  'drills/l06_alias.cpp', 'drills/l06_one_address.cpp', 'drills/l06_several_targets.cpp', 'drills/l07_fit.cpp',
  'drills/l08_nothing_fit.cpp', 'drills/l09_brake.cpp', 'drills/l10_last_living_site.cpp', 'drills/l11_families.cpp',
  'drills/l12_failback.cpp', 'drills/l13_another_history.cpp', 'drills/l13_claims.cpp', 'drills/l13_who_is_followed.cpp',
  'drills/l14_no_primary.cpp', 'drills/l14_partial_failure.cpp', 'drills/l15_not_known.cpp', 'drills/l15_one_database.cpp',
  'drills/l15_when_the_runbook_starts.cpp', 'drills/l16_rpo_guard.cpp', 'drills/l17_one_switch.cpp',
  'drills/l18_hooks_that_fail.cpp', 'drills/l18a_what_a_person_is_told.cpp', 'drills/l19_freeze.cpp',
  'drills/l19_overrides.cpp', 'drills/l20_reload.cpp', 'drills/l20_restart.cpp', 'drills/l20_start.cpp',
  'drills/l21_redundancy.cpp', 'drills/latency.cpp', 'drills/load.cpp', 'drills/messages.cpp', 'drills/other_places.cpp', 'drills/planned_switch.cpp',
  'drills/primary_site_dies.cpp', 'drills/readiness.cpp', 'drills/ramp.cpp', 'drills/rejoin.cpp', 'drills/reload.cpp', 'drills/rules.cpp',
  'drills/several_troubles.cpp', 'drills/site_data.cpp', 'drills/read_only_copy.cpp', 'drills/three_sites_one_dies.cpp', 'drills/ttl.cpp', 'drills/web_up_database_standby.cpp',
  'drills/l10_recovery_together.cpp', 'drills/l19_weights_and_moves.cpp', 'drills/l20_removed.cpp',
  'drills/why.cpp', 'drills/wrong_places.cpp',
  'cluster/follower.cpp', 'cluster/maintenance.cpp',
  'cluster/operation.cpp', 'cluster/primary.cpp', 'cluster/random.cpp', 'cluster/random_runbook.cpp', 'cluster/readiness.cpp', 'cluster/records.cpp',
  'cluster/runbook.cpp', 'cluster/votes.cpp',
  'swarm/shrink_test.cpp')
schedule_scenarios = files('cluster/maintenance_judges.cpp', 'cluster/random_maintenance.cpp')
scenarios += schedule_scenarios
if get_option('unity') != 'off'
  scenarios = custom_target(input: scenarios, output: 'scenarios_joined.cpp', command: join, capture: true)
endif
test('sim', executable('sim', scenarios, dependencies: [sim_schedules_dep, unit_dep]), args: '-sfe=*shrink*', suite: 'sim', timeout: 1200)

# The schedules alone, for optimized builds in which all scenarios would take minutes to compile.
executable('schedules', schedule_scenarios, dependencies: [sim_schedules_dep, unit_dep], build_by_default: false)

test('swarm', executable('swarm', 'swarm/main.cpp', dependencies: sim_dep), suite: 'sim', timeout: 1200)

benchmark('simulated hour', executable('hour', 'hour.cpp', dependencies: sim_dep), suite: 'sim')
