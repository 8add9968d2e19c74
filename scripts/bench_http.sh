#!/usr/bin/env bash
# Measures the cost of HTTP against baselines from the same run.
#
#   scripts/bench_http.sh [--runs N] [--seconds N] [PART...]      default: 5 runs of 3 s, all parts
#
#   direct    produce, batches of 100 and claim + complete by wrk with 64 connections, beside the native client
#   proxy     the same through HAProxy with one, two and three managers
#   reads     a read that needs no center, beside nginx with the same body
#   watched   the cycle of `baton bench` alone, with the requests of an open page, and with 100 event streams besides
#   stalls    how long the costliest requests within the limits keep a manager from answering others
#
# Prints medians and ranges. BATON_BIN names a folder of binaries to use instead of building.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
install_packages bench
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
use_release_binaries
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/bench_http.py "$@"
