#!/usr/bin/env bash
# Builds preset `tsan` (ThreadSanitizer) and runs the tests with it: a data race fails the test that met it.
#
#   scripts/tsan.sh [CTEST ARGUMENTS]     for example: scripts/tsan.sh -R integration
#   scripts/tsan.sh --build-only [CTEST ARGUMENTS], and then --no-build [CTEST ARGUMENTS]: the same in two steps
#
# Ends with ctest's summary and its exit code. The preset leaves out three labels: `models` and `checks`, which run no
# threads of ours (spin; the tree itself and helpers in Python), and `slow`, which injects faults for minutes;
# `BATON_BIN=$PWD/build/tsan/bin scripts/exactly_once.sh` runs such faults. Some of Debian's libraries are not
# instrumented; their locks are still seen, and nothing is suppressed. A run first names what ThreadSanitizer breaks.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
cd "$(dirname "${BASH_SOURCE[0]}")/.."
step=both
case "${1:-}" in
  --build-only) step=build && shift ;;
  --no-build) step=run && shift ;;
esac
ctest=(ctest --preset tsan --exclude-regex '^integration/fence$')

if [[ $step != run ]]; then
  # shellcheck source=scripts/lib/packages.sh
  source scripts/lib/packages.sh
  install_packages build test
  cmake --preset tsan --log-level=WARNING
  # Tests name the targets that they need as fixtures.
  needed="$("${ctest[@]}" "$@" --show-only=json-v1 |
    jq -r '[.tests[].properties[]? | select(.name == "FIXTURES_REQUIRED") | .value[]] | unique | join(" ")')"
  read -ra targets <<<"${needed:-all}"
  scripts/lib/build.py build/tsan "${targets[@]}"
fi
[[ $step != build ]] || exit 0
cat <<'END'
skipped: integration/fence: a signal ends its waits in flock(), and ThreadSanitizer holds that signal back
skipped: unit/commands_test, "nobody passes while a fence is held": the same
skipped: unit/exec_test, "a command that the system does not start says why": vfork() becomes fork(), and errno is lost
END
# Report both stacks, and keep a longer history per thread than the default.
export TSAN_OPTIONS="second_deadlock_stack=1:history_size=4:${TSAN_OPTIONS:-}"
exec "${ctest[@]}" --parallel "$(nproc)" "$@"
