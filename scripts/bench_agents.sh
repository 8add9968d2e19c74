#!/usr/bin/env bash
# Measures agents on a new cluster of a center and three managers.
#
#   scripts/bench_agents.sh [PART...]      default: all parts, about five minutes
#
#   failover     from kill -9 of an agent to the start of its task on another one
#   migration    from `baton task migrate` to the start on the other agent, with a checkpoint of 1 MiB
#   starts       tasks per second of one agent with four slots that runs `true`, beside GNU parallel
#   lines        lines per second from a task's output to `baton task logs -f` at another manager
#   heartbeats   what 1,000 idle agents cost the center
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
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/bench_agents.py "$@"
