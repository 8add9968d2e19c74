# shellcheck shell=bash
# Grows a real cluster from three managers to five, replaces every machine in turn and takes backups, all under mixed load.
#
#   scripts/dev soak-moves [--minutes 30] [--rate 200] [--keep]
#
# Machines are alternately drained, and killed and repaired. One is replaced every two minutes, but at least five in all, so
# a short run can take longer than --minutes. During each step a backup is taken, which is then restored and checked.
# --rate is the approximate number of tasks a second, and --keep keeps the data and the logs.
#
# Ends with one line of JSON. Exits 1 if anything was lost or completed twice, or if a backup lacks what was confirmed before it.
# The data is in TMPDIR. BATON_BIN names a folder of binaries to use instead of building.

use_release_binaries
exec_python tests.integration.moves.soak "$@"
