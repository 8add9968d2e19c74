#!/usr/bin/env bash
# Measures the cost of task options: the ledger's memory and time, and a cluster's full cycle with
# ordering, fairness or idempotency keys or many delayed tasks, compared with the plain cycle.
#
#   scripts/bench_life.sh [SECONDS DELAYED]      default: 5 1000000
#
# Measures the ledger alone (tests/bench/life_bench.cc, medians of 5), then a center with three managers (SECONDS per
# cycle, medians of 3), and prints one JSON line. BATON_BIN names a folder of binaries to use instead of building.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
use_release_binaries life_bench
"$BATON_BIN/life_bench"
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/bench_life.py "${1:-5}" "${2:-1000000}"
