#!/usr/bin/env bash
# Checks the guarantees of whole clusters under simulated faults, over many seeds.
#
#   scripts/sim.sh --seconds N [--seed FIRST] [--jobs N]    fresh seeds, or from FIRST on, until the time is over
#   scripts/sim.sh --seeds A..B [--jobs N]                  a range of seeds
#   scripts/sim.sh --seed N [--trace]                       one seed, with the history of each task in a violation
#
# Every third seed from 3000 on has agents and migrations. --centers 3 or 5 gives each cluster that many, and
# --replicas 3 gives each shard three copies. --topics runs topics beside a few tasks, and --workflows runs
# steps, signals, the option latest and rates. --schedules runs schedules. --moves drains, repairs and adds
# managers, and --backups takes backups and restores them.
#
# Installs what is missing and builds release. Prints each violation, then one summary of all processes: how
# often each rare event happened, simulated hours, crashes and checked operations per machine-hour, and a line of
# JSON. Ctrl-C prints the summary so far. Exit 1 when a promise was broken, or when (in 1,000 runs or more) an expected
# event never happened. BATON_BIN names a folder of binaries to use instead of building.
source "$(dirname "$0")/lib/start.sh"
planted=no arguments=()
for argument in "$@"; do
  if [[ "$argument" == --planted ]]; then planted=yes; else arguments+=("$argument"); fi
done
[[ $planted == no ]] || exec scripts/dev planted "${arguments[@]}"
if [[ ${#arguments[@]} == 0 ]]; then
  exec scripts/sim.sh --help
fi

use_release_binaries baton_sim
exec scripts/lib/simulation.py --program "$BATON_BIN/baton_sim" "${arguments[@]}"
