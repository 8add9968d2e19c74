#!/usr/bin/env bash
# Installs what is missing, builds preset `ci` (sanitizers, warnings are errors) and runs the tests. The slow cases with
# real daemons are left to scripts/campaign.sh.
#
#   scripts/test.sh [CTEST ARGUMENTS]     for example: scripts/test.sh -R integration
#
# Ends with ctest's summary and its exit code.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh

install_packages build build-tests
tools=(test lint package archive image)
# apt unpacks on one core, so the others compile meanwhile. The build below reports any error of theirs.
if [[ -n "$(missing_packages "${tools[@]}")" ]]; then
  (cmake --preset ci && exec scripts/lib/build.py build/ci baton_center_core) >/dev/null 2>&1 &
fi
status=0
install_packages "${tools[@]}" && install_node || status=$?
wait
[[ $status == 0 ]] || exit $status
cmake --preset ci
exec scripts/lib/run_tests.py build/ci "$@"
