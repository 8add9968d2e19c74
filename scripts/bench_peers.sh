#!/usr/bin/env bash
# Compares Baton with the queues that Debian has and with RabbitMQ 4.2, on the same workloads and in turns. Takes about half an hour.
#
#   scripts/bench_peers.sh [FLAGS]
#
#   --systems A,B       baton, baton-2, baton-3 (managers), baton-3x3 (and three centers), baton-3x3x3 (and three copies), redis,
#                       postgres, rabbitmq-quorum, rabbitmq-quorum-3 (nodes), rabbitmq-classic, beanstalkd, nats.
#                       Default: all, but sizes and backlog with one manager or node only.
#                       Only if named: amqp, amqp-3x3x3 (Baton through its AMQP door; no size-1mib or backlog), and
#                       baton-machines, rabbitmq-machines (three nodes, each with an emulated disk, and a delay between them)
#   --sync-ms MS        how long a sync takes on those machines. Default: 1
#   --round-trip-ms MS  the round trip between them. Default: 0.5
#   --workloads A,B     cycle-64, cycle-256, single, paced-2000, paced-10000, size-64b, size-4kib, size-64kib, size-1mib,
#                       backlog; or cycle, paced, size for all of a kind. Default: all
#   --runs N            default: 5 for Baton and Redis in the chart's workloads, otherwise 3
#   --seconds S         how long a run produces. Default: 2 for those of 5 runs, 0.5 for sizes, otherwise 1
#   --tasks N           produce this many instead
#   --backlog N         default: 1000000
#   --fill-seconds S    end a fill after this long. Default: 180
#   --baton NAME=DIR    adds the programs in DIR as the systems NAME, NAME-2, NAME-3 and, if --systems names them, NAME-3x3,
#                       NAME-3x3x3 and NAME-machines; may be repeated
#   --out DIR           where peers.md, peers.json and peers.svg are written after every run. Default: docs/benchmarks
#   --update            keep the results that are there, except those that are measured again
#
# Installs missing peers without starting or enabling their services. Each runs on loopback with its data in TMPDIR, which
# should be on a disk with 20 GB free. Exits 1 if a run failed or a task was lost, doubled or corrupted.
# BATON_BIN names a folder of binaries to use instead of building, and BATON_LOAD a baton_load that is elsewhere.
set -euo pipefail
if [[ " $* " == *" -h "* || " $* " == *" --help "* ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
root="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
export PYTHONDONTWRITEBYTECODE=1
# shellcheck source=scripts/lib/packages.sh
source "$root/scripts/lib/packages.sh"
# shellcheck source=scripts/lib/release.sh
source "$root/scripts/lib/release.sh"
# shellcheck source=scripts/lib/conda.sh
source "$root/scripts/lib/conda.sh"
install_packages run
peers="$("$root/scripts/lib/bench_peers.py" --check "$@")"
[[ -z "$peers" ]] || { install_servers peers; install_amqp_reference; }
cd "$root"
use_release_binaries baton_load
cd "$OLDPWD"
exec "$root/scripts/lib/bench_peers.py" "$@"
