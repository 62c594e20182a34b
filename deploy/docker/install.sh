#!/bin/sh
# The image's last build step: its user, its folders, and Kafka's tools under the paths of the other images.
set -eu
own=/usr/local/lib/blumfeld
chmod 755 "$own/entrypoint.sh" /usr/local/bin/blumfeld-health
useradd --uid 10001 --home-dir /var/lib/blumfeld blumfeld
# A container that is run as another user has the group 0.
install -d -o 10001 -g 0 -m 775 /var/lib/blumfeld /var/lib/lake /var/lib/sql-shared /var/lib/kafka /var/lib/kafka/data /bitnami /bitnami/kafka \
  /kafka /kafka/data /etc/kafka /etc/confluent/docker
mkdir -p /etc/kafka/secrets /mnt/shared/config /opt/kafka/bin /opt/bitnami/kafka/bin /kafka/bin /etc/kafka/docker /opt/bitnami/scripts/kafka
# The default plugin.path of Confluent's image, which compose files repeat.
mkdir -p /usr/share/java /usr/share/confluent-hub-components

printf '#!/bin/sh\nexec blum container run "$@"\n' > "$own/run"
chmod 755 "$own/tool" "$own/run"
tools=$(blum container tools)
for name in $tools kcat; do
  for path in "/usr/bin/$name" "/usr/bin/$name.sh" "/opt/kafka/bin/$name.sh" "/opt/bitnami/kafka/bin/$name.sh" "/kafka/bin/$name.sh"; do
    ln -sf "$own/tool" "$path"
  done
done
ln -s "$own/run" /etc/kafka/docker/run
ln -s "$own/run" /opt/bitnami/scripts/kafka/run.sh
ln -s "$own/run" /usr/bin/start-kafka.sh
for path in /entrypoint.sh /docker-entrypoint.sh /opt/bitnami/scripts/kafka/entrypoint.sh; do ln -sf "$own/entrypoint.sh" "$path"; done

printf '#!/bin/sh\nexec blum container cub "$@"\n' > "$own/cub"
chmod 755 "$own/cub" "$own"/confluent/*
for name in cub dub ub; do ln -s "$own/cub" "/usr/bin/$name"; done
for name in confluent-hub zookeeper-server-start; do ln -s "$own/confluent/$name" "/usr/bin/$name"; done
# Testcontainers and compose files edit these scripts before they run them, so they belong to the image's user.
install -o 10001 -g 0 -m 775 "$own/confluent/run" "$own/confluent/configure" "$own/confluent/launch" /etc/confluent/docker
for name in ensure bash-config; do
  printf '#!/bin/sh\n# Blumfeld needs nothing in this step. Scripts may add to it.\n' > "/etc/confluent/docker/$name"
  chown 10001:0 "/etc/confluent/docker/$name"
  chmod 775 "/etc/confluent/docker/$name"
done
