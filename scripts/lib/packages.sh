# shellcheck shell=bash
# install_packages PURPOSE...: installs what is missing of these sections of scripts/packages.txt.
#
# Needs nothing when everything is there. Otherwise uses apt-get, through sudo when not root; removes no
# package, starts no service, asks no question. The output of apt goes to a log, which is shown if apt fails.

baton_packages_file="$(dirname "${BASH_SOURCE[0]}")/../packages.txt"
baton_policy=/usr/sbin/policy-rc.d
baton_policy_ours=no
baton_backports=/etc/apt/sources.list.d/baton-backports.list
baton_no_database=/etc/postgresql-common/createcluster.d/baton.conf
# Their services look after the system and listen on no port, so install_servers leaves them enabled.
baton_system_packages='^(systemd|dbus|procps|kmod|x11-common|e2fsprogs|xfsprogs|man-db|php-common)'

packages_for() {
  local wanted=" $* " section="" line
  while read -r line; do
    case "$line" in
      '' | '#'*) ;;
      '['*']') section="${line:1:-1}" ;;
      *) if [[ "$wanted" == *" $section "* ]]; then echo "${line%% *}"; fi ;;
    esac
  done <"$baton_packages_file" | sort -u
}

# is_new_enough ENTRY VERSION. An entry is one name of packages.txt, or several joined by |.
is_new_enough() {
  local oldest
  oldest="$(oldest_version "$1")"
  [[ -n "$2" ]] && { [[ -z "$oldest" ]] || dpkg --compare-versions "$2" ge "$oldest~"; }
}

oldest_version() { awk -v entry="$1" '$1 == entry { print $2; exit }' "$baton_packages_file"; }

missing_packages() {
  local entry package state version
  for entry in $(packages_for "$@"); do
    for package in ${entry//|/ }; do
      read -r state version < <(dpkg-query -W -f '${db:Status-Status} ${Version}\n' "$package" 2>/dev/null) || true
      if [[ "$state" == installed ]] && is_new_enough "$entry" "$version"; then continue 2; fi
    done
    echo "$entry"
  done
}

# cannot_install WHY ENTRY...: says what is needed and where to read on, and fails.
cannot_install() {
  local entry oldest
  echo "error: $1. Baton needs these packages, as Debian names them:"
  for entry in "${@:2}"; do
    oldest="$(oldest_version "$entry")"
    echo "  ${entry//|/ or }${oldest:+, version $oldest}"
  done
  echo 'Read on under "Other systems" in docs/guides/install.md.'
  return 1
} >&2

as_root() {
  if [[ "$(id -u)" == 0 ]]; then "$@"; else sudo "$@"; fi
}

# Installs a policy file that stops packages from starting services. An existing file is kept.
forbid_services() {
  [[ -e "$baton_policy" ]] && return
  trap 'allow_services' EXIT
  trap 'allow_services; exit 129' HUP
  trap 'allow_services; exit 130' INT
  trap 'allow_services; exit 143' TERM
  baton_policy_ours=yes
  printf '#!/bin/sh\nexit 101\n' | as_root tee "$baton_policy" >/dev/null
  as_root chmod 755 "$baton_policy"
}

allow_services() {
  [[ "$baton_policy_ours" == yes ]] || return 0
  as_root rm -f "$baton_policy"
  baton_policy_ours=no
  trap - EXIT HUP INT TERM
}

# Also stops PostgreSQL's package from creating a server, which would start at the next boot.
apt_install() (
  if [[ " $* " == *" postgresql "* ]]; then
    trap 'as_root rm -f "$baton_no_database"' EXIT
    as_root mkdir -p "$(dirname "$baton_no_database")"
    echo 'create_main_cluster = false' | as_root tee "$baton_no_database" >/dev/null
  fi
  # Without this option, dpkg waits for the disk after each of 40,000 files.
  apt -o Dpkg::Options::=--force-unsafe-io install --no-remove --no-install-recommends "$@"
)

apt() {
  as_root env DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=l LC_ALL=C.UTF-8 LANGUAGE= \
    apt-get -q -y -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 "$@"
}

# Downloads the package lists. apt does not wait for their lock, which a machine's own updater holds after a boot.
update_lists() {
  local said deadline=$((SECONDS + 300))
  until said="$(apt update 2>&1)"; do
    if [[ "$said" != *"Could not get lock"* ]] || ((SECONDS >= deadline)); then
      printf '%s\nwarning: apt-get could not update its package lists, so it may not find all packages.\n' "$said"
      return 100 # as apt-get does
    fi
    echo "Another program is updating apt's package lists. Waiting for it to end."
    sleep 5
  done
} >&2

# Prints the address from which the machine has fetched Debian's SUITE, if any. Vendors use the same names for theirs.
source_of() {
  # shellcheck disable=SC2016  # apt expands these
  apt-get indextargets --format '$(REPO_URI) $(ORIGIN)' 'Identifier: Packages' "Codename: $1" 'Component: main' |
    awk '/^[^ ]+ Debian( Backports)?$/ && !found++ { print $1 }'
}

has_backports() { [[ -n "$(source_of bookworm-backports)" ]]; }

# Adds the backports suite, which lies where the machine's own does. apt takes from it only what it is asked for.
add_backports() (
  has_backports && exit
  address="$(source_of bookworm)"
  [[ -n "$address" ]] || exit 1 # This is not Debian 12.
  echo "Adding Debian's backports as $baton_backports, for $1" >&2
  # A source that does not exist would fail every later update.
  trap 'has_backports || as_root rm -f "$baton_backports"' EXIT
  echo "deb $address bookworm-backports main" | as_root tee "$baton_backports" >/dev/null
  as_root chmod 644 "$baton_backports" # sudo keeps a strict umask, and this user must read the file.
  update_lists || true
  has_backports && exit
  echo "error: $address gives no bookworm-backports. Add a source that has them, for $1" >&2
  exit 1
)

# names_for_apt ENTRY...: prints a line for each, with the name of a package that apt has and that is new enough. The
# line is empty if there is none.
names_for_apt() {
  local entry package candidates names
  read -ra names <<<"${*//|/ }"
  candidates="$(LC_ALL=C apt-cache policy "${names[@]}" | awk '/^[^ ]/ { name = $1 } /^ *Candidate: [0-9]/ { print name, $2 }')"
  for entry in "$@"; do
    for package in ${entry//|/ } ""; do
      if is_new_enough "$entry" "$(awk -v name="$package:" '$1 == name { print $2 }' <<<"$candidates")"; then break; fi
    done
    echo "$package"
  done
}

# find_packages ENTRY...: prints what to ask apt for, or fails and names all that this system cannot get.
find_packages() {
  local entries=("$@") names at unavailable=()
  mapfile -t names < <(names_for_apt "$@")
  # Download the package lists only if needed, as on a fresh machine. A broken source need not be one that matters.
  if [[ " ${names[*]} " == *"  "* ]]; then
    update_lists || true
    mapfile -t names < <(names_for_apt "$@")
  fi
  for at in "${!entries[@]}"; do
    if [[ -n "${names[at]}" ]]; then
      echo "${names[at]}"
    elif [[ -n "$(oldest_version "${entries[at]}")" ]] && add_backports "${entries[at]}"; then
      echo "${entries[at]%%|*}/bookworm-backports"
    else
      unavailable+=("${entries[at]}")
    fi
  done
  [[ ${#unavailable[@]} == 0 ]] ||
    cannot_install "this system's apt sources lack some packages, or have only older versions" "${unavailable[@]}"
}

# Fails with a message if installing the packages would remove others.
refuse_conflicts() {
  local removed
  removed="$(LC_ALL=C apt-get -s -y install --no-install-recommends "$@" 2>/dev/null | sed -n 's/^Remv \([^ ]*\).*/\1/p' | sort -u | tr '\n' ' ')"
  [[ -z "$removed" ]] && return
  {
    echo "error: installing $* would remove: $removed"
    echo "These packages conflict. Baton removes nothing on its own: remove them yourself with"
    echo "  apt-get remove $removed"
    echo "or use another machine or container, then run this script again."
  } >&2
  return 1
}

install_packages() {
  local missing found
  mapfile -t missing < <(missing_packages "$@")
  [[ ${#missing[@]} == 0 ]] && return
  command -v apt-get >/dev/null || cannot_install "this system has no apt-get" "${missing[@]}" || return
  if [[ "$(id -u)" != 0 ]] && ! { command -v sudo >/dev/null && sudo true; }; then
    cannot_install "this user cannot install packages" "${missing[@]}" ||
      echo "Root can install them from this checkout with: bash -c 'source scripts/lib/packages.sh && install_packages $*'" >&2
    return 1
  fi
  found="$(find_packages "${missing[@]}")" || return
  mapfile -t missing <<<"$found"
  echo "Installing ${#missing[@]} packages: ${missing[*]}" >&2
  refuse_conflicts "${missing[@]}" || return
  forbid_services
  local status=0 log
  log="$(mktemp --tmpdir baton-apt-XXXXXX.log)"
  if ! apt_install "${missing[@]}" &>"$log"; then
    # Old lists name files that the mirror no longer has.
    { update_lists && apt_install "${missing[@]}"; } &>>"$log" || status=$?
  fi
  allow_services
  if [[ $status != 0 ]]; then
    cat "$log" >&2
    echo "error: apt-get could not install ${missing[*]}; its own words are above. docs/guides/install.md has other ways." >&2
  fi
  rm -f "$log"
  return $status
}

installed_packages() {
  dpkg-query -W -f '${db:Status-Status} ${binary:Package}\n' | sed -n 's/^installed //p' | sort
}

# disable_services PACKAGE...: keeps their services from starting at the next boot.
disable_services() {
  local file
  for file in $(dpkg-query -L "$@" | grep -E '^/etc/init\.d/.|/systemd/system/[^@/]+\.(service|socket|timer)$'); do
    if [[ "$file" == /etc/* ]]; then
      as_root update-rc.d "${file##*/}" disable
    elif command -v systemctl >/dev/null; then
      as_root systemctl --quiet disable "${file##*/}"
    fi
  done
}

# Like install_packages, and disables the services of all that it installed, even if it was cut short.
install_servers() (
  [[ -n "$(missing_packages "$@")" ]] || exit 0
  before="$(installed_packages)"
  # shellcheck disable=SC2317  # the trap calls it
  disable_new() {
    mapfile -t new < <(comm -13 <(echo "$before") <(installed_packages) | grep -vE "$baton_system_packages")
    [[ ${#new[@]} == 0 ]] || disable_services "${new[@]}" >&2
  }
  trap disable_new EXIT
  (install_packages "$@")
)
