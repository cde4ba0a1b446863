config_lib = static_library('config',
  'address.cpp', 'check.cpp', 'class_table.cpp', 'comparison.cpp', 'diagnostics.cpp', 'difference.cpp', 'enclosing.cpp', 'encoding.cpp', 'limits.cpp', 'model.cpp', 'name.cpp', 'probe_spec.cpp',
  'check_types.cpp', 'record.cpp', 'system/raw_address.cpp', 'system/text_file.cpp', 'text.cpp', 'time.cpp', 'title.cpp', 'sentence.cpp', 'zone_key.cpp', 'kubernetes.cpp',
  'json/value.cpp', 'secondary_limits.cpp', 'message.cpp', 'probe_cost.cpp', 'clients.cpp', 'url.cpp', 'team.cpp',
  include_directories: root, dependencies: [dependency('nlohmann_json', include_type: 'system'),
    dependency('libcurl', include_type: 'system'), dependency('libcrypto', include_type: 'system')])
config_dep = declare_dependency(link_with: config_lib, include_directories: root)

subdir('load')
