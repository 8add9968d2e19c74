# shellcheck shell=bash
# Runs the Raft driver's tests and the simulation against C-Raft with its asserts and ASan; Debian's library has neither.
#
#   scripts/dev raft-asserts [--seeds A..B] [--only test|sim] [--library-only | --build-only | --no-build]
#
# Gets the source of the installed C-Raft from the machine's own Debian mirror, without changing apt's sources, and compiles
# it into ~/.cache/baton/raft. Builds preset ci with it in build/raft-asserts. Then runs raft_test, and baton_sim with 3 and
# with 5 centers over the seeds (1..100). Exits 1 if one of them fails, and 77 if the source cannot be had.

seeds=1..100 only="" step=all tree=build/raft-asserts
while [[ $# -gt 0 ]]; do
  case "$1 ${2:-}" in
    "--seeds "[0-9]*..[0-9]*) seeds="$2" && shift ;;
    "--only test" | "--only sim") only="$2" && shift ;;
    "--library-only "* | "--build-only "* | "--no-build "*) step="$1" ;;
    *)
      echo "cannot use '${*:1:2}'; --help shows how it is used" >&2
      exit 2
      ;;
  esac
  shift
done

# Compiles all but libuv's part and the test fixture. The installed header keeps the structs as Baton sees them.
build_library() (
  work="$(mktemp -d "$cache/build.XXXXXX")"
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  if [[ ! -d "$cache/source" ]]; then
    why="$(download_source raft "$version")" || skip "$why"
    mkdir source
    tar -xf raft_*.orig.tar.* -C source --strip-components=1
    cp /usr/include/raft.h source/include/
    mv -T source "$cache/source"
  fi
  find "$cache/source/src" -name '*.c' ! -name 'uv*' ! -name fixture.c -print0 |
    xargs -0 clang-22 -c -std=c11 -D_GNU_SOURCE -DV0_ENABLED -O1 -g -fPIC -fsanitize=address -fno-omit-frame-pointer
  ar rcs libraft.a ./*.o
  mv libraft.a "$library"
)

if [[ $step != --no-build ]]; then
  install_toolchain
  install_packages build build-tests sanitizers
fi
version="$(dpkg-query -W -f '${source:Version}' libraft-dev)"
cache="${XDG_CACHE_HOME:-$HOME/.cache}/baton/raft/$version"
library="$cache/libraft.a"
if [[ $step == --no-build ]]; then
  [[ -e "$library" ]] || skip "there is no C-Raft with asserts; a run without --no-build makes it, or says why it cannot"
else
  mkdir -p "$cache"
  [[ "$library" -nt scripts/verbs/raft_asserts.sh ]] || build_library
  echo "C-Raft with asserts: $library"
  [[ $step != --library-only ]] || exit 0
  cmake --preset ci -B "$tree" --log-level=WARNING "-DBATON_RAFT_LIBRARY=$library"
  scripts/lib/build.py "$tree" raft_test baton_sim
  [[ $step != --build-only ]] || exit 0
fi

# run PROGRAM ARGUMENT...: a program that got Debian's library after all would pass, and prove nothing.
failed=0
run() {
  echo "$tree/bin/$*"
  if ! grep -qaF "$cache/source/src/" "$tree/bin/$1"; then
    echo "error: $tree/bin/$1 is not linked with $library" >&2
    exit 1
  fi
  "$tree/bin/$1" "${@:2}" || failed=1
}
[[ $only == sim ]] || run raft_test
if [[ $only != test ]]; then
  run baton_sim --centers 3 --seeds "$seeds"
  run baton_sim --centers 5 --seeds "$seeds"
fi
exit $failed
