# shellcheck shell=bash
# Builds the named targets, or everything, with ASan and UBSan in build/ci.
#
#   scripts/dev build [TARGET...]

install_toolchain
install_packages build build-tests sanitizers
install_node
cmake --preset ci --log-level=WARNING
exec scripts/lib/build.py build/ci "${@:-all}"
