#!/usr/bin/env bash
# tools_client.sh URL NAME fill|work: see ../clients_test.py. These tools have no confirms, and declare no exchange.
set -euo pipefail
amqp-declare-queue --url "$1" --durable --queue "$2"
if [[ $3 == fill ]]; then
  printf '%s\n' one two three | amqp-publish --url "$1" --routing-key "$2" --persistent --line-buffered
else
  amqp-get --url "$1" --queue "$2"
  amqp-consume --url "$1" --queue "$2" --count 2 --prefetch-count 1 cat
  amqp-get --url "$1" --queue "$2" || echo "empty $?"
  amqp-delete-queue --url "$1" --queue "$2"
fi
