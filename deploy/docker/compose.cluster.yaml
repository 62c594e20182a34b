# Three nodes, and each service in a container of its own: docker compose -f deploy/docker/compose.cluster.yaml up
# With --profile monitoring, Prometheus and Grafana run too. Nothing has a login, so all ports are published on the
# host's loopback address only. Clients on the host use localhost:9092, and other containers kafka-1:19092.
name: blumfeld-cluster

x-common: &common
  image: blumfeld
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 60s
  # The image checks every 10 s, which adds up with twelve containers.
  healthcheck: { interval: 20s }

x-brokers: &brokers kafka-1:19092,kafka-2:19092,kafka-3:19092

x-node-settings: &node-settings
  # For `docker compose exec kafka-1 blum …`. The listener at port 9092 names addresses that only the host has.
  BLUM_BOOTSTRAP: *brokers
  CLUSTER_ID: YmxdbWZlbGQtY29tcG9zZQ
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_LISTENERS: INSIDE://0.0.0.0:19092,HOST://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_CREATE_TOPICS: orders:6:3

x-service: &service
  <<: *common
  depends_on:
    kafka-1: { condition: service_healthy }
    kafka-2: { condition: service_healthy }
    kafka-3: { condition: service_healthy }

x-registry: &registry http://registry:8081
x-catalog: &catalog http://catalog:8181

services:
  kafka-1:
    <<: *common
    build: { context: ../.., dockerfile: deploy/docker/Dockerfile }
    environment:
      <<: *node-settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka-1:19092,HOST://127.0.0.1:9092
    ports: ["127.0.0.1:9092:9092"]
    volumes: [kafka-1:/var/lib/blumfeld]
  kafka-2:
    <<: *common
    environment:
      <<: *node-settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka-2:19092,HOST://127.0.0.1:9093
    ports: ["127.0.0.1:9093:9092"]
    volumes: [kafka-2:/var/lib/blumfeld]
  kafka-3:
    <<: *common
    environment:
      <<: *node-settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka-3:19092,HOST://127.0.0.1:9094
    ports: ["127.0.0.1:9094:9092"]
    volumes: [kafka-3:/var/lib/blumfeld]

  registry:
    <<: *service
    environment:
      BLUM_BOOTSTRAP: *brokers
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: *brokers
      SCHEMA_REGISTRY_HOST_NAME: registry
    ports: ["127.0.0.1:8081:8081"]
  catalog:
    <<: *service
    environment:
      BLUM_BOOTSTRAP: *brokers
      CATALOG_BOOTSTRAP_SERVERS: *brokers
      CATALOG_HOST_NAME: catalog
      # Every writer and reader of the tables mounts the volume at this path.
      CATALOG_WAREHOUSE: /var/lib/lake
    ports: ["127.0.0.1:8181:8181"]
    volumes: [lake:/var/lib/lake]
  connect:
    <<: *service
    environment:
      BLUM_BOOTSTRAP: *brokers
      CONNECT_BOOTSTRAP_SERVERS: *brokers
      CONNECT_REST_ADVERTISED_HOST_NAME: connect
      CONNECT_SCHEMA_REGISTRY_URL: *registry
      CONNECT_BLUMFELD_CATALOG_URL: *catalog
    ports: ["127.0.0.1:8083:8083"]
    volumes: [lake:/var/lib/lake]
  rest:
    <<: *service
    environment:
      BLUM_BOOTSTRAP: *brokers
      KAFKA_REST_BOOTSTRAP_SERVERS: *brokers
      KAFKA_REST_SCHEMA_REGISTRY_URL: *registry
    ports: ["127.0.0.1:8082:8082"]
  mqtt:
    <<: *service
    environment:
      BLUM_BOOTSTRAP: *brokers
      MQTT_BOOTSTRAP_SERVERS: *brokers
      MQTT_BLUMFELD_GATEWAY_NAME: mqtt
    ports: ["127.0.0.1:1883:1883"]
  sql:
    <<: *service
    environment:
      BLUM_BOOTSTRAP: *brokers
      SQL_GATEWAY_CLIENT_BOOTSTRAP_SERVERS: *brokers
      SQL_GATEWAY_SCHEMA_REGISTRY_URL: *registry
      SQL_GATEWAY_BLUMFELD_CATALOG_URL: *catalog
      # Jobs are in the cluster, and the volume `sql` is a cache. A gateway that takes over needs `sql-shared`. Remove
      # the next line to keep the checkpoints in the cluster too, where backups have them.
      SQL_GATEWAY_EXECUTION_CHECKPOINTING_DIR: /var/lib/sql-shared/checkpoints
      SQL_GATEWAY_BLUMFELD_SECRETS_KEY_FILE: /var/lib/sql-shared/secrets.key
    ports: ["127.0.0.1:8084:8084"]
    volumes: [sql:/var/lib/blumfeld, sql-shared:/var/lib/sql-shared, lake:/var/lib/lake]
  ksql:
    <<: *service
    environment:
      BLUM_BOOTSTRAP: *brokers
      KSQL_BOOTSTRAP_SERVERS: *brokers
      KSQL_KSQL_SCHEMA_REGISTRY_URL: *registry
      KSQL_KSQL_CONNECT_URL: http://connect:8083
      KSQL_KSQL_STREAMS_STATE_DIR: /var/lib/blumfeld/ksql
    ports: ["127.0.0.1:8088:8088"]
    volumes: [ksql:/var/lib/blumfeld]
  balancer:
    <<: *service
    environment:
      BLUM_BOOTSTRAP: *brokers
      BALANCER_BOOTSTRAP_SERVERS: *brokers
      # It only plans until you write `full` here, or run `blum balancer set mode=full`.
      BALANCER_MODE: advise
    ports: ["127.0.0.1:8089:8089"]
  console:
    <<: *service
    environment:
      BLUM_BOOTSTRAP: *brokers
      CONSOLE_BOOTSTRAP_SERVERS: *brokers
      CONSOLE_BLUMFELD_HOSTS: localhost,console
      CONSOLE_SCHEMA_REGISTRY_URL: *registry
      CONSOLE_BLUMFELD_CATALOG_URL: *catalog
      CONSOLE_BLUMFELD_CONNECT_URL: http://connect:8083
      CONSOLE_BLUMFELD_REST_URL: http://rest:8082
      CONSOLE_BLUMFELD_MQTT_URL: http://mqtt:1883
      CONSOLE_BLUMFELD_SQL_URL: http://sql:8084
      CONSOLE_BLUMFELD_KSQL_URL: http://ksql:8088
    ports: ["127.0.0.1:8080:8080"]

  prometheus:
    image: prom/prometheus:v3.5.0
    profiles: [monitoring]
    ports: ["127.0.0.1:9090:9090"]
    volumes: [../prometheus:/etc/prometheus:ro]
  grafana:
    image: grafana/grafana:12.1.0
    profiles: [monitoring]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ../grafana/datasource.yaml:/etc/grafana/provisioning/datasources/blumfeld.yaml:ro
      - ../grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/blumfeld.yaml:ro
      - ../../docs/grafana:/etc/grafana/blumfeld:ro

volumes: { kafka-1: {}, kafka-2: {}, kafka-3: {}, sql: {}, sql-shared: {}, ksql: {}, lake: {} }
