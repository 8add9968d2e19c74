# shellcheck shell=bash
# Runs a benchmark of bench/, or lists them.
#
#   scripts/dev bench [NAME [ARGUMENT...]]
#   scripts/dev bench NAME --help

install_packages run
cd "$CALLED_IN" || exit  # Paths in the arguments are relative to it.
exec /usr/bin/python3 -P -m bench "$@"
