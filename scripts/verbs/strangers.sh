# shellcheck shell=bash
# Tests both ways to get Baton without a checkout: the Debian package and a clone of a git URL.
#
# Each runs the main job on a scratch machine (tests/integration/package/scratch_root.py), which needs root.
#
#   scripts/dev strangers
#
# Builds preset release twice. Exits with 1 if a case fails or cannot run here.

use_release_binaries
install_packages smoke package
exec_python pytest --no-skips tests/integration/package/{package,clone}_test.py
