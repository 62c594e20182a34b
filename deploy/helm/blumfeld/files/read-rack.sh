#!/bin/sh
# Asks Kubernetes for the zone of this pod's machine, which a pod is not told.
set -eu
account=/etc/blumfeld-account
case "$KUBERNETES_SERVICE_HOST" in *:*) host="[$KUBERNETES_SERVICE_HOST]" ;; *) host=$KUBERNETES_SERVICE_HOST ;; esac
machine=$(curl --silent --show-error --fail --max-time 30 --cacert "$account/ca.crt" \
  --header "Authorization: Bearer $(cat "$account/token")" \
  "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$MACHINE")
printf '%s' "$machine" | grep -o "\"$RACK_LABEL\": *\"[^\"]*\"" | head -n 1 | cut -d '"' -f 4 > /tmp/rack
if [ ! -s /tmp/rack ]; then
  echo "the machine $MACHINE has no label $RACK_LABEL; add it, or change racks.label" >&2
  exit 1
fi
