#!/usr/bin/env bash
# A cluster to start, break and watch. docs/guides/tutorial.md is a lesson with it.
#
#   scripts/demo.sh start                 centers c1 to c3, managers A to C with three copies, worker-1 to worker-3, the page;
#                                         builds first
#   scripts/demo.sh create-task [KIND]    addition (default), multiplication, average, long, shell, python or failing;
#                                         takes --count N and --priority P
#   scripts/demo.sh fail-worker N         kill -9
#   scripts/demo.sh recover-worker N      starts it again, or ends its overload
#   scripts/demo.sh overload-worker N     it gets nothing new, and its tasks of low priority migrate
#   scripts/demo.sh fail-center [N]       kill -9; without N, the one that leads
#   scripts/demo.sh recover-center [N]    starts it again; without N, all that are down
#   scripts/demo.sh fail-manager N        kill -9 of A, B or C; the others have copies of its tasks
#   scripts/demo.sh recover-manager [N]   starts it again; without N, all that are down
#   scripts/demo.sh demo-scenario         five tasks and a failure, told as it happens
#   scripts/demo.sh status                processes, workers and tasks
#   scripts/demo.sh env                   for eval: lets `baton` and $API reach the demonstration
#   scripts/demo.sh stop                  ends everything and deletes its tasks
#
# The workers run any script that is sent to them, as you, and every user of this machine can send one.
# A task without a type, or of type mail, takes 3 s and returns its payload.
#
#   BATON_DEMO_DIR       data and logs; default ~/.local/state/baton-demo
#   BATON_DEMO_PORT      the page's port; default 8080, or the next free one. With another, the daemons take any ports
#   BATON_DEMO_SECONDS   how long a task takes, also a calculation without "seconds"; default 20
#   BATON_BIN            a folder of binaries to use instead of building
set -euo pipefail
[[ $# != 0 && "$1" != help && " $* " != *" -h "* && " $* " != *" --help "* ]] || set -- --help
# shellcheck source=scripts/lib/help.sh
source "$(dirname "$0")/lib/help.sh"
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
if [[ "${1,,}" == start && -z "${BATON_BIN:-}" ]]; then
  pushd "$root" > /dev/null
  # shellcheck source=scripts/lib/release.sh
  source scripts/lib/release.sh
  use_release_binaries
  install_packages demo || echo "Going on without curl and jq, which only the tutorial needs." >&2
  popd > /dev/null
fi
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$root${PYTHONPATH:+:$PYTHONPATH}" exec /usr/bin/python3 "$root/scripts/lib/demo.py" "$@"
