unit_main = static_library('unit_main', 'main.cpp', include_directories: root, dependencies: doctest_dep)
unit_dep = declare_dependency(link_whole: unit_main, dependencies: doctest_dep)

builders_dep = declare_dependency(dependencies: policies_dep,
  link_with: static_library('builders', 'policies/builders.cpp', dependencies: [policies_dep, doctest_dep]))

ldns_dep = dependency('ldns', include_type: 'system')
dns_oracle_dep = declare_dependency(dependencies: [dns_dep, ldns_dep],
  link_with: static_library('dns_oracle', 'dns/oracle.cpp', '../fuzz/query_world.cpp', dependencies: [dns_dep, ldns_dep]))

probe_rig_deps = [probes_dep, threads_dep, dependency('openssl', include_type: 'system'), dependency('zlib', include_type: 'system')]
probe_rig_dep = declare_dependency(dependencies: probe_rig_deps,
  link_with: static_library('probe_rig', 'probes/fault_server.cpp', 'probes/once.cpp', 'probes/process.cpp', dependencies: [probe_rig_deps, doctest_dep]))

top = meson.project_source_root()
units = {
  'config': {
    'sources': files(
      'config/broken_test.cpp', 'config/clients_test.cpp', 'config/difference_test.cpp', 'config/enclosing_test.cpp',
      'config/facts_test.cpp', 'config/geo_test.cpp', 'config/kubernetes_test.cpp', 'config/load_test.cpp',
      'config/name_server_test.cpp', 'config/objectives_test.cpp', 'config/probe_key_test.cpp', 'config/readers_test.cpp',
      'config/rules_test.cpp', 'config/shared_database_test.cpp', 'config/stateful_kinds_test.cpp', 'config/text_file_test.cpp',
      'config/text_test.cpp', 'config/transfer_keys_test.cpp', 'config/typed_test.cpp', 'config/vocabulary_test.cpp',
      'config/wire_kinds_test.cpp', 'config/zone_test.cpp', 'config/conflicts_test.cpp', 'config/certificates_test.cpp',
      'config/visit_log_test.cpp', 'config/hooks_test.cpp', 'config/first_file_test.cpp', 'config/sparse_test.cpp',
      'config/blind_spots_test.cpp', 'config/url_test.cpp', 'config/check_defaults_test.cpp',
      'config/unsafe_settings_test.cpp', 'config/teams_test.cpp'),
    'dependencies': [config_load_dep],
    'cpp_args': ['-DTEST_DATA="' + top / 'tests/unit/config/data"', '-DTEST_EXAMPLES="' + top / 'packaging/examples"'],
  },
  'policies': {
    'sources': files(
      'policies/alarms_test.cpp',
      'policies/alias_test.cpp', 'policies/all_down_test.cpp', 'policies/answer_changes_test.cpp', 'policies/binding_test.cpp',
      'policies/brake_test.cpp', 'policies/by_network_test.cpp', 'policies/clock_evidence_test.cpp', 'policies/command_test.cpp',
      'policies/divergence_test.cpp', 'policies/doubt_test.cpp', 'policies/follow_test.cpp', 'policies/incidents_test.cpp', 'policies/paging_test.cpp', 'policies/incident_sharing_test.cpp',
      'policies/packed_test.cpp', 'policies/page_holders_test.cpp',
      'policies/lag_test.cpp', 'policies/lasting_test.cpp', 'policies/latch_test.cpp', 'policies/latency_test.cpp',
      'policies/learned_test.cpp', 'policies/member_test.cpp', 'policies/mistake_test.cpp', 'policies/nesting_test.cpp',
      'policies/observation_test.cpp', 'policies/overrides_test.cpp', 'policies/preference_test.cpp', 'policies/readiness_test.cpp',
      'policies/redundancy_test.cpp', 'policies/reload_test.cpp', 'policies/report_test.cpp', 'policies/runbook_test.cpp',
      'policies/selection_test.cpp', 'policies/shares_test.cpp', 'policies/less_traffic_test.cpp', 'policies/shed_test.cpp', 'policies/silence_test.cpp',
      'policies/start_test.cpp', 'policies/switch_record_test.cpp', 'policies/switch_test.cpp',
      'policies/ttl_test.cpp', 'policies/what_if_test.cpp',
      'policies/outages_test.cpp', 'policies/visits_test.cpp', 'policies/standing_test.cpp', 'policies/zone_version_test.cpp',
      'policies/zone_agreement_test.cpp'),
    'dependencies': [builders_dep],
    'cpp_args': ['-DALARMS_PAGE="' + top / 'docs/alarms.md"'],
  },
  'switch_search': {
    'sources': files('policies/switch_search_test.cpp'),
    'dependencies': [declare_dependency(dependencies: builders_dep,
      link_with: static_library('switch_model', 'policies/switch_model.cpp', dependencies: [builders_dep, doctest_dep]))],
  },
  'probes': {
    'sources': files(
      'probes/address_book_test.cpp', 'probes/answers_test.cpp', 'probes/api_test.cpp', 'probes/async_test.cpp',
      'probes/cassandra_test.cpp', 'probes/checks_test.cpp', 'probes/encoding_test.cpp', 'probes/fault_matrix_test.cpp',
      'probes/kafka_test.cpp', 'probes/kinds_dns_test.cpp', 'probes/kinds_exec_test.cpp', 'probes/kinds_grpc_test.cpp',
      'probes/kinds_http_test.cpp', 'probes/kinds_lines_test.cpp', 'probes/kinds_mysql_test.cpp', 'probes/galera_progress_test.cpp',
      'probes/kinds_prometheus_test.cpp', 'probes/kinds_redis_test.cpp', 'probes/kinds_zookeeper_test.cpp',
      'probes/mongodb_test.cpp', 'probes/monitor_test.cpp', 'probes/name_watch_test.cpp', 'probes/newcomers_test.cpp', 'probes/overload_test.cpp',
      'probes/plain_http_test.cpp', 'probes/postgres_test.cpp', 'probes/proxy_test.cpp', 'probes/resolver_test.cpp',
      'probes/tier_test.cpp', 'probes/uv_loop_test.cpp', 'probes/watch_test.cpp', 'probes/worker_test.cpp',
      'probes/dns_message_test.cpp', 'probes/gtid_test.cpp', 'probes/waits_test.cpp', 'probes/answers_page_test.cpp'),
    'dependencies': [probe_rig_dep, builders_dep],
    'cpp_args': ['-DANSWERS_PAGE="' + top / 'docs/answers.md"'],
  },
  'dns': {
    'sources': files(
      'dns/answer_test.cpp', 'dns/cookies_test.cpp', 'dns/message_rules_test.cpp', 'dns/mutation_test.cpp', 'dns/pools_test.cpp',
      'dns/properties_test.cpp', 'dns/rate_limit_test.cpp', 'dns/server_test.cpp', 'dns/signed_test.cpp', 'dns/snapshot_test.cpp',
      'dns/tables_test.cpp', 'dns/tcp_test.cpp', 'dns/transfer_test.cpp', 'dns/udp_outbox_test.cpp', 'dns/waiting_test.cpp',
      'dns/zone_listing_test.cpp', 'dns/client_sampler_test.cpp',
      'explain/explain_test.cpp'),
    'dependencies': [dns_oracle_dep, builders_dep, config_load_dep, dependency('libcrypto', include_type: 'system')],
  },
  'daemon': {
    'sources': files(
      'daemon/alerts_test.cpp', 'daemon/answer_counts_test.cpp', 'daemon/recent_clients_test.cpp',
      'daemon/client_test.cpp', 'daemon/command_line_test.cpp', 'daemon/controller_test.cpp', 'daemon/ctl_test.cpp',
      'daemon/delegation_test.cpp', 'daemon/events_test.cpp', 'daemon/guests_test.cpp', 'daemon/history_test.cpp',
      'daemon/hooks_test.cpp', 'daemon/http_test.cpp', 'daemon/idempotency_test.cpp', 'daemon/incident_line_test.cpp',
      'daemon/key_steps_test.cpp', 'daemon/loader_test.cpp', 'daemon/lost_share_test.cpp', 'daemon/metrics_test.cpp',
      'daemon/page_test.cpp', 'daemon/publisher_test.cpp', 'daemon/response_queue_test.cpp', 'daemon/secondaries_test.cpp', 'daemon/served_test.cpp',
      'daemon/storage_test.cpp', 'daemon/strangers_test.cpp', 'daemon/tokens_test.cpp', 'daemon/upgrade_test.cpp',
      'daemon/traffic_test.cpp', 'daemon/words_test.cpp', 'daemon/work_queue_test.cpp', 'daemon/json_text_test.cpp', 'daemon/teams_test.cpp'),
    'dependencies': [builders_dep, daemon_dep, ctl_dep, probe_rig_dep],
    'cpp_args': ['-DFAIRWAYD="' + fairwayd.full_path() + '"', '-DFAIRWAYCTL="' + fairwayctl.full_path() + '"'],
    'depends': [fairwayd, fairwayctl],
  },
  'cluster': {
    'sources': files(
      'cluster/configuration_test.cpp', 'cluster/messages_test.cpp', 'cluster/right_test.cpp', 'cluster/shared_text_test.cpp',
      'cluster/votes_test.cpp', 'cluster/formats_test.cpp', 'cluster/migrations_test.cpp',
      'kubernetes/external_dns_test.cpp', 'kubernetes/feed_test.cpp', 'kubernetes/heard_test.cpp',
      'kubernetes/inventory_test.cpp', 'kubernetes/joins_test.cpp',
      'kubernetes/sources_test.cpp'),
    'dependencies': [controller_dep],
  },
}
foreach name, unit : units
  sources = unit['sources']
  if get_option('unity') != 'off'
    sources = custom_target(input: sources, output: name + '_joined.cpp', command: join, capture: true)
  endif
  test(name,
    executable(name + '_test', sources, cpp_args: unit.get('cpp_args', []), dependencies: [unit['dependencies'], unit_dep]),
    args: '-tce=*promtool*', depends: unit.get('depends', []), suite: 'unit', timeout: 600)
endforeach

# It replaces malloc, so it is a program of its own.
test('packet_path', executable('packet_path_test', 'dns/packet_path_test.cpp', dependencies: [unit_dep, dns_oracle_dep]),
  suite: 'unit', timeout: 600)
