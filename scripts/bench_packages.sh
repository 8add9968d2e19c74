#!/usr/bin/env bash
# Measures the client packages beside BullMQ and Celery, in turns. Takes a few minutes.
#
#   scripts/bench_packages.sh [--runs N] [--seconds N] [PART...]      default: 3 runs of 2 s, all parts
#
#   js          the JavaScript package beside BullMQ on Redis with `appendfsync always`
#   python      the Python package, without and with prefetch, beside Celery on a quorum queue of RabbitMQ, with publisher confirms and late acks
#   cycle       the cycle over REST with lists beside the native one: 4 producers and 4 consumers, 64 tasks of 256 bytes at a time
#   producers   sends that each come from a new producer, over 64 connections
#
# js and python measure how fast one worker with 1 or 64 slots works off a backlog of tasks that do nothing and keep no result,
# how fast one process sends, and the time from a send to its result. Every server keeps one copy, and syncs before it confirms.
# Baton and Redis also sync each claim and each completion before they answer. Celery does not wait for the sync of an ack.
#
# Prints medians and ranges. The data is in TMPDIR, which should be on a disk. RabbitMQ and Celery need micromamba.
# BATON_BIN names a folder of binaries to use instead of building.
set -euo pipefail
if [[ " $* " == *" -h "* || " $* " == *" --help "* ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
[[ -z "${BATON_BIN:-}" ]] || BATON_BIN="$(realpath "$BATON_BIN")"
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
# shellcheck source=scripts/lib/conda.sh
source scripts/lib/conda.sh
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
install_servers bench-packages
install_amqp_reference
use_release_binaries
tests="$PWD/tests/integration"
PYTHONPATH="$PWD" PYTHONDONTWRITEBYTECODE=1 exec scripts/lib/bench_packages.py "$@"
