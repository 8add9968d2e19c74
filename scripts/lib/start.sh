# shellcheck shell=bash
# The first line of a script sources this file. It answers --help, goes to the root of the tree and loads the shell libraries.
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/help.sh"

# shellcheck disable=SC2034  # for scripts that take a relative path
CALLED_IN="$PWD"
[[ -z "${BATON_BIN:-}" ]] || BATON_BIN="$(realpath "$BATON_BIN")"
[[ -z "${BATON_ASAN_BIN:-}" ]] || BATON_ASAN_BIN="$(realpath "$BATON_ASAN_BIN")"
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
export PYTHONPATH="$PWD${PYTHONPATH:+:$PYTHONPATH}"
source scripts/lib/packages.sh
source scripts/lib/conda.sh
source scripts/lib/old_programs.sh
source scripts/lib/release.sh
source scripts/lib/rig.sh
source scripts/lib/sources.sh

usage_error() {
  echo "error: $1; --help shows the usage" >&2
  exit 2
}

skip() {
  echo "skipped: $1"
  exit 77
}

# exec_python MODULE ARGUMENT...: uses Debian's Python, since another python3 on the PATH does not see Debian's modules.
exec_python() {
  [[ -x /usr/bin/python3 ]] || install_packages run
  exec /usr/bin/python3 -m "$@"
}

# targets_of_tests BUILD CTEST_ARGUMENT...: prints the programs that the chosen C++ tests run.
targets_of_tests() {
  ctest --test-dir "$@" --show-only | sed -nE 's|: fuzz/|&fuzz_|; s|^ *Test +#[0-9]+: [a-z]+/||p'
}
