# shellcheck shell=bash
# Finds GCC, CMake and Node.js, which Debian has only in versions that are too old. A tool on the PATH is used if it is new
# enough. Otherwise micromamba installs it from conda-forge into the user's cache.

baton_tools="${XDG_CACHE_HOME:-$HOME/.cache}/baton/tools"
# A script that another one starts must keep the order of the PATH that it was given.
[[ ":$PATH:" == *":$baton_tools/bin:"* ]] || export PATH="$baton_tools/bin:$PATH"

# has_version OLDEST COMMAND...: the command prints its version as the first number with a dot.
has_version() {
  [[ "$("${@:2}" 2>/dev/null)" =~ [0-9]+(\.[0-9]+)+ ]] && printf '%s\n' "$1" "${BASH_REMATCH[0]}" | sort --check=quiet --version-sort
}

# fetch_tool NAME VERSION PACKAGE PROGRAM...: installs the package, and puts these of its programs on the PATH. Each tool
# has a folder of its own, so that a build finds none of the libraries that the others bring.
fetch_tool() {
  local program
  if ! command -v micromamba >/dev/null; then
    echo "error: Baton needs $1 $2 or later. Put it on your PATH, or install micromamba, with which this script fetches it."
    echo 'Read on under "The tools" in docs/guides/install.md.'
    return 1
  fi
  echo "Installing $1 $2 from conda-forge into $baton_tools"
  micromamba create --quiet --yes --prefix "$baton_tools/$3" --override-channels --channel conda-forge "$3=$2" || return
  mkdir -p "$baton_tools/bin"
  for program in "${@:4}"; do ln -sf "../$3/bin/$program" "$baton_tools/bin/"; done
  hash -r
} >&2

# By itself, conda-forge's GCC sees only an old C library of its own, and none of Debian's libraries. Its C++ library
# must still come before Debian's.
fetch_gcc() {
  local program system
  fetch_tool GCC 16 gxx || return
  system="$(uname -m)-linux-gnu"
  for program in cc gcc c++ g++; do
    printf '#!/usr/bin/env bash\nexec %q --sysroot=/ -B%q -B/usr/lib/%s -idirafter /usr/include/%s "$@"\n' \
      "$baton_tools/gxx/bin/$program" "$baton_tools/gxx/lib" "$system" "$system" >"$baton_tools/bin/$program"
    chmod +x "$baton_tools/bin/$program"
  done
}

install_toolchain() {
  local status=0
  has_version 16 g++-16 -dumpfullversion || has_version 16 g++ -dumpfullversion || fetch_gcc || status=1
  has_version 4.4 cmake --version || fetch_tool CMake 4.4 cmake cmake cpack ctest || status=1
  return $status
}

install_node() {
  { has_version 26 node --version && command -v npm >/dev/null; } || fetch_tool Node.js 26 nodejs node npm npx
}
