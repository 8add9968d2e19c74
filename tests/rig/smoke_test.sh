#!/usr/bin/env bash
# Runs tests/rig/fault_run.py for a few seconds. Exits 77 with a reason if unsupported.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
for tool in ip nft ss strace mkfs.ext4 protoc; do
  if ! command -v "$tool" >/dev/null; then
    echo "skipped: no $tool (section [rig] of scripts/packages.txt)"
    exit 77
  fi
done
# Looking for leaks at exit does not work under strace.
export ASAN_OPTIONS="${ASAN_OPTIONS:+$ASAN_OPTIONS:}detect_leaks=0"
# This seed triggers every kind of fault in time. With others, an I/O error may wait for a write
# that never comes. Campaigns draw their own seeds.
exec tests/rig/enter.py tests/rig/fault_run.py --seconds 5 --rate 60 --seed 107122529 \
  --only kill,pause,partition,reset,io_error,consumer_kill
