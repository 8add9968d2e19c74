#!/usr/bin/env bash
# Measures the gap in deliveries when the leader of three centers is killed, is paused or hands over. Takes under 2 minutes.
#
#   scripts/failover.sh [kill] [pause] [transfer] [--count 30] [--rate 2000]      default: all three
#
# Each fault strikes a run of --rate evenly spaced tasks a second through three managers. Its gap is the longest time from
# when a task was due until a consumer had it. The old leader comes back during another run, whose gap is shown as `return`.
#
# Ends with a table and one line of JSON. The data is in TMPDIR. Exits 1 if a task was lost, doubled or corrupted.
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
install_packages run
scripts/lib/failover.py --check "$@"
use_release_binaries baton_load
exec scripts/lib/failover.py "$@"
