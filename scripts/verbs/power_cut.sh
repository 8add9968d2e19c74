# shellcheck shell=bash
# Repeatedly cuts the power of running daemons and checks what they recover.
#
#   scripts/dev power-cut [--seconds S] [--cuts N] [--seed N] [--mode together|alone] [--filesystem ext4|xfs|both]
#                        [--rate N] [--no-control] [--keep DIR]
#
# Runs a center and three managers under load, with their data on disk images. An instantaneous copy of an image
# contains what a power cut would leave. Both modes run by default:
#   together  all daemons share one image. A cluster starts on the copy and must have everything that was
#             confirmed or completed before the cut. Some copies are cut again during recovery.
#   alone     each daemon has its own image, and only some lose power. The cluster continues from the copies,
#             and in the end everything confirmed must be done, once.
# A control run with fsync disabled comes first. It must lose data, or the run proves nothing.
#
# Prints totals and, last, one JSON line. Exit 1: a promise was broken, or the run proves nothing. 3: something was
# left behind. 77 with "skipped: why": the machine cannot do it (root, loop devices, XFS with reflink). Everything
# is in memory and in namespaces; nothing else on the machine is touched. BATON_BIN names a folder of binaries to
# use instead of building.

require_rig
use_release_binaries baton_judge
run_in_rig /usr/bin/python3 -m tests.rig.power_cut "$@"
