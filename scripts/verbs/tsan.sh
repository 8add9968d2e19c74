# shellcheck shell=bash
# Builds and runs C++ tests with ThreadSanitizer, in build/tsan. The suites `tsan` also run real daemons with it.
#
#   scripts/dev tsan [CTEST ARGUMENT...]        for example: scripts/dev tsan -R unit/net
#   scripts/dev tsan --build-only TARGET...
#
# Nothing is suppressed. Debian's libraries are not instrumented, but their locks are still seen. That is not enough for LevelDB,
# so its source is fetched from the machine's own Debian mirror and compiled. Three cases cannot run under ThreadSanitizer:
#   "nobody passes while a fence is held"                  ThreadSanitizer holds back the signal that ends a wait in flock()
#   "a command that the system does not start says why"    vfork() becomes fork(), and errno is lost
#   "terminate reaches a command that is only just starting"   after fork(), the signal can come before setsid()

leveldb="$PWD/build/tsan/leveldb"  # the preset's programs look here before they take Debian's

# Compiles the installed LevelDB's source with the installed headers, under the name by which programs ask for it.
build_leveldb() (
  version="$(dpkg-query -W -f '${source:Version}' libleveldb-dev)"
  work="$leveldb/source-$version"
  mkdir -p "$work"
  ln -sf "$work/libleveldb.so" "$leveldb/libleveldb.so.1d"
  [[ ! "$work/libleveldb.so" -nt scripts/verbs/tsan.sh ]] || exit 0
  cd "$work"
  [[ -d db ]] || download_source leveldb "$version" >&2
  tar -xf leveldb_*.orig.tar.* --strip-components=1
  find db table util helpers -name '*.cc' ! -name '*test*' ! -name '*windows*' ! -name leveldbutil.cc -print0 |
    xargs -0 -n 4 -P "$(nproc)" clang++-22 -c -O1 -g1 -fPIC -fsanitize=thread -I. -DNDEBUG -DLEVELDB_PLATFORM_POSIX \
      -DHAVE_FDATASYNC -DHAVE_O_CLOEXEC -DHAVE_SNAPPY
  clang++-22 -shared ./*.o -lsnappy -o linked
  mv linked libleveldb.so
)

install_toolchain
install_packages build build-tests sanitizers
install_node
build_leveldb
cmake --preset tsan --log-level=WARNING
[[ "${1:-}" != --build-only ]] || exec scripts/lib/build.py build/tsan "${@:2}"
mapfile -t targets < <(targets_of_tests build/tsan "$@")
[[ ${#targets[@]} != 0 ]] || usage_error "no C++ test matches '$*'"
scripts/lib/build.py build/tsan "${targets[@]}"
# Report both stacks, and keep a longer history per thread than the default.
export TSAN_OPTIONS="second_deadlock_stack=1:history_size=4:${TSAN_OPTIONS:-}"
exec ctest --preset tsan --parallel "$(nproc)" "$@"
