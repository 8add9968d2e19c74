#!/usr/bin/env bash
# Measures what TLS and rights cost, and what a crowd of handshakes does to a manager's loop.
#
#   scripts/bench_tls.sh [RUNS [OTHER_BIN]]      default: 5
#
# A center and three managers run plain, and with TLS and a user whose rights are on a prefix. OTHER_BIN adds a plain
# cluster of other programs. The clusters take turns, and the medians are printed. Then 5,000 clients shake hands at one
# manager while another asks it for /livez without a pause, once for each of two key exchanges.
# BATON_BIN names a folder of binaries to use instead of building.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
install_packages tls
use_release_binaries
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/bench_tls.py "${1:-5}" "${@:2}"
