# The test programs in C++. tests/programs.table says when each runs; `meson test` runs the unit and simulator tests alone.

# Debian's doctest is one header and tells only CMake of itself.
if not cpp.has_header('doctest/doctest.h')
  message('doctest is missing, so this build has no tests.')
  subdir_done()
endif
# It includes <ciso646> and uses __COUNTER__, and clang warns of both.
doctest_dep = declare_dependency(compile_args: cpp.get_id() == 'clang' ? ['-Wno-#warnings', '-Wno-c2y-extensions'] : [])

add_test_setup('default', is_default: true, env: {'FAIRWAY_ABORT_ON_MISTAKE': '1'})

join = [find_program('python3'), '-B', files('join.py'), '@INPUT@']

subdir('unit')
subdir('sim')
subdir('fuzz')
subdir('bench')
