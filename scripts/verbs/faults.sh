# shellcheck shell=bash
# Injects overlapping process, network and disk faults, and checks the answers that clients got.
#
#   scripts/dev faults [--seconds S] [--seed N] [--only KIND,...] [--rate N] [--heal-seconds S] [--keep DIR]
#
# Runs a center, three managers and their clients in separate network namespaces, with data on small ext4 disks. The
# seed determines a plan of periods with a random subset of faults, a quarter of them quiet: kill, pause, partition,
# one_way, reset, half_open, slow_link, slow_disk, disk_full, io_error, clock_jump, clock_rate, consumer_kill,
# consumer_pause, producer_kill. Then everything heals, everything confirmed must get done, and baton_judge checks the
# whole recorded history (docs/internals/simulation.md, "Checkers").
#
# Prints for each kind how often it happened and how operations ended meanwhile, and, last, one JSON line. Exit 1: a
# promise was broken, or the run proves nothing (a kind never happened, nothing succeeded). 3: something was left
# behind. 77 with "skipped: why": the machine cannot do it. BATON_BIN names a folder of binaries to use instead of
# building.

require_rig
use_release_binaries baton_judge
run_in_rig /usr/bin/python3 -m tests.rig.fault_run "$@"
