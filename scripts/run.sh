#!/usr/bin/env bash
# Installs what is missing, builds release (which takes minutes the first time), starts a center and three
# managers and runs the main job.
#
#   scripts/run.sh [--limit N | --all] [--keep]
#
# The main job: the path of a header under /usr/include is a task, pushed to manager A; consumers at B
# and C run sha256sum on each; the results are compared, task by task, with computing them directly.
#
#   --limit N   take the first N headers (default: 2000)
#   --all       take all headers
#   --keep      leave the cluster running on the default ports, so that `baton` needs no flags; its page is at
#               http://127.0.0.1:8080/, or the next free port
source "$(dirname "$0")/lib/start.sh"
# A mistyped flag should not have to wait for the build.
if [[ $# != 0 ]]; then
  [[ -x /usr/bin/python3 ]] || install_packages run
  /usr/bin/python3 -m scripts.lib.main_job --check "$@"
fi
use_release_binaries
exec /usr/bin/python3 -m scripts.lib.main_job "$@"
