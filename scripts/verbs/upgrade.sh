# shellcheck shell=bash
# Rehearses an upgrade under load.
#
# An older Baton runs, the daemons change to today's one at a time, go back, go forward
# again, and the upgrade is finalized. Clients of both versions work all the while. From 0.3.0 on, the cluster has the
# daemons of three machines: three centers, and three managers with three copies.
#
#   scripts/dev upgrade OLD_REF      a release such as 0.3.0, or any commit
#
# OLD_REF is built once from git history, into ${XDG_CACHE_HOME:-~/.cache}/baton/releases. Exit 1 if a request failed, or
# a task was lost or done twice. BATON_BIN names a folder of today's binaries to use instead of building.

if [[ $# != 1 || -z "$1" ]]; then
  echo "error: name one release or commit, as in: scripts/dev upgrade 0.3.0" >&2
  exit 2
fi

old="${1#v}"
if [[ " ${RELEASES[*]} " != *" $old "* ]]; then
  if ! old="$(git rev-parse --quiet --verify --end-of-options "$1^{commit}")"; then
    echo "error: '$1' is neither a commit nor one of the releases ${RELEASES[*]}" >&2
    exit 2
  fi
  RELEASE_COMMITS["$old"]="$old"
  for release in "${RELEASES[@]}"; do
    [[ "$old" != "${RELEASE_COMMITS[$release]}"* ]] || old="$release"
  done
fi
build_programs_of "$old"
install_packages smoke
use_release_binaries
BATON_OLD_BIN="$(programs_of "$old")" exec_python pytest -sv tests/integration/releases/upgrade_under_load_test.py
