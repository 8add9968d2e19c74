#!/usr/bin/env bash
# Tests both ways to get Baton without a checkout: the Debian package and a clone of a git URL. Each
# runs the main job on a scratch machine (tests/integration/package/scratch_root.py), which needs
# root.
#
#   scripts/strangers.sh
#
# Builds preset release twice. Exit 1 when anything fails; 77 with "skipped: why": this machine cannot do it.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
use_release_binaries
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
install_packages package
export PYTHONDONTWRITEBYTECODE=1
tests/integration/package/package_test.py build/release
tests/integration/package/clone_test.py clang++-19 --whole
