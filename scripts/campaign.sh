#!/usr/bin/env bash
# Runs all the long checks for a fixed time, with fresh seeds.
#
#   scripts/campaign.sh [--minutes 30] [--only PART,...] [--seed N]
#
# The parts are simulation, raft-asserts, restores, every-step, damage, fuzz, planted, go-back, upgrade, centers,
# copies, security, topics, amqp, deployment, tsan and gcc.
# --seed draws the same samples as an earlier campaign. Installs what is missing and builds first, which does not count
# towards the minutes.
#
# Ends with a table, and with a command that repeats each failure; so does Ctrl-C. Logs stay in build/campaign. Exit 1
# unless every part is ok. BATON_BIN names the bin folder of a build to use instead of preset release.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
[[ -z "${BATON_BIN:-}" ]] || BATON_BIN="$(realpath "$BATON_BIN")"
cd "$(dirname "${BASH_SOURCE[0]}")/.."
scripts/lib/campaign.py --dry-run "$@"
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
# shellcheck source=scripts/lib/container_tools.sh
source scripts/lib/container_tools.sh

install_packages build run test image
install_container_tools
install_servers amqp
install_node
exec scripts/lib/campaign.py "$@"
