# The table of keys names the kinds of values without their scope, which no other source could bear (-Dunity=on).
schema_lib = static_library('config_schema', 'schema.cpp', 'schema_name_server.cpp', 'schema_checks.cpp', 'schema_services.cpp', dependencies: config_dep)
config_load_lib = static_library('config_load',
  'alerts.cpp', 'binding.cpp', 'check_kinds.cpp', 'checks.cpp', 'clients.cpp', 'countries.cpp', 'country_centers.cpp', 'client_classes.cpp', 'datacenters.cpp', 'document.cpp', 'dotted_names.cpp', 'endpoints.cpp', 'examples.cpp', 'expression.cpp', 'families.cpp', 'files.cpp', 'generate.cpp', 'generic_rdata.cpp', 'geoip.cpp', 'groups.cpp', 'idna.cpp', 'latency_map.cpp',
  'load.cpp', 'mapping.cpp', 'name_server.cpp', 'node.cpp', 'policy.cpp', 'programs.cpp', 'rdata.cpp', 'record_text.cpp', 'review.cpp', 'rules.cpp', 'service_binding.cpp', 'services.cpp',
  'settings.cpp', 'stateful_kinds_http.cpp', 'stateful_kinds_wire.cpp', 'shedding.cpp', 'switching.cpp', 'hooks.cpp', 'time_zone.cpp', 'values.cpp', 'yaml.cpp', 'zone_builder.cpp', 'zone_file.cpp', 'zone_lines.cpp',
  'whom.cpp', 'writing.cpp', 'zones.cpp', 'secret_file.cpp', 'text_file.cpp', 'user.cpp', 'cluster.cpp', 'key_file.cpp', 'transfer.cpp',
  'kubeconfig.cpp', 'kubernetes.cpp', 'heard.cpp', 'joined.cpp', 'joined_services.cpp', 'answer_limits.cpp', 'check_conflicts.cpp', 'check_keys.cpp',
  'acme.cpp', 'key_records.cpp', 'wildcards.cpp',
  'source.cpp', 'visit_log.cpp', 'measured_networks.cpp', 'probe_demand.cpp',
  cpp_pch: '../pch/model.hpp',
  dependencies: [config_dep, dependency('yaml-cpp', include_type: 'system'), dependency('ldns', include_type: 'system'), dependency('libidn2', include_type: 'system'), dependency('openssl', include_type: 'system'),
    dependency('libmaxminddb', include_type: 'system'), dependency('libpcre2-8', include_type: 'system')])
config_load_dep = declare_dependency(link_with: [config_load_lib, schema_lib], dependencies: config_dep)
