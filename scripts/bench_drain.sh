#!/usr/bin/env bash
# Measures `baton manager drain`, with one center and four managers.
#
#   scripts/bench_drain.sh [--megabytes 1000] [--replicas 3] [--rate 2000] [--seconds 5] [--move-rate SIZE]
#
# The first manager gets --megabytes of waiting tasks, and is drained. Two producers send --rate tasks a second between them:
# one begins at that manager, and one at another. Prints one line of JSON with the time of the drain, and with each producer's
# time from when a task was due until it was confirmed: in the --seconds before the drain, and during it.
# The data is in TMPDIR. BATON_BIN names a folder of binaries to use instead of building.
set -euo pipefail
if [[ " $* " == *" -h "* || " $* " == *" --help "* ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
[[ -z "${BATON_BIN:-}" ]] || BATON_BIN="$(realpath "$BATON_BIN")"
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
use_release_binaries
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/bench_drain.py "$@"
