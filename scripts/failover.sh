#!/usr/bin/env bash
# Measures the gaps when a center, a manager or a whole machine fails or is sick.
#
#   scripts/failover.sh [kill] [pause] [transfer] [--count 30] [--rate 2000]      the default; under 2 minutes
#   scripts/failover.sh [manager] [machine] [catch-up] [restart] [--megabytes 1000] [--backlog 1000000]
#   scripts/failover.sh sick                                                      2 minutes; needs root, or exits with 77
#
# With kill, pause and transfer, the leader of three centers is killed, is paused or hands over.
# Each fault strikes a run of --rate evenly spaced tasks a second through three managers. Its gap is the longest time from
# when a task was due until a consumer had it. The old leader comes back during another run, whose gap is shown as `return`.
#
# The next four have three centers and three copies, and `baton produce` sends --rate tasks a second:
#
#   manager    kills the producer's manager, --count times. `producers` is the longest time from when a task was due until it was
#              confirmed. `tasks` lasts from the kill until a worker has a task that waited at that manager
#   machine    the same, and kills the leading center at the same moment
#   catch-up   a manager returns after --megabytes were stored without it: MB/s, and the producers' p99 before and meanwhile
#   restart    with --backlog tasks waiting: the time until a killed manager leads again, and from a start of all to the first task
#
# `sick` stands for the next five. Each strikes one of three machines, the one whose center leads, once and for 15 s. A producer
# begins at that machine with 50 tasks a second, and a consumer at the next; both know all addresses. The figures are the longest
# gap in deliveries, and the median time from produce to delivery of the tasks that are due from 8 to 12 s after the fault began.
#
#   sick-full-disk     its disk has less free space than --disk-free-min
#   sick-slow-disk     its syncs take 0.7 s
#   sick-broken-link   it is cut off from the consumer's machine
#   sick-narrow-link   its manager can send 2 MB/s to each other one, and gets 3 MB for each of 12 topics that it leads
#   sick-wrong-clock   its clock jumps a year ahead
#
# Ends with a table and one line of JSON. The data is in TMPDIR. Exits 1 if a task was lost, doubled or corrupted.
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
scripts/lib/failover.py --check "$@"
if [[ "$*" == *sick* ]]; then
  # shellcheck source=scripts/lib/rig.sh
  source scripts/lib/rig.sh
  require_rig
fi
use_release_binaries baton_load
exec scripts/lib/failover.py "$@"
