# shellcheck shell=bash
# The current folder is the root of the tree.
source "$(dirname "${BASH_SOURCE[0]}")/toolchain.sh"

# build_release TARGET...: installs what a build needs, and builds these of preset release. The tests are configured
# only for a target other than baton_product. A tree that has had them keeps them, so that nothing is compiled twice.
build_release() {
  # shellcheck source=scripts/lib/packages.sh
  source scripts/lib/packages.sh
  local said tests=OFF more=()
  if [[ "$*" != baton_product || -e build/release/with-tests ]]; then
    tests=ON more=(build-tests)
    mkdir -p build/release && touch build/release/with-tests
  fi
  install_toolchain && install_packages build run "${more[@]}" || return
  install_node || echo "Going on without Node.js: everything works but the page." >&2
  said="$(cmake --preset release -DBUILD_TESTING=$tests 2>&1)" || {
    echo "$said" >&2
    echo 'error: CMake cannot configure the build, for the reason above. Read on under "Other systems" in docs/guides/install.md.' >&2
    return 1
  }
  scripts/lib/build.py build/release "$@"
}

# use_release_binaries [TARGET...]: sets BATON_BIN, building preset release first (what is installed, and these programs
# of it too) unless it is set already.
use_release_binaries() {
  if [[ -z "${BATON_BIN:-}" ]]; then
    build_release baton_product "$@"
    BATON_BIN="$PWD/build/release/bin"
  fi
  export BATON_BIN
}

# use_shop [TARGET...]: like use_release_binaries, and lets examples/shop find `baton` and both client packages of this tree.
# shellcheck disable=SC2120
use_shop() {
  use_release_binaries "$@"
  install_packages run
  install_node
  (
    flock 9
    cd packages/js || exit
    [[ node_modules/.package-lock.json -nt package-lock.json ]] || npm ci --include=dev --prefer-offline --loglevel=error
    [[ -e dist/esm/running/keeper-source.js && -z "$(find src build.mjs -newer dist/esm/running/keeper-source.js)" ]] || node build.mjs
    mkdir -p ../../examples/shop/node_modules
    ln -sfn ../../../packages/js ../../examples/shop/node_modules/baton-client
  ) 9<packages/js/package.json >&2
  export PATH="$BATON_BIN:$PATH" PYTHONPATH="$PWD/packages/python:$PWD/examples/shop:$PYTHONPATH"
}
