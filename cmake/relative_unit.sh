#!/usr/bin/env bash
# relative_unit.sh ROOT COMMAND... SOURCE: runs a compile command.
#
# CMake's unity files include their sources by absolute paths, so ccache would share none between worktrees. For such a
# file, this compiles a copy whose paths start at ROOT.
set -euo pipefail
root="$1" unit="${!#}"
shift
[[ "$unit" == */Unity/unity_*.cxx ]] || exec "$@"
text="$(<"$unit")" copy="${unit%.cxx}_relative.cxx"
printf '%s\n' "${text//\""$root"\//\"}" > "$copy"
touch --reference="$unit" "$copy"
exec "${@:1:$#-1}" "$copy" -iquote "$root"
