# shellcheck shell=bash
# Sends the shop's tasks through three machines with short retention, and fails if work is lost or anything keeps growing.
#
#   scripts/dev soak [--tasks 1200000] [--rate 5000] [--seed 1] [--leak] [--lose] [--samples FILE] [--judge] [--keep]
#
#   --tasks N       how many tasks the cluster is to create
#   --rate N        the most tasks a second
#   --leak          lift the cluster's limit on finished tasks, so that the run must fail
#   --lose          cancel the tasks that still wait at the end, so that the run must fail
#   --samples FILE  where each sample is written as a line of JSON (default: build/soak/samples.jsonl)
#   --judge         run nothing, and only judge that file; this also works while a soak is writing it
#   --keep          keep the data and the logs
#
# Machines restart and workers are deployed meanwhile. docs/internals/testing.md says what is measured, and how it is judged.
# The data is in TMPDIR. BATON_BIN names a folder of binaries to use instead of building.

use_shop
export CALLED_IN
exec_python tests.integration.soak.soak "$@"
