# shellcheck shell=bash
# Builds and runs some tests, and records no result.
#
#   scripts/dev test [REGEX] [CTEST ARGUMENT...]     the C++ test programs whose names match, under ASan and UBSan
#   scripts/dev test tests/PATH [PYTEST ARGUMENT...]  Python tests, with the optimised programs or those in BATON_BIN
#
# For example: scripts/dev test ^unit/ledger, or scripts/dev test tests/integration/cli -k redrive
# A Python case is skipped if it lacks a tool. Its suite installs the tools.

if [[ "${1:-}" == tests || "${1:-}" == tests/* ]]; then
  install_packages smoke
  use_release_binaries baton_judge baton_load
  exec_python pytest "$@"
fi
[[ "${1:--}" == -* ]] || set -- -R "$@"
scripts/dev build build.ninja
mapfile -t targets < <(targets_of_tests build/ci "$@")
[[ ${#targets[@]} != 0 ]] || usage_error "no C++ test matches '$*'"
scripts/lib/build.py build/ci "${targets[@]}"
exec ctest --preset ci --parallel "$(nproc)" "$@"
