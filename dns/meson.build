dns_sources = files(
  'answers/answer.cpp', 'answers/ask.cpp', 'answers/client_sampler.cpp', 'answers/introduction.cpp', 'answers/proofs.cpp',
  'answers/resolution.cpp',
  'server/address_watch.cpp', 'server/rate_limit.cpp', 'server/server.cpp', 'server/sockets.cpp', 'server/tcp_answers.cpp',
  'server/tcp_connections.cpp', 'server/tcp_front.cpp', 'server/udp_outbox.cpp', 'server/udp_worker.cpp',
  'signing/canonical.cpp', 'signing/denial.cpp', 'signing/signer.cpp', 'signing/signing.cpp', 'signing/signing_clock.cpp',
  'signing/table_signing.cpp',
  'tables/address_hints.cpp', 'tables/alias_table.cpp', 'tables/client_tables.cpp', 'tables/name_table.cpp',
  'tables/network_table.cpp', 'tables/service_answers.cpp', 'tables/snapshot.cpp', 'tables/table_builder.cpp',
  'transfer/plain_zone.cpp', 'transfer/transfer.cpp', 'transfer/tsig.cpp', 'transfer/zone_copy.cpp', 'transfer/zone_listing.cpp',
  'transfer/zone_question.cpp',
  'wire/cookies.cpp', 'wire/edns.cpp', 'wire/folded_name.cpp', 'wire/message.cpp', 'wire/query.cpp', 'wire/siphash.cpp')
uv_dep = dependency('libuv', include_type: 'system')
dns_lib = static_library('dns', dns_sources, cpp_pch: '../config/pch/model.hpp', dependencies: [config_dep, threads_dep, uv_dep, dependency('openssl', include_type: 'system')])
dns_dep = declare_dependency(link_with: dns_lib, dependencies: [config_dep, threads_dep, uv_dep])
