# shellcheck shell=bash
# Runs a command in a clone of this checkout's last commit, on a Debian that has only its base system, git and micromamba.
#
#   scripts/dev fresh scripts/run.sh                    on Debian 12
#   SUITE=trixie scripts/dev fresh scripts/run.sh       on Debian 13
#   scripts/dev fresh --sudo scripts/run.sh             as a user who is not root but may use sudo
#   scripts/dev fresh 'scripts/run.sh && scripts/test.sh'
#
# That system sees none of this machine's packages, caches or builds. It shares the network, and uses the same sources
# for apt, npm and micromamba. The base system is kept in ~/.cache/baton/fresh. KEEP=1 also keeps the system that the command ran on.
#
# Exits with the command's code, or with 77 and "skipped: why" if this machine cannot do it. It needs root.

as_user=()
if [[ "${1:-}" == --sudo ]]; then
  as_user=(/bin/bash -ec '{ apt-get update && apt-get -y install sudo; } >/dev/null
    rm -r /var/lib/apt/lists/*
    useradd --create-home tester
    echo "tester ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/tester
    chown -R tester: .
    HOME=/home/tester PATH=/usr/local/bin:/usr/bin:/bin setpriv --reuid tester --regid tester --init-groups "$@"
    exit' as_user)
  shift
fi
[[ $# == 1 ]] || usage_error "give one command, in quotes if it has several words"
suite="${SUITE:-bookworm}"
base="${XDG_CACHE_HOME:-$HOME/.cache}/baton/fresh/$suite.tar"

make_base_system() {
  local address
  address="$(source_of "$own_suite")"
  echo "Making a base system of Debian $suite, once" >&2
  # Without an address, as on Ubuntu, debootstrap takes Debian's own.
  debootstrap --variant=minbase --include=git,ca-certificates "$suite" "$root" ${address:+"$address"} | tail -n 3 >&2
  mkdir -p "${base%/*}"
  tar -C "$root" -cpf "$base.$$" .
  mv "$base.$$" "$base"
}

# enter ROOT COMMAND...: runs in new namespaces. After a chroot, unlike a pivot_root, the tests could make no user namespace.
# shellcheck disable=SC2317  # unshare calls it
enter() {
  mount --bind "$1" "$1"
  cd "$1"
  mount -t proc proc proc
  mount -t tmpfs tmpfs run
  mount --rbind /dev dev
  mount --rbind /sys sys
  pivot_root . mnt
  cd /baton
  /bin/umount --lazy /mnt
  # This shell stays process 1, and collects the orphans.
  /usr/bin/env -i HOME=/root LANG=C.UTF-8 PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "${@:2}"
  exit
}

[[ "$(id -u)" == 0 ]] || skip "needs root, for debootstrap and mounts"
command -v micromamba >/dev/null || skip "needs micromamba, with which that system fetches GCC, CMake and Node.js"
install_packages fresh
unshare --mount --pid --fork true || skip "this machine allows no mount and process namespaces"
own_suite="$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)"
[[ -n "$(source_of "$own_suite")" ]] || apt update >&2
root="$(mktemp -d "${TMPDIR:-/var/tmp}/baton-fresh.XXXXXX")"
trap 'if [[ -n "${KEEP:-}" ]]; then echo "The system is kept in $root" >&2; else rm -rf --one-file-system "$root"; fi' EXIT
chmod 755 "$root"
if [[ -e "$base" ]]; then tar -C "$root" -xpf "$base"; else make_base_system; fi
cp -L /etc/hosts /etc/resolv.conf "$root/etc/"
cp -L "${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" "$root/etc/ssl/host.crt"
cp -L "$(command -v micromamba)" "$root/usr/local/bin/"
# Debian's installer adds this source, and debootstrap does not. Debian 12 has clang 22 only there.
security="$(source_of "$own_suite-security")"
[[ -z "$security" ]] || echo "deb $security $suite-security main" >"$root/etc/apt/sources.list.d/security.list"
git clone --quiet --no-hardlinks . "$root/baton"
registry="$(npm config get registry 2>/dev/null || true)"

SECONDS=0 code=0
export -f enter
unshare --mount --pid --fork --kill-child bash -ec 'enter "$@"' enter "$root" \
  NODE_EXTRA_CA_CERTS=/etc/ssl/host.crt MAMBA_SSL_VERIFY=/etc/ssl/host.crt ${registry:+"npm_config_registry=$registry"} \
  "${as_user[@]}" /bin/bash -c "$1" || code=$?
echo "On a bare Debian $suite, '$1' ended with $code after $SECONDS s"
exit $code
