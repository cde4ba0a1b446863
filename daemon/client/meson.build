client_lib = static_library('client', 'client.cpp', 'destination.cpp', 'session.cpp',
  dependencies: [probes_dep, threads_dep, dependency('libcurl', include_type: 'system')])
client_dep = declare_dependency(link_with: client_lib, dependencies: [probes_dep, threads_dep])
