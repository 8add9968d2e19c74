#!/usr/bin/env bash
# Makes a Debian package of Baton: daemons with their systemd units, the command line client, the C++ library, manual
# pages and completions. Prints its path.
#
#   scripts/package.sh [--build FOLDER] [--output FOLDER]
#
#   --build FOLDER    pack what was built there, instead of building preset release
#   --output FOLDER   put the package there (default: build)
#
# Install it with `apt-get install ./baton_VERSION_ARCHITECTURE.deb`. It starts no daemon: /etc/default/baton says how.
set -euo pipefail
if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"
  exit 0
fi
build="" output=""
while [[ $# != 0 ]]; do
  case "$1" in
    --build | --output)
      if [[ -z "${2:-}" ]]; then
        echo "error: $1 needs a folder" >&2
        exit 2
      fi
      if [[ "$1" == --build ]]; then build="$(realpath "$2")"; else output="$(realpath "$2")"; fi
      shift 2
      ;;
    *)
      echo "error: what is '$1'? scripts/package.sh --help tells what there is" >&2
      exit 2
      ;;
  esac
done
cd "$(dirname "${BASH_SOURCE[0]}")/.."
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
install_packages package
if [[ -z "$build" ]]; then
  # shellcheck source=scripts/lib/release.sh
  source scripts/lib/release.sh
  build_release baton_product
  build="$PWD/build/release"
fi
# A version between two releases sorts after the last, before the next, and in commit order.
version="$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")"
commits="$(git rev-list --count HEAD 2>/dev/null || echo 0)"
if [[ "$commits" != 0 ]] && ! git describe --exact-match --match "v$version" >/dev/null 2>&1; then
  version+="~$commits.g$(git rev-parse --short=12 HEAD)"
fi
scratch="$(mktemp -d)"
trap 'rm -rf "$scratch"' EXIT
if ! cpack --config "$build/CPackConfig.cmake" -B "$scratch" -D CPACK_DEBIAN_PACKAGE_VERSION="$version" >"$scratch/log" 2>&1; then
  cat "$scratch/log" >&2
  exit 1
fi
package="$(ls "$scratch"/*.deb)"
mkdir -p "${output:=$PWD/build}"
mv "$package" "$output/"
echo "$output/$(basename "$package")"
