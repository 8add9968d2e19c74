# shellcheck shell=bash
# Tests both ways to get Baton without a checkout: the Debian package and a clone of a git URL. Each
# runs the main job on a scratch machine (tests/integration/package/scratch_root.py), which needs
# root.
#
#   scripts/dev strangers
#
# Builds preset release twice. Exit 1 when anything fails; 77 with "skipped: why": this machine cannot do it.

use_release_binaries
install_packages package
tests/integration/package/package_test.py build/release
tests/integration/package/clone_test.py clang++-19 --whole
