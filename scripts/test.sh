#!/usr/bin/env bash
# Installs what is missing and runs the quick tests. It reuses what scripts/run.sh has built.
#
#   scripts/test.sh
#
# These are the unit, scenario and format tests, a short simulation, and cases with real daemons: exactly once under kills,
# three machines, both client packages and each protocol. The summary names the suites that were left out.
# Exits with 1 if a test failed. With arguments, it does the same as scripts/dev test.
source "$(dirname "$0")/lib/start.sh"
[[ $# == 0 ]] || exec scripts/dev test "$@"
install_toolchain
install_packages build build-tests smoke wheel
exec_python scripts.suites.smoke
