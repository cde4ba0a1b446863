ctl_lib = static_library('ctl', 'answers.cpp', 'client.cpp', 'delegation.cpp', 'follow_switch.cpp', 'terminal.cpp', 'key_steps.cpp',
  'replace_secret.cpp', 'report_markdown.cpp',
  dependencies: [json_dep, config_load_dep, client_dep])
ctl_dep = declare_dependency(link_with: ctl_lib, dependencies: [json_dep, config_dep])

fairwayctl = executable('fairwayctl',
  'approve.cpp',
  'check_config.cpp',
  'check_delegation.cpp', 'dns_client.cpp',
  'cluster.cpp', 'commands.cpp', 'daemon_user.cpp',
  'explain.cpp',
  'failback.cpp',
  'failover.cpp',
  'history.cpp',
  'latency.cpp', 'latency_map.cpp', 'latency_map_file.cpp', 'latency_map_log.cpp', 'main.cpp', 'names.cpp',
  'overrides.cpp',
  'preflight.cpp', 'rejoin.cpp',
  'reload.cpp', 'report.cpp',
  'status.cpp', 'status_brief.cpp', 'status_wide.cpp', 'status_votes.cpp', 'switch.cpp',
  'upgrade.cpp', 'version.cpp', 'weight.cpp', 'what_if.cpp', 'drill.cpp', 'zone.cpp', 'key.cpp', 'zone_servers.cpp', 'kubernetes.cpp',
  dependencies: [version_dep, remote_files_dep, ctl_dep, dependency('CLI11', include_type: 'system'),
    dependency('ldns', include_type: 'system'),
    dependency('nlohmann_json', include_type: 'system')],
  cpp_pch: '../../config/pch/model.hpp', install: true)
