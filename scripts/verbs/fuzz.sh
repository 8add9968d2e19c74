# shellcheck shell=bash
# Fuzzes one part of Baton, or all of them one after the other, with libFuzzer under ASan and UBSan.
#
#   scripts/dev fuzz TARGET SECONDS      one of the targets of tests/fuzz
#   scripts/dev fuzz all SECONDS         each target for SECONDS
#   scripts/dev fuzz --list              their names
#   scripts/dev fuzz --build-only TARGET|all, and then --no-build TARGET|all SECONDS: the same in two steps
#
# Installs what is missing, builds the preset fuzz, begins with the seeds in tests/fuzz/corpus/TARGET and with
# what earlier runs have found (kept in build/fuzz/corpus/TARGET), and ends with one line of figures per target.
# A failing input is saved in build/fuzz/finds with the command that reproduces it, and the exit code is 1. After the
# fix, add it to the target's corpus as regression-WHAT, so that every build runs it.
#
# BATON_FUZZ_FLAGS: more flags for libFuzzer, such as "-only_ascii=1".

mapfile -t targets < <(sed -n 's/^baton_add_fuzz_target(\([a-z_]*\).*/\1/p' tests/fuzz/CMakeLists.txt)
if [[ "${1:-}" == --list ]]; then
  printf '%s\n' "${targets[@]}"
  exit 0
fi
step=both
case "${1:-}" in
  --build-only) step=build && set -- "${@:2}" 1 ;;
  --no-build) step=run && shift ;;
esac
if [[ $# -ne 2 || ! "$2" =~ ^[1-9][0-9]*$ ]]; then
  echo "usage: scripts/dev fuzz TARGET|all SECONDS   (--help for more)" >&2
  exit 2
fi
if [[ "$1" != all ]]; then
  if ! printf '%s\n' "${targets[@]}" | grep -qx -- "$1"; then
    echo "no target '$1': ${targets[*]}" >&2
    exit 2
  fi
  targets=("$1")
fi
seconds="$2"

if [[ $step != run ]]; then
  install_toolchain
  install_packages build build-tests sanitizers
  cmake --preset fuzz --log-level=WARNING
  scripts/lib/build.py build/fuzz "${targets[@]/#/fuzz_}"
fi
[[ $step != build ]] || exit 0

# Targets with whole nodes use only short inputs, while format readers take any length.
longest_input() {
  case "$1" in
    frame_decoder | recovery_readers | ledger_bytes) echo 1048576 ;;
    typed_texts) echo 65536 ;;
    *) echo 16384 ;;
  esac
}

limits=(-rss_limit_mb=512 -timeout=5)
# ASan holds 256 MiB of freed memory back, which with its overhead nearly fills that limit.
export ASAN_OPTIONS="quarantine_size_mb=64:${ASAN_OPTIONS:-}"
finds=build/fuzz/finds
mkdir -p "$finds"
failed=0

run_target() {
  local name="$1" kept="build/fuzz/corpus/$1" log="build/fuzz/$1.$$.log" dictionary="tests/fuzz/$1.dict"
  mkdir -p "$kept"
  local flags=(-max_total_time="$seconds" -max_len="$(longest_input "$name")" "${limits[@]}"
    -print_final_stats=1 -artifact_prefix="$finds/$name-")
  [[ -f "$dictionary" ]] && flags+=(-dict="$dictionary")
  read -ra more <<<"${BATON_FUZZ_FLAGS:-}"
  local code=0
  "build/fuzz/bin/fuzz_$name" "${flags[@]}" "${more[@]}" "$kept" "tests/fuzz/corpus/$name" >"$log" 2>&1 || code=$?
  figures "$name" "$log"
  if [[ $code -eq 0 ]]; then
    mv "$log" "build/fuzz/$name.log"
    return
  fi
  failed=1
  local find
  find="$(sed -n 's/.*Test unit written to //p' "$log" | tail -1)"
  {
    echo "$name FAILED: $(grep -m1 -E 'ERROR: |runtime error: |^[^ ]*fuzz/[^ ]*:[0-9]+: ' "$log" || echo "see $log")"
    [[ -n "$find" ]] && echo "  repeat it with: build/fuzz/bin/fuzz_$name ${limits[*]} $find"
    echo "  the whole story: $log"
  } >&2
}

# One line: executions, their rate, what the run has added to the coverage, memory.
figures() {
  awk -v name="$1" '
    /INITED/ { for (i = 1; i < NF; i++) if ($i == "cov:") first = $(i + 1) }
    / cov: / { for (i = 1; i < NF; i++) if ($i == "cov:") last = $(i + 1) }
    /stat::number_of_executed_units/ { executions = $2 }
    /stat::average_exec_per_sec/ { rate = $2 }
    /stat::new_units_added/ { units = $2 }
    /stat::peak_rss_mb/ { rss = $2 }
    END {
      printf "%s: %d executions, %d/s, coverage %d (+%d), %d new inputs, %d MiB at most\n",
             name, executions, rate, last, last - first, units, rss
    }' "$2"
}

for target in "${targets[@]}"; do run_target "$target"; done
exit "$failed"
