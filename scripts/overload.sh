#!/usr/bin/env bash
# Checks that an overloaded cluster recovers by itself and that no consumer loses a claim.
#
#   scripts/overload.sh [--consumers N] [--seconds N] [herd] [surge] [flood] [limit]      default: all, 5000, 60
#
# herd:  N consumers hold a task each; the only manager is killed and started again, and all reconnect at once.
#        Goal: 99 of 100 are back within 10 s, and no claim is lost.
# surge: offers twice the sustainable rate for --seconds, then 80 % of it. Like the library, producers hold
#        back what does not fit into their windows.
#        Goals: completions stay at 90 % of the sustainable rate; no ack is refused; within 10 s after the surge, 95 %
#        of the lower rate is confirmed and completed.
# flood: the same with producers that hold nothing back, so that the manager refuses the surplus.
#        Further goal: 99 of 100 refusals arrive within 20 ms.
# limit: like surge, on a queue whose max_tasks is a second of work. The goals are those of flood.
#
# Real daemons on loopback; prints one JSON line each. Exit 1 when a goal is missed. BATON_BIN names a folder of
# binaries to use instead of building.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
use_release_binaries herd surge
# The client and the manager need thousands of file descriptors.
ulimit -n "$(ulimit -Hn)"
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/overload.py "$@"
