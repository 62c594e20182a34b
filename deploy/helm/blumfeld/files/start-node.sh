#!/bin/sh
# Starts the node of this pod. The pod's number gives its id, its roles and its addresses.
set -eu
# Linux drops a signal for process 1 while that has no handler. Images before 0.6 have no tini.
if [ $$ = 1 ] && command -v tini > /dev/null; then exec tini -- sh "$0"; fi
number=${POD_NAME##*-}
file=/tmp/server.properties
# Pods have host names of their own, so only a rack can tell that two share a machine.
rack=$(cat /tmp/rack 2> /dev/null || echo "${MACHINE-}")
{
  cat "/etc/blumfeld/node-$number.properties"
  if [ -n "$rack" ]; then echo "broker.rack=$rack"; fi
  cat /etc/blumfeld/server.properties
} > "$file"

# The users that a new cluster starts with. Later starts leave the data as it is.
set --
if [ -d /etc/blumfeld-auth ]; then
  for user in node token $FIRST_USERS; do
    password=$(cat "/etc/blumfeld-auth/$user")
    case "$password" in
      "" | *[\"\\]*)
        echo "the key $user of the Secret with the passwords is empty, or has a quotation mark or a backslash" >&2
        exit 1
        ;;
    esac
    case "$user" in
      node | token) ;;
      *) set -- "$@" --add-scram "SCRAM-SHA-512=[name=$user,password=\"$password\"]" ;;
    esac
  done
fi
blum storage format --config "$file" --cluster-id "$CLUSTER_ID" --ignore-formatted "$@"
exec blum start --config "$file" --metrics 0.0.0.0:9400
