# shellcheck shell=bash
# Runs a benchmark of bench/, or lists them.
#
#   scripts/dev bench [NAME [ARGUMENT...]]
#   scripts/dev bench NAME --help

exec_python bench "$@"
