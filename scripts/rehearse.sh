#!/usr/bin/env bash
# Rehearses the upgrade of a deployment from the newest release to this tree, under load. It needs root.
#
#   scripts/rehearse.sh systemd     the Debian package, with systemd as process 1 in User Mode Linux
#   scripts/rehearse.sh rollout     the manifests, with Kubernetes' real controllers; micromamba installs those
#
# Exits with 1 if a request or a case failed, and with 77 if it cannot run here. The release is built once from git history.
# BATON_BIN names the bin folder of a build to use instead of preset release.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
if [[ "$*" != systemd && "$*" != rollout ]]; then
  echo "error: name one rehearsal, systemd or rollout" >&2
  exit 2
fi
[[ -z "${BATON_BIN:-}" ]] || BATON_BIN="$(realpath "$BATON_BIN")"
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/conda.sh
source scripts/lib/conda.sh
# shellcheck source=scripts/lib/old_programs.sh
source scripts/lib/old_programs.sh
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
# shellcheck source=scripts/lib/rig.sh
source scripts/lib/rig.sh

require_rig
if [[ "$1" == rollout ]]; then
  install_packages test image
  install_container_tools
elif ! install_packages guest package; then
  echo "skipped: the packages of section [guest] of scripts/packages.txt cannot be installed"
  exit 77
fi
old="${RELEASES[-1]}"
build_programs_of "$old"
# shellcheck disable=SC2119
use_release_binaries
BATON_OLD_BIN="$(programs_of "$old")" BATON_OLD_COMMIT="${RELEASE_COMMITS[$old]}" PYTHONDONTWRITEBYTECODE=1 \
  exec "tests/integration/deployment/$1_trial.py"
