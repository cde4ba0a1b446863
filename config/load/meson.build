# The table of keys names the kinds of values without their scope, which no other source could bear (-Dunity=on).
schema_lib = static_library('config_schema', 'schema.cpp', 'schema_name_server.cpp', 'schema_checks.cpp', 'schema_services.cpp', dependencies: config_dep)
config_load_lib = static_library('config_load',
  'alerts.cpp', 'binding.cpp', 'check_kinds.cpp', 'checks.cpp', 'clients/clients.cpp', 'clients/countries.cpp', 'clients/country_centers.cpp', 'clients/client_classes.cpp', 'datacenters.cpp', 'document.cpp', 'zones/dotted_names.cpp', 'endpoints.cpp', 'examples.cpp', 'expression.cpp', 'families.cpp', 'files.cpp', 'zones/generate.cpp', 'zones/generic_rdata.cpp', 'clients/geoip.cpp', 'groups.cpp', 'idna.cpp', 'clients/latency_map.cpp',
  'load.cpp', 'mapping.cpp', 'name_server.cpp', 'node.cpp', 'policy.cpp', 'programs.cpp', 'zones/rdata.cpp', 'zones/record_text.cpp', 'review.cpp', 'blind_spots.cpp', 'rules.cpp', 'zones/service_binding.cpp', 'services.cpp',
  'settings.cpp', 'stateful_kinds_http.cpp', 'stateful_kinds_wire.cpp', 'shedding.cpp', 'switching.cpp', 'hooks.cpp', 'standbys.cpp', 'unsafe_settings.cpp', 'time_zone.cpp', 'values.cpp', 'yaml.cpp', 'zones/zone_builder.cpp', 'zones/zone_file.cpp', 'zones/zone_lines.cpp',
  'clients/whom.cpp', 'writing.cpp', 'zones/zones.cpp', 'secret_file.cpp', 'text_file.cpp', 'user.cpp', 'cluster.cpp', 'zones/key_file.cpp', 'zones/transfer.cpp',
  'kubernetes/kubeconfig.cpp', 'kubernetes/kubernetes.cpp', 'kubernetes/heard.cpp', 'kubernetes/joined.cpp', 'kubernetes/joined_services.cpp', 'answer_limits.cpp', 'check_conflicts.cpp', 'check_keys.cpp',
  'zones/acme.cpp', 'zones/key_records.cpp', 'zones/wildcards.cpp',
  'teams/allowed_keys.cpp', 'teams/binder.cpp', 'teams/endpoints.cpp', 'teams/json_tree.cpp', 'teams/overlay.cpp', 'teams/records.cpp',
  'teams/section.cpp',
  'source.cpp', 'clients/visit_log.cpp', 'clients/measured_networks.cpp', 'probe_demand.cpp', 'certificate_names.cpp',
  cpp_pch: '../pch/model.hpp',
  dependencies: [config_dep, dependency('yaml-cpp', include_type: 'system'), dependency('ldns', include_type: 'system'), dependency('libidn2', include_type: 'system'), dependency('openssl', include_type: 'system'),
    dependency('libmaxminddb', include_type: 'system'), dependency('libpcre2-8', include_type: 'system'),
    dependency('nlohmann_json', include_type: 'system'), cpp.find_library('cctz', has_headers: 'cctz/time_zone.h')])
config_load_dep = declare_dependency(link_with: [config_load_lib, schema_lib], dependencies: config_dep)
