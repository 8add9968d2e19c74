#!/usr/bin/env bash
# Runs today's programs on the data of each release, and lets the real programs of that release take it back.
#
#   scripts/go_back.sh [VERSION...]                 all releases, or these
#   scripts/go_back.sh --build-only [VERSION...]    only builds their programs
#
# A release is built once from git history, into ${XDG_CACHE_HOME:-~/.cache}/baton/releases/VERSION/bin. Exit 1 when
# anything failed. BATON_BIN names a folder of today's binaries to use instead of building.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
[[ -z "${BATON_BIN:-}" ]] || BATON_BIN="$(realpath "$BATON_BIN")"
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/old_programs.sh
source scripts/lib/old_programs.sh
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh

build_only=no versions=()
for argument in "$@"; do
  if [[ "$argument" == --build-only ]]; then build_only=yes; else versions+=("$argument"); fi
done
[[ ${#versions[@]} != 0 ]] || versions=("${RELEASES[@]}")
for version in "${versions[@]}"; do
  build_programs_of "$version"
done
[[ $build_only == no ]] || exit 0

# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
install_packages postgres
use_release_binaries
code=0
for version in "${versions[@]}"; do
  echo "Going back to $version"
  BATON_OLD_BIN="$(programs_of "$version")" PYTHONDONTWRITEBYTECODE=1 tests/integration/releases/go_back_test.py || code=1
done
exit $code
