#!/usr/bin/env bash
# Runs the suites that have not yet passed on this commit, with fresh seeds, until the time is over.
#
#   scripts/campaign.sh [--minutes 30] [--only SUITE,...] [--seed N]
#
# `scripts/dev suite` lists the suites. If all chosen suites have passed, or with --seed, they all run again. --seed draws the
# same samples as an earlier run. The builds before a suite do not count towards the minutes. A suite that is still running at
# the end has failed.
#
# Exits with 0 only if every chosen suite has passed. Ctrl-C also prints the summary. The logs stay in build/suites.
# BATON_BIN and BATON_ASAN_BIN name folders of programs to use instead of building the presets release and ci.
source "$(dirname "$0")/lib/start.sh"
exec_python scripts.suites.campaign "$@"
