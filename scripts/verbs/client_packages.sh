# shellcheck shell=bash
# Builds the wheel of packages/python and the npm archive of packages/js, and prints their paths. Publishes neither.
#
#   scripts/dev client-packages [DIR]      default: build/packages
#
# It builds in a temporary copy, so the source tree stays as it is. npm needs a network, or its cache.

if [[ $# -gt 1 || "${1:-}" == -* ]]; then
  echo "usage: scripts/dev client-packages [DIR]" >&2
  exit 2
fi
root="$PWD"
out="$(cd "$CALLED_IN" && realpath -m "${1:-$root/build/packages}")"
mkdir -p "$out"
install_packages wheel
command -v npm >/dev/null || install_node # The package also builds with an older Node.js.

copy="$(mktemp -d)"
trap 'rm -rf "$copy"' EXIT
tar -C "$root/packages" --exclude={node_modules,dist,build,__pycache__,.venv} -c python js | tar -C "$copy" --no-same-owner -x
cd "$copy/js"
{
  /usr/bin/python3 -m pip wheel --quiet --no-index --no-deps --no-build-isolation --no-cache-dir --wheel-dir "$copy" "$copy/python"
  npm ci --include=dev --prefer-offline --loglevel=error
  npm pack --ignore-scripts=false --loglevel=error --pack-destination "$copy"
} >&2
for archive in "$copy"/*.whl "$copy"/*.tgz; do
  cp "$archive" "$out"
  echo "$out/${archive##*/}"
done
