# shellcheck shell=bash
# Rehearses the upgrade of a deployment from the newest release to this tree, under load. It needs root.
#
#   scripts/dev rehearse systemd     the Debian package, with systemd as process 1 in User Mode Linux
#   scripts/dev rehearse rollout     the manifests, with Kubernetes' real controllers; micromamba installs those
#
# Exits with 1 if a request or a case failed, and with 77 without root or packages. The release is built once from git history.
# BATON_BIN names the bin folder of a build to use instead of preset release.

if [[ "$*" != systemd && "$*" != rollout ]]; then
  echo "error: name one rehearsal, systemd or rollout" >&2
  exit 2
fi

require_rig
install_packages smoke
if [[ "$1" == rollout ]]; then
  install_servers test image
  install_container_tools
elif ! install_packages guest package; then
  echo "skipped: the packages of section [guest] of scripts/packages.txt cannot be installed"
  exit 77
fi
old="${RELEASES[-1]}"
build_programs_of "$old"
use_release_binaries
BATON_OLD_BIN="$(programs_of "$old")" BATON_OLD_COMMIT="${RELEASE_COMMITS[$old]}" \
  exec_python pytest --no-skips -rA "tests/integration/deployment/$1_trial.py"
