# shellcheck shell=bash
# Runs today's programs on the data of each release, and lets the real programs of that release take it back.
#
#   scripts/dev go-back [VERSION...]                 all releases, or these
#   scripts/dev go-back --build-only [VERSION...]    only builds their programs
#
# A release is built once from git history, into ${XDG_CACHE_HOME:-~/.cache}/baton/releases/VERSION/bin. Exit 1 when
# anything failed. BATON_BIN names a folder of today's binaries to use instead of building.

build_only=no versions=()
for argument in "$@"; do
  if [[ "$argument" == --build-only ]]; then build_only=yes; else versions+=("$argument"); fi
done
[[ ${#versions[@]} != 0 ]] || versions=("${RELEASES[@]}")
for version in "${versions[@]}"; do
  build_programs_of "$version"
done
[[ $build_only == no ]] || exit 0

install_servers smoke test
use_release_binaries
code=0
for version in "${versions[@]}"; do
  echo "Going back to $version"
  /usr/bin/python3 -m pytest --no-skips -v tests/integration/releases/go_back_test.py -k "$version" || code=1
done
exit $code
