# shellcheck shell=bash
# Runs all linters and type checkers, or clang-tidy on every line of the named files.
#
#   scripts/dev lint [FILE...]

[[ $# != 0 ]] || exec scripts/dev suite lint
install_packages lint
scripts/dev build baton_proto baton_amqp_wire
exec_python scripts.lint.tidy build/ci "$@"
