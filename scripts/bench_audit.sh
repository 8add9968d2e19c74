#!/usr/bin/env bash
# Measures how long `baton audit verify` takes per million entries.
#
#   scripts/bench_audit.sh [SECONDS]      default: 20
#
# Runs `baton bench cycle` on three managers for the given time, stops the center, verifies the
# history and looks up one task. Prints one JSON line. BATON_BIN names a folder of binaries to use
# instead of building.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
use_release_binaries
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/bench_audit.py "${1:-20}"
