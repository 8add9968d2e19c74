# shellcheck shell=bash
# Plants known bugs, one at a time, and checks that the tests find each of them.
#
#   scripts/dev planted [--jobs N] [NAME ...]     all bugs of tests/planted, or the named ones
#
# Installs what is missing and builds release. Mends what a change of the code has outdated: it fits a patch to
# the tree, and replaces a seed that stopped finding its bug. Commit the patches that it rewrites.
# Exits 1 when a bug was missed or must be mended by hand.
# BATON_BIN names the bin folder of a build to use instead.

mapfile -t programs < <(sed -n 's/^Program: \([^ ]*\).*/\1/p' tests/planted/*.patch | sort -u)
use_release_binaries baton_sim "${programs[@]}"
exec_python tests.planted.plant --mend --kept --update --build "${BATON_BIN%/bin}" "$@"
