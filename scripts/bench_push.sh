#!/usr/bin/env bash
# Measures how many POSTs a second `baton consume --post` sends to an nginx on this machine, and completes.
#
#   scripts/bench_push.sh [TASKS]      default: 50000
#
# Each run empties a queue of TASKS tasks of 256 bytes, or of fewer if it sends under 64 at once, and prints one JSON line.
# BATON_BIN names a folder of binaries to use instead of building.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
install_packages bench
use_release_binaries
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 no_proxy=127.0.0.1 \
  exec scripts/lib/bench_push.py "${1:-50000}"
