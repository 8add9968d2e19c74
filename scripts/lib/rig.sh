# shellcheck shell=bash
# Helpers for the scripts that use tests/rig. Source this from the root of the tree.

# require_rig: installs section [rig] of scripts/packages.txt. Exits 77 with "skipped: why" if the
# user is not root or the tools are unavailable.
require_rig() {
  if [[ "$(id -u)" != 0 ]]; then
    echo "skipped: needs root, for namespaces, loop devices and mounts"
    exit 77
  fi
  # shellcheck source=scripts/lib/packages.sh
  source scripts/lib/packages.sh
  if ! install_packages rig; then
    echo "skipped: the tools of section [rig] of scripts/packages.txt cannot be installed"
    exit 77
  fi
}

# run_in_rig PROGRAM ARGUMENTS...: runs the program in isolation. Exits with its code, 3 if it left
# anything behind, or 77 as above.
run_in_rig() {
  exec tests/rig/enter.py "$@"
}
