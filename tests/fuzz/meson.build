# The harnesses run with every compiler; with clang they are libFuzzer targets, too: ninja fuzz (best with
# -Db_sanitize=address,undefined), then BUILD/tests/fuzz/query_fuzz -runs=1000000 tests/fuzz/corpus/query
test('fuzz', executable('fuzz_test', 'fuzz_test.cpp', 'tcp_stream.cpp', 'zone_text.cpp',
  cpp_args: '-DFUZZ_CORPUS="' + meson.current_source_dir() / 'corpus' + '"',
  dependencies: [unit_dep, config_load_dep, dns_oracle_dep]),
  suite: 'unit', protocol: 'exitcode', timeout: 600)

if cpp.get_id() == 'clang'
  # The library's sources again, so that they carry the fuzzer's coverage.
  fuzzers = []
  foreach name, sources : {
    'query': ['query_world.cpp'],
    'tcp': ['query_world.cpp', 'tcp_stream.cpp'],
    'zone': ['zone_text.cpp', '../../config/load/service_binding.cpp', '../../config/load/zone_lines.cpp'],
  }
    fuzzers += executable(name + '_fuzz', name + '_fuzz.cpp', sources, '../unit/dns/oracle.cpp', dns_sources,
      cpp_args: '-fsanitize=fuzzer', link_args: '-fsanitize=fuzzer', build_by_default: false,
      dependencies: [config_load_dep, threads_dep, uv_dep, ldns_dep])
  endforeach
  alias_target('fuzz', fuzzers)
endif
