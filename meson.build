project('fairway', 'cpp',
  version: '0.7.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0',
  default_options: ['cpp_std=none', 'warning_level=3', 'buildtype=debugoptimized',
                    'b_ndebug=false', 'b_lundef=false', 'b_pch=false'])

# Sanitizers are Meson's own: -Db_sanitize=address,undefined or -Db_sanitize=thread.
# Fuzz targets are built wherever the compiler is clang: ninja fuzz
cpp = meson.get_compiler('cpp')
# Clang uses the standard library of GCC, so its version decides for both compilers.
gcc_release = cpp.get_define('_GLIBCXX_RELEASE', prefix: '#include <version>')
if not gcc_release.version_compare('>=16')
  error('Fairway needs GCC 16 or later, or clang with its standard library. See docs/install.md.')
endif
# The Meson of Debian 12 does not accept this standard for cpp_std.
add_project_arguments('-std=c++23', language: 'cpp')
add_project_arguments(cpp.get_supported_arguments(
  '-Wshadow', '-Wconversion', '-Wno-sign-conversion', '-Wnon-virtual-dtor', '-Woverloaded-virtual',
  '-Wimplicit-fallthrough', '-Wno-missing-field-initializers'), language: 'cpp')
# When it optimizes, g++ takes the contents of std::optional for uninitialized. Clang and the sanitizers check them.
add_project_arguments(cpp.get_supported_arguments('-Wno-maybe-uninitialized'), language: 'cpp')
# With -Dunity=on several sources are read as one, which halves the time to build. What they keep to themselves then looks as if it
# came from a header, or as if a name hid it.
if get_option('unity') != 'off'
  add_project_arguments(cpp.get_supported_arguments('-Wno-subobject-linkage', '-Wno-shadow'), language: 'cpp')
endif
# Meson compiles static libraries with -fPIC, under which g++ inlines no function that a shared library could replace.
if get_option('b_staticpic')
  add_project_arguments(cpp.get_supported_arguments('-fno-semantic-interposition'), language: 'cpp')
endif

root = include_directories('.')
threads_dep = dependency('threads')

# One static library a folder, in the order in which they may include each other (ARCHITECTURE.md).
subdir('config')
subdir('policies')
subdir('probes')
subdir('dns')
subdir('daemon')
subdir('packaging')
# The programs find the shipped hooks relative to themselves, also before they are installed.
run_command('sh', '-c', 'mkdir -p "$0" && ln -sfn "$1" "$0/fairway"', meson.project_build_root() / 'libexec',
  meson.project_source_root() / 'packaging' / 'runbooks', check: true)
subdir('tests')
