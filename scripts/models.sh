#!/usr/bin/env bash
# Checks the models of docs/internals/models: each must hold, and each mistake planted in one must be found.
#
#   scripts/models.sh [--quick | --full] [MODEL]
#
# Installs spin and gcc if they are missing. Ends with a table and one line that sums up. --quick is what ctest runs;
# --full adds the largest configurations (up to 9 GB, and an hour). Exit 1 if anything is not as expected.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
install_packages models
exec tests/integration/models/check_models.py "$@"
