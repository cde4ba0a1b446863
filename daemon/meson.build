# What is said to people and to package managers, as each build finds it.
version_cpp = vcs_tag(command: files('../packaging/version'), input: 'base/version.cpp.in', output: 'version.cpp',
  replace_string: '@VERSION@')
version_dep = declare_dependency(link_with: static_library('version', version_cpp, include_directories: root))

# What fairwayctl shares with the daemon.
remote_files_lib = static_library('remote_files', 'files/remote_files.cpp', 'files/tokens.cpp', '../probes/glue/key_pair.cpp',
  'cluster/node_certificate.cpp', 'files/signed_zones.cpp', 'files/check_files.cpp',
  dependencies: [config_dep, config_load_dep, dependency('openssl', include_type: 'system')])
remote_files_dep = declare_dependency(link_with: remote_files_lib, dependencies: [config_dep, config_load_dep])

# JSON that fairwayctl and the simulator read or write, too.
json_lib = static_library('json',
  'json/value.cpp', 'json/records.cpp', 'json/shared_records.cpp', 'json/etcd_words.cpp', 'json/what_if_words.cpp',
  'json/kubernetes_words.cpp', 'kubernetes/feed.cpp', 'json/external_dns_words.cpp', 'json/serialize.cpp',
  'json/evidence.cpp', 'json/incident_records.cpp', 'json/writer.cpp', 'json/baseline.cpp', 'json/migrations.cpp',
  dependencies: [policies_dep, config_load_dep, dependency('nlohmann_json', include_type: 'system')])
json_dep = declare_dependency(link_with: json_lib, dependencies: [policies_dep, config_load_dep])

# The parts of the daemon that the simulator runs.
controller_lib = static_library('controller', 'controller/controller.cpp', 'controller/incident_steps.cpp', 'controller/publisher.cpp', 'alerts/alarm_ledger.cpp',
  'controller/controller_alarms.cpp', 'controller/controller_drill.cpp', 'controller/controller_store.cpp',
  'cluster/messages.cpp', 'cluster/peers.cpp', 'cluster/runbook_right.cpp', 'cluster/shared_records.cpp', 'cluster/shared_text.cpp',
  dependencies: [async_dep, json_dep])
controller_dep = declare_dependency(link_with: controller_lib, dependencies: [async_dep, json_dep])

subdir('client')

systemd_dep = dependency('libsystemd', include_type: 'system', required: false)

subdir('page')
subdir('report')
subdir('store')

# Each foreign library is included by one source.
daemon_lib = static_library('daemon', page_assets, page_sources, report_sources, store_sources,
  'daemon.cpp',
  'alerts/alertmanager.cpp', 'alerts/alerts.cpp', 'alerts/delivery.cpp', 'alerts/incident_message.cpp', 'alerts/muted_routes.cpp',
  'alerts/sender.cpp', 'alerts/test_page.cpp', 'alerts/webhook.cpp',
  'base/descriptors.cpp', 'base/first_process.cpp', 'base/memory.cpp', 'base/notify.cpp', 'base/refusals.cpp', 'base/replace_file.cpp',
  'base/sockets.cpp',
  'cluster/etcd.cpp', 'cluster/neighbours.cpp', 'cluster/tls_streams.cpp',
  'controller/evidence_log.cpp', 'controller/operators.cpp', 'controller/own_alarms.cpp', 'controller/recorder.cpp',
  'files/file_watch.cpp', 'files/prospect.cpp', 'files/served.cpp',
  'hooks/child.cpp', 'hooks/helper.cpp', 'hooks/helper_messages.cpp', 'hooks/journal.cpp', 'hooks/link.cpp',
  'http/control_api.cpp', 'http/events.cpp', 'http/external_dns.cpp', 'http/guests.cpp', 'http/history.cpp', 'http/hosts.cpp',
  'http/idempotency.cpp', 'http/latency_routes.cpp', 'http/listeners.cpp', 'http/pages.cpp', 'http/preview_routes.cpp',
  'http/push_routes.cpp', 'http/remote_control.cpp', 'http/report_routes.cpp', 'http/response_queue.cpp', 'http/routes.cpp',
  'http/server.cpp', 'http/status_routes.cpp', 'http/test_page_route.cpp', 'http/zone_routes.cpp',
  'json/explained.cpp', 'json/requests.cpp', 'json/state_words.cpp',
  'kubernetes/cluster_watch.cpp', 'kubernetes/dns_records.cpp', 'kubernetes/feed_reader.cpp', 'kubernetes/kubernetes_clusters.cpp',
  'lifecycle/adoption.cpp', 'lifecycle/first_configuration.cpp', 'lifecycle/handover.cpp', 'lifecycle/loader.cpp',
  'log/incidents.cpp', 'log/log.cpp',
  'metrics/metrics.cpp', 'metrics/metrics_process.cpp', 'metrics/metrics_report.cpp', 'metrics/metrics_vitals.cpp',
  'serving/answer_counts.cpp', 'serving/dns_front.cpp', 'serving/recent_clients.cpp',
  'teams/document_text.cpp', 'teams/team_etcd.cpp', 'teams/team_files.cpp', 'teams/team_history.cpp', 'teams/team_replica.cpp',
  'teams/team_store.cpp', 'teams/team_verification.cpp', 'teams/team_writer.cpp', 'http/team_routes.cpp', 'ctl/candidate_probes.cpp',
  'upgrade/inherited.cpp', 'upgrade/link.cpp', 'upgrade/running_status.cpp', 'upgrade/successor.cpp', 'upgrade/takeover.cpp',
  'zones/secondaries.cpp', 'zones/zone_versions.cpp',
  cpp_pch: '../config/pch/model.hpp',
  cpp_args: systemd_dep.found() ? ['-DHAVE_LIBSYSTEMD'] : [],
  dependencies: [version_dep, remote_files_dep, controller_dep, probes_dep, dns_dep, client_dep, systemd_dep, threads_dep,
    dependency('nlohmann_json', include_type: 'system'),
    dependency('ldns', include_type: 'system'),
    dependency('libmicrohttpd', include_type: 'system'),
    dependency('openssl', include_type: 'system'),
    dependency('prometheus-cpp-core', include_type: 'system'),
    dependency('spdlog', include_type: 'system'),
    dependency('sqlite3', include_type: 'system')])
daemon_dep = declare_dependency(link_with: daemon_lib,
  dependencies: [version_dep, remote_files_dep, controller_dep, probes_dep, dns_dep, threads_dep])

fairwayd = executable('fairwayd', 'main.cpp', dependencies: [daemon_dep, dependency('CLI11', include_type: 'system')],
  install: true, install_dir: get_option('sbindir'))

subdir('ctl')
