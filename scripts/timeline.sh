#!/usr/bin/env bash
# Shows where a task's time goes, from the producer through all daemons to the consumer.
#
#   scripts/timeline.sh [--copies 1,3] [--workloads single,paced-2000,paced-10000] [--seconds 1] [--one-manager] [--machines] [--events]
#
#   --copies        1 is a center and a manager. 3 is three centers, and three managers with three copies
#   --workloads     single sends a task when the last is done. The others send so many tasks a second
#   --seconds       how long each workload runs
#   --one-manager   connects all clients to the first manager, as the AMQP benchmark does
#   --machines      puts three copies on the emulated machines of bench_peers.sh: a sync takes 1 ms, and a round trip 0.5 ms
#   --events        also lists each wake-up, frame, hand-over between threads, write and sync during the task with the median time.
#                   The managers are m0, m1 and m2. A daemon's thread `loop` hands its syncs over to threads such as `commits`
#
# Prints a table with the median time of each step, the work for each task, and the floor that this disk and loopback set.
# The programs are not changed: a preloaded library records their system calls, which makes them a little slower.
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
install_packages build run timeline
use_release_binaries baton_load
exec scripts/lib/bench_timeline.py "$@"
