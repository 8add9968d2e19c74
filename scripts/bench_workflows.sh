#!/usr/bin/env bash
# Measures workflows beside Temporal's development server, and the accuracy of rate limits. Takes about six minutes.
#
#   scripts/bench_workflows.sh [--runs 3] [--seconds 4] [--slots 64] [--sleepers 1000000] [--keys 10000] [--window 60] [PART...]
#
#   steps    steps a second with --slots workflows of ten steps at a time, and the time of a lone one from send to result
#   memory   the daemons' anonymous memory with --sleepers workflows that have saved three steps and sleep for a week
#   signal   the time from sending a signal to the line after `wait` in a suspended workflow
#   rates    the claims of five rate-limited queues with --keys fairness keys each, in the same --window seconds after the first burst
#
# The default is all parts. steps and signal run in turns, each time on a new server, and print medians and ranges.
# Too many workflows at a time can slow a server, so JavaScript also tries an eighth of --slots, and the better rate counts.
#
# Both servers keep one copy, and sync before they confirm. Temporal has an SQLite file in WAL mode, lifted rate limits, eager
# starts and eager activities. Like a step of Baton, an ordinary activity is saved before the next begins. Local activities are
# saved together at the end of a workflow task, so a crash repeats all ten. The development server has one history shard, and
# does not show what a production cluster of Temporal can do.
#
# The data is in TMPDIR, which should be on a disk. Temporal needs micromamba, and Node.js 20.3 or later.
# BATON_BIN names a folder of binaries to use instead of building.
set -euo pipefail
if [[ " $* " == *" -h "* || " $* " == *" --help "* ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
[[ -z "${BATON_BIN:-}" ]] || BATON_BIN="$(realpath "$BATON_BIN")"
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
# shellcheck source=scripts/lib/conda.sh
source scripts/lib/conda.sh
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
install_servers bench-packages
install_temporal
use_release_binaries
tests="$PWD/tests/integration"
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/bench_workflows.py "$@"
