# shellcheck shell=bash
# Formats every C++ file that git knows.

git ls-files '*.h' '*.cc' | xargs clang-format-22 -i
