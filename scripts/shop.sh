#!/usr/bin/env bash
# Builds what is missing, and starts the example application of examples/shop with a cluster and a load generator.
# Ctrl-C stops everything.
#
#   scripts/shop.sh [--data DIR] [--rate N] [--seed N] [--failure-rate SHARE] [--any-ports]
#
#   --data DIR            keep the data and the logs here (default: a temporary folder)
#   --rate N              requests a second of the load generator; 0 leaves it out (default: 20)
#   --seed N              chooses the requests of the load generator (default: 0)
#   --failure-rate SHARE  the share of calls to other services that fail (default: 0.05)
#   --any-ports           use free ports instead of 8000 and those of `baton dev`
#
# BATON_BIN names a folder of binaries to use instead of building.
source "$(dirname "$0")/lib/start.sh"
use_shop
run="$PWD/examples/shop/run.py"
cd "$CALLED_IN"
exec "$run" "$@"
