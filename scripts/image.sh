#!/usr/bin/env bash
# Builds Baton's container image as the OCI archive baton.tar, without a registry, and prints its path. It also leaves the
# context from which Docker or Podman build deploy/Containerfile and deploy/Containerfile.agent.
#
#   scripts/image.sh [--agent BASE] [--build FOLDER] [--output FOLDER]
#
#   --agent BASE      also build baton-agent.tar on this image: a full name in a registry, or oci-archive:FILE
#   --build FOLDER    take what was built there, instead of building preset release
#   --output FOLDER   put archives and context there (default: build/image)
set -euo pipefail
source "$(dirname "$0")/lib/help.sh"
base="" build="" output=""
while [[ $# != 0 ]]; do
  if [[ "$1" != --agent && "$1" != --build && "$1" != --output ]]; then
    echo "error: what is '$1'? scripts/image.sh --help tells what there is" >&2
    exit 2
  elif [[ -z "${2:-}" ]]; then
    echo "error: $1 needs a value" >&2
    exit 2
  fi
  case "$1" in
    --agent) if [[ "$2" == oci-archive:* ]]; then base="oci-archive:$(realpath "${2#*:}")"; else base="$2"; fi ;;
    --build) build="$(realpath "$2")" ;;
    --output) output="$(realpath -m "$2")" ;;
  esac
  shift 2
done
cd "$(dirname "${BASH_SOURCE[0]}")/.."
tree="$PWD"
# shellcheck source=scripts/lib/packages.sh
source scripts/lib/packages.sh
# shellcheck source=scripts/lib/bundle.sh
source scripts/lib/bundle.sh
install_packages image
if [[ -z "$build" ]]; then
  # shellcheck source=scripts/lib/release.sh
  source scripts/lib/release.sh
  build_release baton_product >&2
  build="$tree/build/release"
fi
mkdir -p "${output:=$tree/build/image}"
cd "$output"
if [[ -n "$(ls -A)" && ! -e .dockerignore ]]; then
  echo "error: $output has other files; give an empty folder" >&2
  exit 2
fi
umask 022
echo '*.tar' >.dockerignore
rm -rf client daemons system state baton.tar baton-agent.tar
mkdir -p client/bin daemons/bin state/data system/{etc/ssl/certs,usr/share,usr/lib/ssl}

# The programs bring their own loader and libraries, so that they run on any base.
loader="$(patchelf --print-interpreter "$build/bin/baton")"
mapfile -t libraries < <(libraries_of "$build")
copy_libraries client "${libraries[@]}" "$loader"
for program in client/bin/baton daemons/bin/baton-{center,manager}; do
  copy_program "$build/bin/${program##*/}" "$program" /opt/baton/lib --set-interpreter "/opt/baton/lib/${loader##*/}"
done

cp -a /usr/share/zoneinfo system/usr/share/
rm -rf system/usr/share/zoneinfo/{right,posix,localtime}
for package in ca-certificates tzdata; do cp "/usr/share/doc/$package/copyright" "client/licenses/$package" || true; done
# The package's, and none that this machine has added.
cat /usr/share/ca-certificates/mozilla/*.crt >system/etc/ssl/certs/ca-certificates.crt
ln -s /etc/ssl/certs/ca-certificates.crt system/usr/lib/ssl/cert.pem
echo 'baton:x:10001:10001::/data:' >system/etc/passwd
echo 'baton:x:10001:' >system/etc/group
echo 'hosts: files dns' >system/etc/nsswitch.conf
chmod -R a+rX client daemons system

store="$(mktemp -d)"
trap 'rm -rf "$store"' EXIT
own_buildah() { buildah --root "$store/root" --runroot "$store/run" --storage-driver vfs "$@" >&2; }
# make_image NAME FILE [FLAG...]
make_image() {
  own_buildah build --quiet --isolation chroot --tag "$1" --file "$tree/deploy/$2" "${@:3}" . 2>"$store/log" ||
    { cat "$store/log" >&2; exit 1; }
  own_buildah push --quiet "$1" "oci-archive:$1.tar:$1:latest"
  echo "$output/$1.tar"
}
make_image baton Containerfile
[[ -z "$base" ]] || make_image baton-agent Containerfile.agent --build-arg "BASE=$base"
