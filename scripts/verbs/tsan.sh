# shellcheck shell=bash
# Builds preset `tsan` (ThreadSanitizer) and runs the tests with it: a data race fails the test that met it.
#
#   scripts/dev tsan [CTEST ARGUMENTS]     for example: scripts/dev tsan -R integration
#   scripts/dev tsan --build-only [CTEST ARGUMENTS], and then --no-build [CTEST ARGUMENTS]: the same in two steps
#
# Ends with ctest's summary and its exit code. The preset leaves out three labels: `models` and `checks`, which run no
# threads of ours (spin; the tree itself and helpers in Python), and `slow`, which injects faults for minutes;
# `BATON_BIN=$PWD/build/tsan/bin scripts/exactly_once.sh` runs such faults. Nothing is suppressed. Debian's
# libraries are not instrumented, but their locks are still seen. That is not enough for LevelDB, so its source is
# fetched from the machine's own Debian mirror and compiled. A run first names what ThreadSanitizer breaks.

step=both
case "${1:-}" in
  --build-only) step=build && shift ;;
  --no-build) step=run && shift ;;
esac
ctest=(ctest --preset tsan --exclude-regex '^integration/fence$')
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
    xargs -0 -n 4 -P "$(nproc)" clang++-19 -c -O1 -g1 -fPIC -fsanitize=thread -I. -DNDEBUG -DLEVELDB_PLATFORM_POSIX \
      -DHAVE_FDATASYNC -DHAVE_O_CLOEXEC -DHAVE_SNAPPY
  clang++-19 -shared ./*.o -lsnappy -o linked
  mv linked libleveldb.so
)

if [[ $step != run ]]; then
  install_packages build build-tests test package archive image
  install_node
  build_leveldb
  cmake --preset tsan --log-level=WARNING
  # Tests name the targets that they need as fixtures.
  needed="$("${ctest[@]}" "$@" --show-only=json-v1 |
    jq -r '[.tests[].properties[]? | select(.name == "FIXTURES_REQUIRED") | .value[]] | unique | join(" ")')"
  read -ra targets <<<"${needed:-all}"
  scripts/lib/build.py build/tsan "${targets[@]}"
fi
[[ $step != build ]] || exit 0
if [[ ! -e "$leveldb/libleveldb.so.1d" ]]; then
  echo "tsan.sh: LevelDB is not built, and with Debian's the tests report false races; run --build-only first" >&2
  exit 2
fi
cat <<'END'
skipped: integration/fence: a signal ends its waits in flock(), and ThreadSanitizer holds that signal back
skipped: unit/commands_test, "nobody passes while a fence is held": the same
skipped: unit/exec_test, "a command that the system does not start says why": vfork() becomes fork(), and errno is lost
END
# Report both stacks, and keep a longer history per thread than the default.
export TSAN_OPTIONS="second_deadlock_stack=1:history_size=4:${TSAN_OPTIONS:-}"
exec "${ctest[@]}" --parallel "$(nproc)" "$@"
