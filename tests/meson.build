# The test programs in C++. tests/programs.table says when each runs; `meson test` runs the unit and simulator tests alone.

# Debian's doctest is one header and tells only CMake of itself.
assert(cpp.has_header('doctest/doctest.h'), 'doctest-dev is missing: packaging/install-packages build')
doctest_dep = declare_dependency()

join = [find_program('python3'), '-B', files('join.py'), '@INPUT@']

subdir('unit')
subdir('sim')
subdir('fuzz')
subdir('bench')
