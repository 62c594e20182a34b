#!/bin/sh
# The image's last build step: its user, its folders, and Kafka's tools under the paths of the other images.
set -eu
own=/usr/local/lib/blumfeld
chmod 755 "$own/entrypoint.sh"
useradd --uid 10001 --home-dir /var/lib/blumfeld blumfeld
# A container that is run as another user has the group 0.
install -d -o 10001 -g 0 -m 775 /var/lib/blumfeld /var/lib/lake /var/lib/kafka /var/lib/kafka/data /bitnami /bitnami/kafka
mkdir -p /etc/kafka/secrets /mnt/shared/config /opt/kafka/bin /opt/bitnami/kafka/bin /etc/kafka/docker /etc/confluent/docker
# The default plugin.path of Confluent's image, which compose files repeat.
mkdir -p /usr/share/java /usr/share/confluent-hub-components

printf '#!/bin/sh\nexec blum "${0##*/}" "$@"\n' > "$own/tool"
printf '#!/bin/sh\nexec blum container run "$@"\n' > "$own/run"
chmod 755 "$own/tool" "$own/run"
tools=$(blum container tools)
for name in $tools kcat; do
  for path in "/usr/bin/$name" "/usr/bin/$name.sh" "/opt/kafka/bin/$name.sh" "/opt/bitnami/kafka/bin/$name.sh"; do ln -sf "$own/tool" "$path"; done
done
ln -s "$own/run" /etc/kafka/docker/run
ln -s "$own/run" /etc/confluent/docker/run
