# A broker with all services, for development: docker compose -f deploy/docker/compose.yaml up
# The services have no login, so their ports are published on the host's loopback address only.
services:
  blumfeld:
    build: { context: ../.., dockerfile: deploy/docker/Dockerfile }
    command:
      - start
      - --env
      - --data=/var/lib/blumfeld/data
      - --listen=0.0.0.0:9092
      - --metrics=0.0.0.0:9400
      - --with=all
      # Without this, the services listen on the container's own loopback address, which no published port reaches.
      - --services-host=0.0.0.0
    environment:
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://auto:9092
    healthcheck:
      # The console starts after all other services.
      test: [CMD, blumfeld-health, "http://127.0.0.1:9400/health", "http://127.0.0.1:8080/health"]
    ports:
      - 127.0.0.1:9092:9092 # Kafka
      - 127.0.0.1:8080:8080 # web console
      - 127.0.0.1:8081:8081 # Schema Registry
      - 127.0.0.1:8082:8082 # REST proxy
      - 127.0.0.1:8083:8083 # Kafka Connect
      - 127.0.0.1:8084:8084 # SQL gateway
      - 127.0.0.1:8088:8088 # ksqlDB
      - 127.0.0.1:8181:8181 # Iceberg catalog
      - 127.0.0.1:1883:1883 # MQTT
    # The volume has the broker's data and, in data-services, the Iceberg tables and a cache of the SQL jobs.
    volumes: [blumfeld:/var/lib/blumfeld]
    # Longer than the services' shutdown.graceful.ms and the broker's stop together.
    stop_grace_period: 30s
volumes:
  blumfeld:
