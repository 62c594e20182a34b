#!/bin/sh
# One step of a change of nodes.count, for the brokers with the ids FIRST to LAST: scale.sh drain|remove|admit FIRST LAST
# Each step may be repeated.
set -eu
step=$1 first=$2 last=$3

# Those of the brokers whose state matches a pattern.
brokers() {
  nodes=$(blum cluster nodes) || return
  for id in $(seq "$first" "$last"); do
    if echo "$nodes" | grep -Eq "^ *$id .* ($1) "; then echo "$id"; fi
  done
}

refuse() {
  for id in $leaving; do
    blum cluster drain "$id" --cancel || echo "broker $id may still be cordoned" >&2
  done
  echo "nodes.count stays at $last, because the drain has failed; the reason is above" >&2
  exit 1
}

case $step in
  drain)
    leaving=$(brokers 'active|fenced')
    running=$(brokers active)
    for id in $running; do
      blum config alter broker "$id" --set 'cordoned.log.dirs=*' ||
        echo "broker $id is not cordoned, and may get replicas from the others that leave" >&2
    done
    for id in $leaving; do blum cluster drain "$id" --dry-run > /dev/null || refuse; done
    for id in $leaving; do blum cluster drain "$id" || refuse; done
    for id in $leaving; do
      plan=$(blum cluster drain "$id" --dry-run --json) || refuse
      case $plan in *'"moves": []'*) continue ;; esac
      echo "broker $id has replicas again; lower nodes.count by one at a time" >&2
      refuse
    done
    ;;
  remove)
    leaving=$(brokers 'active|fenced')
    for id in $leaving; do blum cluster remove "$id"; done
    ;;
  # A cordon belongs to an id, and only a running broker can lift it.
  admit)
    echo "waiting for the brokers $first to $last"
    until [ "$(brokers active)" = "$(seq "$first" "$last")" ]; do sleep 2; done
    for id in $(seq "$first" "$last"); do blum cluster drain "$id" --cancel; done
    ;;
esac
