#!/usr/bin/env bash
# Measures how Baton scales with the work. Checks every task and prints lines of JSON.
#
#   scripts/bench_scale.sh [drain] [steady] [crowd] [elections] [grow] [--managers 1] [--centers 1|3] [--replicas 1|3] [FLAGS]
#
# Without a part it runs all, in about half an hour. The part grow always has one copy.
#
#   drain    fills and drains backlogs: rates, and memory and disk per waiting task
#            --backlogs 100000,1000000,10000000  --runs 3
#   steady   an even load that passes snapshots and collection: p99.9, maximum, and every stall over 50 ms,
#            with the share of processor time that the host of a virtual machine withheld in that second.
#            A probe syncs a small file beside the daemons. A stall is `with` the `disk` if one such sync took half as long,
#            with the `machine` if the probe woke that late, and else with `nothing`, which points at Baton or at too high a rate
#            --seconds 600  --rate 50000
#   crowd    consumers wait, each on its own connection, and get four tasks each at 5,000 a second: latency, memory and
#            idle CPU. Unlike the library, they send no pings
#            --consumers 10000  --queues 1000  --idle-seconds 3
#   elections  three centers and three managers under full load: by how much the term rose, and how often a center
#            missed its leader
#            --seconds 600
#   grow     adds two centers to one with the largest of --backlogs waiting: the time until the second is `up`, and then
#            until the third votes. The third then leads while the backlog is drained
#
# The data is in TMPDIR. Exits 1 if a task was lost, doubled or corrupted, or one of the crowd got none.
# BATON_BIN names a folder of binaries to use instead of building, and BATON_LOAD a baton_load that is elsewhere.
set -euo pipefail
if [[ " $* " == *" -h "* || " $* " == *" --help "* ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export PYTHONDONTWRITEBYTECODE=1
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
install_packages run
scripts/lib/bench_scale.py --check "$@"
use_release_binaries baton_load
exec scripts/lib/bench_scale.py "$@"
