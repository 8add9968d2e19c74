#!/usr/bin/env bash
# Measures how many finished tasks a second `baton archive` writes into a PostgreSQL on this machine.
#
#   scripts/bench_archive.sh [SECONDS RATE [BEFORE]]      default: 10 20000
#
# `backlog` starts the archiver after SECONDS x RATE tasks have finished, and gives it at most SECONDS. `live` runs it
# beside a load of RATE tasks a second, and counts the tasks that it is behind at the end. Each runs without and with
# results of 256 bytes, and prints one JSON line. BEFORE names a folder with the daemons and `baton` of another build
# to measure too. BATON_BIN names a folder of binaries to use instead of building.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
older=()
if [[ -n "${3:-}" ]]; then older=("$(realpath -e "$3")"); fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
install_packages postgres
use_release_binaries
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 \
  exec scripts/lib/bench_archive.py "${1:-10}" "${2:-20000}" "${older[@]}"
