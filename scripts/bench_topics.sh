#!/usr/bin/env bash
# Measures topics. Reads every event back, checks it, and prints lines of JSON with the medians of the runs.
#
#   scripts/bench_topics.sh [PART...] [--runs 5] [--seconds 1] [--replicas 1,3] [--no-nats] [FLAGS]
#
# Without a part it runs all. There is one center, and a manager for each replica. Events have 256 bytes.
#
#   publish   four publishers with 256 events in flight each, in turns with NATS JetStream, which does not sync
#   replay    one reader after a restart, with the topic's files out of the page cache, and then a second time
#             --events 1000000
#   deliver   from a publish to its task's arrival, through a subscription: for a lone event, and at 2,000 a second
#   fan-out   tasks a second while events are published and acked, with 1 and 10 subscriptions
#             --tasks 200000 in all
#   ledger    the center's memory while one topic grows by events of 32 bytes. One run with one replica
#             --ledger-events 50000000
#   entities  the disk of an entity topic whose values are rewritten, each time in another order. One run with one replica
#             --entities 1000000  --rewrites 10  --idle-seconds 10
#   idle      processor, memory, disk and open files of the daemons without and with many topics of one event. With three
#             replicas it then kills the manager that leads most, and times a waiting `baton topic publish` for each topic
#             --topics 256  --idle-seconds 10
#
# The data is in TMPDIR. Exits 1 if an event was lost, doubled or corrupted. Installs the peers of scripts/bench_peers.sh if
# it needs NATS and that is missing.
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
peer="$(scripts/lib/bench_topics.py --check "$@")"
[[ -z "$peer" || -n "$(type -P "$peer")" ]] || install_servers peers
use_release_binaries baton_load
exec scripts/lib/bench_topics.py "$@"
