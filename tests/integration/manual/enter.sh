#!/usr/bin/env bash
# Turns new namespaces into a reader's workstation, or into one of its hosts, and becomes the shell there.
#
#   enter.sh PROMPT workstation FOLDER SOURCES PROGRAMS
#   enter.sh PROMPT HOST
#
# FOLDER becomes /tmp. Each machine's own files are under /tmp/machines/NAME, and the real root file system is read-only.
set -euo pipefail
prompt=$1 name=$2
own=/tmp/machines/$name

if [[ $name == workstation ]]; then
  mount_read_only() { mkdir -p "$2" && mount --rbind "$1" "$2" && mount -o remount,bind,ro "$2"; }
  for folder in bench deploy docs scripts tests; do mount_read_only "$4/$folder" "$3/baton/$folder"; done
  mount_read_only "$5" "$3/baton/build/release/bin"
  [[ ! -d $5/../lib ]] || mount_read_only "$5/../lib" "$3/baton/build/release/lib"
  for folder in etc var/lib; do mount_read_only "/$folder" "$3/real/$folder"; done
  mount --rbind "$3" /tmp  # This comes last, since it may hide the sources and the programs.
  mount -o remount,bind,ro /
  home=/tmp start=/tmp/baton
else
  home=$own/login start=$own/login
fi

mkdir -p "$home" "$own"/{etc/default,run,srv,var/lib,var/backups}
cp /tmp/real/etc/{passwd,group} "$own/etc"
sed -i /^baton:/d "$own"/etc/{passwd,group}
user=$(awk '{ print ($3 > 4242 ? 4242 : 0); exit }' /proc/self/uid_map)  # Without root, the namespace has only one user.
echo "baton:x:$user:$user::/var/lib/baton:/bin/false" >> "$own/etc/passwd"
echo "baton:x:$user:" >> "$own/etc/group"
{ echo 127.0.0.1 localhost workstation; for n in {1..9}; do echo "10.0.0.$n h$n"; done; } > "$own/etc/hosts"
for folder in etc var/lib; do
  find "/tmp/real/$folder" -mindepth 1 -maxdepth 1 -regextype egrep ! -regex '.*/(baton[^/]*|default|passwd|group|hosts)' \
    \( -type l -exec cp -Pt "$own/$folder" {} + -o -exec ln -st "$own/$folder" {} + \)
done
for folder in etc run srv var/lib var/backups; do mount --no-mtab --bind "$own/$folder" "/$folder"; done
ip link set lo up
hostname "$name"

cd "$start"
programs=/tmp/baton/build/release/bin
exec env -i HOME="$home" PATH="$programs:/tmp/baton/tests/integration/manual/stand_ins:/usr/bin:/bin:/usr/sbin:/sbin:$NODE_FOLDER" \
  BATON_BIN=$programs PYTHONPATH=/tmp/baton/packages/python ASAN_OPTIONS="$ASAN_OPTIONS" TSAN_OPTIONS="${TSAN_OPTIONS:-}" \
  LANG=C.UTF-8 TERM=dumb PS1="exit \$? $prompt" bash --norc --noprofile --noediting -i
