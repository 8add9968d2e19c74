# shellcheck shell=bash
# Damages each file of a manager's and a center's directory, and checks that the damage is detected.
#
# It flips each bit and swaps each pair of sectors or blocks in the first 64 KiB, truncates to each
# length there and in the last 4 KiB, deletes the file, and restores each earlier version.
#
#   scripts/dev damage [--stride N] [--seed S] [--fsck N]
#
# --stride N tries every Nth case (default 1). --fsck N also runs the checks of `baton fsck` on every Nth of those
# (default 16; 0: none). Prints a table per daemon: kind of file, kind of damage, tried, detected, harmless, missed.
# Exit 1 when any was missed. A full run takes hours of CPU time. Installs what is missing and builds release.
# BATON_BIN names a folder of binaries to use instead of building.

export BATON_DAMAGE_STRIDE=1 BATON_DAMAGE_SEED=0 BATON_DAMAGE_FSCK=16
while [[ $# -gt 0 ]]; do
  case "$1" in
    --stride) BATON_DAMAGE_STRIDE="${2:?}" ;;
    --seed) BATON_DAMAGE_SEED="${2:?}" ;;
    --fsck) BATON_DAMAGE_FSCK="${2:?}" ;;
    *)
      echo "unknown flag '$1'; --help shows how it is used" >&2
      exit 2
      ;;
  esac
  shift 2
done
use_release_binaries damage_test
# Limit memory to catch a reader that trusts a damaged length.
ulimit -v $((2 << 20))
# Catch's exit code is the number of failures.
nice -n 10 "$BATON_BIN/damage_test" || exit 1
