#!/usr/bin/env bash
# Measures schedules, and prints lines of JSON. The part kills takes about three minutes, and the others together under two.
#
#   scripts/bench_schedules.sh [PART...] [FLAGS]
#
# Without a part it runs all. Lateness is the time from when a run is due until `baton consume` has printed it.
#
#   lateness  with one schedule that is due every second, and with many that are due in the same millisecond every 3 s.
#             There is one center and one manager
#             --due 10000  --seconds 12
#   failover  the lateness of the runs that are due in the 2 s after the leading center is killed, or a manager. The daemon
#             stays down until they have arrived. There are three centers, and three managers with three copies
#             --rounds 3 of each kind
#   kills     the runs that are doubled or lost in the same cluster, while 50 schedules are due about once a second.
#             Each kill hits the leading center, a manager, or both
#             --kills 100  --seed N
#   restart   from the start of a killed manager or center until it is ready, and until a run arrives that became due while
#             it was down. There is one center and one manager, without and with many other schedules
#             --schedules 100000
#
# The data is in TMPDIR. Exits 1 if a run was doubled, lost or early.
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
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
install_packages run
use_release_binaries
tests="$PWD/tests/integration"
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/bench_schedules.py "$@"
