# shellcheck shell=bash
# Runs the linters, and the unit tests and a short simulation under ASan, as CI always does.

exec scripts/dev suite lint asan/unit "$@"
