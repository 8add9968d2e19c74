#!/usr/bin/env bash
# Measures `baton outbox run` with a PostgreSQL on this machine.
#
#   scripts/bench_outbox.sh [ROWS COMMITS]      default: 1300000 200
#
# `latency` makes COMMITS transactions of one row, and measures from just before each commit until a consumer has the
# task. `backlog` starts the relay after ROWS rows of 100 bytes were committed. It also gives the rate after the first
# million rows, when each new key pushes an old one out of the queue's window. Each prints one JSON line.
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
install_packages postgres
use_release_binaries
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 \
  exec scripts/lib/bench_outbox.py "${1:-1300000}" "${2:-200}"
