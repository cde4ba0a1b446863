# The harnesses run with every compiler; with clang they are libFuzzer targets, too: ninja fuzz (best with
# -Db_sanitize=address,undefined), then BUILD/tests/fuzz/query_fuzz -runs=1000000 tests/fuzz/corpus/query

# For each protocol of parsers.hpp: the parser's sources. Its seeds are in corpus/NAME, and are valid unless named invalid-*.
parsers = {
  'alertmanager': ['daemon/alerts/delivery.cpp'],
  'cassandra': ['probes/checks/cassandra_wire.cpp'],
  'http': ['probes/glue/http_response.cpp', 'probes/glue/encoding.cpp'],
  'json': ['config/json/value.cpp'],
  'kafka': ['probes/checks/kafka_wire.cpp'],
  'mongodb': ['probes/checks/mongodb_wire.cpp'],
  'mysql': ['probes/checks/mysql_wire.cpp', 'probes/checks/gtid.cpp', 'probes/glue/digest.cpp'],
  'node': ['daemon/cluster/messages.cpp', 'daemon/json/records.cpp', 'daemon/json/shared_records.cpp'],
  'proxy': ['dns/answers/introduction.cpp'],
  'resp': ['probes/checks/resp.cpp'],
  'team': ['config/load/teams/allowed_keys.cpp', 'config/load/teams/binder.cpp', 'config/load/teams/endpoints.cpp',
    'config/load/teams/json_tree.cpp', 'config/load/teams/records.cpp', 'daemon/teams/document_text.cpp'],
}
harnesses = []
foreach name, sources : parsers
  harnesses += name + '_input.cpp'
endforeach

test('fuzz', executable('fuzz_test', 'fuzz_test.cpp', 'tcp_stream.cpp', 'zone_text.cpp', harnesses, '../../daemon/alerts/delivery.cpp',
  '../../daemon/teams/document_text.cpp',
  cpp_args: '-DFUZZ_CORPUS="' + meson.current_source_dir() / 'corpus' + '"',
  dependencies: [unit_dep, config_load_dep, dns_oracle_dep, controller_dep, probes_dep]),
  suite: 'unit', protocol: 'exitcode', timeout: 600)

if cpp.get_id() == 'clang'
  # The library's sources again, so that they carry the fuzzer's coverage. The linker takes these and not those of a unity object.
  fuzzer_link_args = ['-fsanitize=fuzzer', '-Wl,--allow-multiple-definition']
  fuzzers = []
  foreach name, sources : {
    'query': ['query_world.cpp'],
    'tcp': ['query_world.cpp', 'tcp_stream.cpp'],
    'zone': ['zone_text.cpp', '../../config/load/zones/service_binding.cpp', '../../config/load/zones/zone_lines.cpp'],
  }
    fuzzers += executable(name + '_fuzz', name + '_fuzz.cpp', sources, '../unit/dns/oracle.cpp', dns_sources,
      cpp_args: '-fsanitize=fuzzer', link_args: fuzzer_link_args, build_by_default: false,
      dependencies: [config_load_dep, threads_dep, uv_dep, ldns_dep])
  endforeach
  foreach name, sources : parsers
    paths = []
    foreach source : sources
      paths += meson.project_source_root() / source
    endforeach
    fuzzers += executable(name + '_fuzz', 'parser_fuzz.cpp', name + '_input.cpp', paths,
      cpp_args: ['-fsanitize=fuzzer', '-DFUZZ_HARNESS=check_' + name], link_args: fuzzer_link_args, build_by_default: false,
      dependencies: [json_dep, dependency('libbson-1.0', include_type: 'system'), dependency('libbrotlidec'),
        dependency('libcrypto'), dependency('zlib')])
  endforeach
  alias_target('fuzz', fuzzers)
endif
