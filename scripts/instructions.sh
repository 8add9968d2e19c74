#!/usr/bin/env bash
# Counts the instructions and allocations on the hot paths with callgrind, and compares them with
# docs/benchmarks/instructions.json. Unlike times, the counts hardly depend on what else the machine does.
#
#   scripts/instructions.sh [--update] [--profiles DIR]
#
#   --update         write the new counts into the file, after a change that is worth its cost
#   --profiles DIR   keep the profiles, for callgrind_annotate
#
# Exits 1 if a count has grown by more than 10 %. BATON_BIN names a folder of binaries to use instead of building.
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
install_packages run profile
cd "$root"
use_release_binaries baton_load baton_library_bench
cd "$OLDPWD"
exec "$root/scripts/lib/instructions.py" "$@"
