#!/usr/bin/env bash
# Runs the long checks for a fixed time, with fresh seeds, and goes on where the last campaign stopped.
#
#   scripts/campaign.sh [--minutes 30] [--only PART,...] [--seed N]
#
# The parts are simulation, workflows, raft-asserts, restores, long-random, every-step, damage, fuzz, planted, gcc, asan, go-back,
# upgrade, centers, copies, security, topics, amqp, outbox, push, packages, django, manual, deployment, systemd, rollout,
# moves, backup, schedules, schedule-sim, move-sim, backup-sim, tsan and fresh (scripts/run.sh on a bare Debian).
# The part fresh-test (scripts/test.sh on a bare Debian) runs only if --only names it.
# It first installs and builds what the parts need, which does not count towards the minutes. A job that the last
# campaign cut off, or that failed there, may run past the end.
# --seed draws the same samples as an earlier campaign, and neither reads nor changes the progress.
#
# Ends with a table of what was done and what is still owed, and a command that repeats each failure; so does Ctrl-C.
# Exits with 1 if something failed; running out of time is no failure. Logs stay in build/campaign. Delete progress.json
# there to start over. BATON_BIN and BATON_ASAN_BIN name bin folders to use instead of the presets release and ci.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
[[ -z "${BATON_BIN:-}" ]] || BATON_BIN="$(realpath "$BATON_BIN")"
[[ -z "${BATON_ASAN_BIN:-}" ]] || BATON_ASAN_BIN="$(realpath "$BATON_ASAN_BIN")"
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
# shellcheck source=scripts/lib/conda.sh
source scripts/lib/conda.sh

install_packages run
needs="$(scripts/lib/campaign.py --packages "$@")"
for need in $needs; do
  case "$need" in
    amqp) install_packages amqp; install_amqp_reference ;;
    client-runtimes) install_client_runtimes ;;
    container-tools) install_container_tools ;;
    django) install_django ;;
    node) install_node ;;
    *) install_packages "$need" ;;
  esac
done
exec scripts/lib/campaign.py "$@"
