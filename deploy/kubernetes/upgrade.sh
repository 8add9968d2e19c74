#!/usr/bin/env bash
# Restarts the centers and managers whose pods are older than their StatefulSet, one at a time. Run it after `kubectl apply`.
#
#   deploy/kubernetes/upgrade.sh [NAMESPACE]      in kubectl's current context; the default namespace is baton
#
# It evicts the pods, so the API server holds it to their disruption budget, even while a node is being drained.
# While a pod is down, it waits. You can interrupt it and run it again.
set -euo pipefail
if [[ "${1:-}" == -* || $# -gt 1 ]]; then
  sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"
  [[ "$1" == -h || "$1" == --help ]] || exit 2
  exit 0
fi
namespace="${1:-baton}" said=""

say() {
  [[ "$1" == "$said" ]] || echo "$1"
  said="$1"
}

# evict POD UID: the uid protects a new pod that has taken the name meanwhile.
evict() {
  local answer
  if answer="$(kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" -f - 2>&1 <<< '{"apiVersion": "policy/v1",
      "kind": "Eviction", "metadata": {"name": "'"$1"'"}, "deleteOptions": {"preconditions": {"uid": "'"$2"'"}}}')"; then
    say "replacing $1"
  elif [[ "$answer" == *"(Forbidden)"* ]]; then
    echo "$answer" >&2
    exit 1
  else
    say "waiting to replace $1: $answer"
  fi
}

upgrade() {
  local state applied seen wanted available newest pods name uid revision ready stopping down next
  while sleep 1; do
    state="$(kubectl -n "$namespace" get statefulset "$1" -o \
      'jsonpath={.metadata.generation},{.status.observedGeneration},{.spec.replicas},{.status.availableReplicas},{.status.updateRevision}')"
    IFS=, read -r applied seen wanted available newest <<< "$state"
    [[ "$applied" == "$seen" ]] || continue
    [[ "$wanted" != 0 ]] || return 0
    pods="$(kubectl -n "$namespace" get pods -l "app.kubernetes.io/name=$1" -o \
      'jsonpath={range .items[*]}{.metadata.name},{.metadata.uid},{.metadata.labels.controller-revision-hash},'\
'{.status.conditions[?(@.type=="Ready")].status},{.metadata.deletionTimestamp}{"\n"}{end}')"
    down="" next=""
    while IFS=, read -r name uid revision ready stopping; do
      [[ "$ready" == True && -z "$stopping" ]] || down+=" $name"
      [[ -n "$name" && "$revision" != "$newest" && -z "$stopping" ]] || continue
      # A pod that is down goes first, since the change may be what mends it.
      if [[ "$ready" == True ]]; then next="$name $uid"; else evict "$name" "$uid"; continue 2; fi
    done <<< "$pods"
    if [[ -n "$down" ]]; then
      say "waiting for$down"
    elif [[ "$available" == "$wanted" ]]; then # All have been ready for minReadySeconds.
      [[ -n "$next" ]] || return 0
      evict "${next% *}" "${next#* }"
    fi
  done
}

for kind in baton-center baton-manager; do
  upgrade "$kind"
  say "all pods of $kind are up to date and ready"
done
