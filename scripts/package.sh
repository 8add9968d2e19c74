#!/usr/bin/env bash
# Makes a Debian package of Baton: daemons with their systemd units, the command line client, the C++ library, manual
# pages and completions. Prints its path.
#
#   scripts/package.sh [--tar] [--build FOLDER] [--output FOLDER]
#
#   --tar             make an archive instead: the three programs and their libraries, to be unpacked anywhere
#   --build FOLDER    pack what was built there, instead of building preset release
#   --output FOLDER   put the package there (default: build)
#
# Install the package with `apt-get install ./baton_VERSION_ARCHITECTURE.deb`. It starts no daemon: /etc/default/baton says how.
set -euo pipefail
source "$(dirname "$0")/lib/help.sh"
build="" output="" kind=package
while [[ $# != 0 ]]; do
  case "$1" in
    --tar)
      kind=archive
      shift
      ;;
    --build | --output)
      if [[ -z "${2:-}" ]]; then
        echo "error: $1 needs a folder" >&2
        exit 2
      fi
      if [[ "$1" == --build ]]; then build="$(realpath "$2")"; else output="$(realpath -m "$2")"; fi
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
# shellcheck source=scripts/lib/release.sh
source scripts/lib/release.sh
# shellcheck source=scripts/lib/bundle.sh
source scripts/lib/bundle.sh
install_packages "$kind"
if [[ -z "$build" ]]; then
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

make_package() {
  if ! cpack --config "$build/CPackConfig.cmake" -B "$scratch" -D CPACK_DEBIAN_PACKAGE_VERSION="$version" >"$scratch/log" 2>&1; then
    cat "$scratch/log" >&2
    exit 1
  fi
  package="$(ls "$scratch"/*.deb)"
}

# glibc stays the system's, because it must match the system's loader.
make_archive() {
  local name libraries program glibc
  name="baton-$version-linux-$(uname -m)"
  mapfile -t libraries < <(libraries_of "$build" | grep -vFf <(dpkg -L libc6 | grep -o '/lib[^/]*\.so\.[0-9]*$'))
  copy_libraries "$scratch/$name" "${libraries[@]}"
  mkdir "$scratch/$name/bin"
  for program in baton baton-center baton-manager; do
    copy_program "$build/bin/$program" "$scratch/$name/bin/$program" "\$ORIGIN/../lib"
  done
  glibc="$(objdump -p "$scratch/$name"/{bin,lib}/* | sed -n 's/.* GLIBC_\([0-9.]*\)$/\1/p' | sort -V | tail -n 1)"
  echo "The archive runs with glibc $glibc or later." >&2
  package="$scratch/$name.tar.gz"
  tar -C "$scratch" --owner=0 --group=0 --mode=u=rwX,go=rX -czf "$package" "$name"
}

if [[ $kind == archive ]]; then make_archive; else make_package; fi
mkdir -p "${output:=$PWD/build}"
mv "$package" "$output/"
echo "$output/$(basename "$package")"
