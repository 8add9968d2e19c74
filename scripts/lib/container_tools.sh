# shellcheck shell=bash
# install_container_tools: takes Compose and Kubernetes' API server from conda-forge, since Debian lacks them. Without
# micromamba it does nothing, and the tests that need them say that they were skipped.
install_container_tools() {
  local tools="${XDG_CACHE_HOME:-$HOME/.cache}/baton/container-tools"
  [[ ! -x "$tools/bin/kube-apiserver" ]] && command -v micromamba >/dev/null || return 0
  micromamba create --quiet --yes --prefix "$tools" --override-channels --channel conda-forge \
    docker-compose etcd kubernetes-client kubernetes-server >&2 || echo "Going on without Compose and Kubernetes." >&2
}
