#!/usr/bin/env bash
# Measures `baton backup`, with one center and three managers.
#
#   scripts/bench_backup.sh [--tasks 1000000 10000000] [--bytes 256] [--replicas 1] [--seconds 5] [--rate SIZE]
#
# For each number of waiting tasks, it prints one line of JSON. That has the MB/s and the peak memory of `create`, `verify`,
# `restore` and `create --since`, and each daemon's memory before and during `create`. It also has the tasks a second of
# `baton bench cycle` over --seconds: first alone, and then while full backups follow each other without a pause.
# --rate is given to those backups only.
# The data is in TMPDIR. BATON_BIN names a folder of binaries to use instead of building.
set -euo pipefail
if [[ " $* " == *" -h "* || " $* " == *" --help "* ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
[[ -z "${BATON_BIN:-}" ]] || BATON_BIN="$(realpath "$BATON_BIN")"
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
install_packages bench-backup
use_release_binaries
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/bench_backup.py "$@"
