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
controller_lib = static_library('controller', 'controller.cpp', 'incident_steps.cpp', 'publisher.cpp', 'alerts/alarm_ledger.cpp',
  'controller_alarms.cpp', 'controller_drill.cpp', 'controller_store.cpp',
  'cluster/messages.cpp', 'cluster/peers.cpp', 'cluster/runbook_right.cpp', 'cluster/shared_records.cpp', 'cluster/shared_text.cpp',
  dependencies: [async_dep, json_dep])
controller_dep = declare_dependency(link_with: controller_lib, dependencies: [async_dep, json_dep])

subdir('client')

systemd_dep = dependency('libsystemd', include_type: 'system', required: false)

# Each foreign library is included by one source.
page_assets = custom_target('assets.cpp', output: 'assets.cpp', capture: true,
  input: ['page/style.css', 'page/live.js', 'page/icon.svg'],
  command: [find_program('python3'), '-B', files('page/embed.py'), 'style_css=@INPUT0@', 'live_js=@INPUT1@', 'icon_svg=@INPUT2@'])

daemon_lib = static_library('daemon', page_assets,
  'daemon.cpp', 'answer_counts.cpp', 'recent_clients.cpp', 'dns_front.cpp', 'first_configuration.cpp', 'handover.cpp', 'loader.cpp', 'own_alarms.cpp', 'recorder.cpp',
  'alerts/alerts.cpp', 'alerts/alertmanager.cpp', 'alerts/incident_message.cpp', 'alerts/sender.cpp',
  'alerts/webhook.cpp',
  'base/descriptors.cpp', 'base/first_process.cpp', 'base/memory.cpp', 'base/notify.cpp', 'base/refusals.cpp', 'base/sockets.cpp',
  'files/file_watch.cpp', 'files/prospect.cpp', 'files/served.cpp',
  'hooks/child.cpp', 'hooks/helper.cpp', 'hooks/helper_messages.cpp', 'hooks/journal.cpp', 'hooks/link.cpp',
  'http/control_api.cpp', 'http/routes.cpp', 'http/events.cpp', 'http/guests.cpp', 'http/history.cpp', 'http/hosts.cpp',
  'http/idempotency.cpp', 'http/latency_routes.cpp', 'http/listeners.cpp', 'http/preview_routes.cpp', 'http/pages.cpp', 'http/push_routes.cpp',
  'http/remote_control.cpp', 'http/response_queue.cpp', 'http/server.cpp', 'http/status_routes.cpp', 'http/zone_routes.cpp',
  'json/explained.cpp', 'json/requests.cpp', 'json/state_words.cpp',
  'log/log.cpp', 'metrics.cpp', 'metrics_report.cpp', 'metrics_process.cpp', 'metrics_vitals.cpp', 'report/newest_report.cpp', 'report/strangers.cpp',
  'page/html.cpp', 'page/incidents.cpp', 'page/overview.cpp', 'page/service.cpp', 'page/watched.cpp',
  'store/carried_counters.cpp', 'store/journal_db.cpp', 'store/journal_reader.cpp', 'store/learner.cpp', 'store/sqlite.cpp', 'store/state_db.cpp',
  'store/storage.cpp',
  'upgrade/inherited.cpp', 'upgrade/link.cpp', 'upgrade/running_status.cpp', 'upgrade/successor.cpp', 'upgrade/takeover.cpp', 'page/sites.cpp',
  'page/switch_events.cpp', 'page/recent_events.cpp',
  'page/alarm_reference.cpp', 'page/decisions.cpp', 'page/services.cpp', 'page/service_groups.cpp', 'page/service_table.cpp',
  'cluster/neighbours.cpp', 'cluster/tls_streams.cpp', 'log/incidents.cpp', 'cluster/etcd.cpp', 'page/name_servers.cpp',
  'operators.cpp', 'base/replace_file.cpp', 'store/serials.cpp', 'store/standing_text.cpp', 'secondaries.cpp',
  'kubernetes/feed_reader.cpp', 'kubernetes/cluster_watch.cpp', 'kubernetes_clusters.cpp', 'zone_versions.cpp', 'adoption.cpp',
  'evidence_log.cpp', 'report/journal_gaps.cpp', 'report/past_events.cpp', 'report/incident_report.cpp', 'http/report_routes.cpp',
  'kubernetes/dns_records.cpp', 'http/external_dns.cpp', 'report/first_answers.cpp',
  'alerts/delivery.cpp', 'alerts/muted_routes.cpp', 'alerts/test_page.cpp', 'http/test_page_route.cpp',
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
