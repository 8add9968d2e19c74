#!/usr/bin/env bash
# Checks that no task is lost or completed twice while real daemons are killed and paused.
#
#   scripts/exactly_once.sh [--seconds N] [--seed N] [--centers 1|3|5] [--producers N] [--consumers N] [--agents] [--rate N]
#                           [--replicas 1|3] [--round-trip MS] [--period S] [--keep]
#
# With 3 or 5 centers, each fault strikes a minority of them, and in the end each must pass `fsck` and `audit verify`.
# With --replicas 3, each daemon has a network namespace. Machines and managers are also cut off, and up to five disks are wiped
# and replaced. That needs root, or it exits with 77. --round-trip 40 puts 40 ms between the machines, and sets the centers'
# --election-timeout to 15 round trips and the managers' to 30.
# Installs what is missing, builds release, ends with a table and one JSON line. Exit 1 if anything confirmed
# was lost or anything was completed twice. BATON_BIN names a folder of binaries to use instead of building.
source "$(dirname "$0")/lib/start.sh"
if [[ " $* " =~ \ --replicas[\ =]3\  ]]; then
  require_rig
fi
use_release_binaries baton_judge
exec_python tests.integration.exactly_once.exactly_once "$@"
