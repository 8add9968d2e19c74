# shellcheck shell=bash
# A script that sources this file answers -h and --help with its opening comment.

opening_comment() { sed -n '2,${/^#/!q;s/^# \{0,1\}//p}' "$1"; }

if [[ "${1:-}" == -h || "${1:-}" == --help ]]; then
  opening_comment "$0"
  exit 0
fi
