// Runs the image with the variables, health checks and volumes that compose files for the images of Apache Kafka and
// Confluent have: the examples in Kafka's repository, and Confluent's cp-all-in-one.
import { chownSync, existsSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { mustRun } from "../runner/process.ts";
import { Container, removeContainers } from "./containers.ts";
import { until, volumeWith } from "./machine/inside.ts";

afterEach(removeContainers);

const oneReplica = {
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1",
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1",
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1",
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: "0",
};
/** A node with both roles, and with two listeners of one protocol: for other containers, and for the host. */
const nodeWith = (protocol: string) => ({
  ...oneReplica,
  CLUSTER_ID: "MkU3OEVBNTcwNTJENDM2Qg",
  KAFKA_NODE_ID: "1",
  KAFKA_PROCESS_ROLES: "broker,controller",
  KAFKA_CONTROLLER_QUORUM_VOTERS: "1@broker:29093",
  KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  KAFKA_INTER_BROKER_LISTENER_NAME: protocol,
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `CONTROLLER:PLAINTEXT,${protocol}:${protocol},${protocol}_HOST:${protocol}`,
  KAFKA_LISTENERS: `${protocol}://broker:29092,CONTROLLER://broker:29093,${protocol}_HOST://:9092`,
  KAFKA_ADVERTISED_LISTENERS: `${protocol}://broker:29092,${protocol}_HOST://localhost:9092`,
});
const roundTrip = (options: string): string =>
  `echo hello | blum produce orders ${options}; blum consume orders --group g --from beginning --count 1 ${options}`;

test("without variables: no root, a health check, a clean stop, and data in the volume", async () => {
  const volumes = { "/var/lib/blumfeld": volumeWith() };
  const node = await new Container({ name: "broker", volumes, isReadOnly: true }).healthy();
  expect(await node.shell("ps -o uid= --ppid 1")).toMatch(/^ *10001\n/);
  await until(() => expect(node.inspect("{{.State.Health.Status}}")).toBe("healthy"));
  expect(await node.shell(roundTrip("-b broker:9092"))).toContain("hello");
  expect(await node.stop()).toBe(0);
  for (const command of [["container", "health"], ["blumfeld-health"]])
    expect(await new Container({ name: "idle", command }).ended()).toBe(1);
  await new Container({ name: "broker", volumes }).healthy();
  for (const command of [
    ["topic", "list", "-b", "broker:9092"],
    ["kafka-topics", "--bootstrap-server", "broker:9092", "--list"],
    ["/opt/kafka/bin/kafka-topics.sh", "--bootstrap-server", "broker:9092", "--list"],
    ["bash", "-c", "kafka-broker-api-versions --bootstrap-server broker:9092 && kcat -L -b broker:9092"],
  ]) {
    const tool = new Container({ name: "tool", command });
    expect([await tool.ended(), tool.log()]).toEqual([0, expect.stringContaining("orders")]);
  }
});

test("Confluent's platform with ZooKeeper: each container becomes the service that its variables describe", async () => {
  const data = volumeWith();
  const broker = new Container({
    name: "broker",
    volumes: { "/var/lib/kafka/data": data },
    environment: {
      ...oneReplica,
      KAFKA_BROKER_ID: "1",
      KAFKA_ZOOKEEPER_CONNECT: "zookeeper:2181",
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT",
      KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://broker:29092,PLAINTEXT_HOST://localhost:9092",
      KAFKA_JMX_PORT: "9101",
      KAFKA_METRIC_REPORTERS: "io.confluent.metrics.reporter.ConfluentMetricsReporter",
      KAFKA_CONFLUENT_LICENSE_TOPIC_REPLICATION_FACTOR: "1",
      CONFLUENT_METRICS_ENABLE: "true",
      KAFKA_CREATE_TOPICS: "orders:3:1,customers:1:1:compact",
    },
  });
  const interceptor = "io.confluent.monitoring.clients.interceptor.Monitoring";
  const registry = "http://schema-registry:8081";
  const services = Object.entries<Record<string, string>>({
    "schema-registry": {
      SCHEMA_REGISTRY_HOST_NAME: "schema-registry",
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: "PLAINTEXT://broker:29092",
      SCHEMA_REGISTRY_LISTENERS: "http://0.0.0.0:8081",
    },
    connect: {
      CONNECT_BOOTSTRAP_SERVERS: "broker:29092",
      CONNECT_REST_ADVERTISED_HOST_NAME: "connect",
      CONNECT_GROUP_ID: "workers",
      CONNECT_CONFIG_STORAGE_TOPIC: "workers-configs",
      CONNECT_CONFIG_STORAGE_REPLICATION_FACTOR: "1",
      CONNECT_KEY_CONVERTER: "org.apache.kafka.connect.storage.StringConverter",
      CONNECT_VALUE_CONVERTER: "io.confluent.connect.avro.AvroConverter",
      CONNECT_VALUE_CONVERTER_SCHEMA_REGISTRY_URL: registry,
      CONNECT_PRODUCER_INTERCEPTOR_CLASSES: `${interceptor}ProducerInterceptor`,
      CONNECT_CONSUMER_INTERCEPTOR_CLASSES: `${interceptor}ConsumerInterceptor`,
      CONNECT_PLUGIN_PATH: "/usr/share/java,/usr/share/confluent-hub-components",
      CONNECT_LOG4J_LOGGERS: "org.reflections=ERROR",
    },
    "ksqldb-server": {
      KSQL_CONFIG_DIR: "/etc/ksql",
      KSQL_BOOTSTRAP_SERVERS: "broker:29092",
      KSQL_HOST_NAME: "ksqldb-server",
      KSQL_LISTENERS: "http://0.0.0.0:8088",
      KSQL_CACHE_MAX_BYTES_BUFFERING: "0",
      KSQL_KSQL_SCHEMA_REGISTRY_URL: registry,
      KSQL_KSQL_CONNECT_URL: "http://connect:8083",
      KSQL_PRODUCER_INTERCEPTOR_CLASSES: `${interceptor}ProducerInterceptor`,
      KSQL_KSQL_LOGGING_PROCESSING_TOPIC_AUTO_CREATE: "true",
    },
    "rest-proxy": {
      KAFKA_REST_HOST_NAME: "rest-proxy",
      KAFKA_REST_BOOTSTRAP_SERVERS: "broker:29092",
      KAFKA_REST_LISTENERS: "http://0.0.0.0:8082",
      KAFKA_REST_SCHEMA_REGISTRY_URL: registry,
    },
  }).map(([name, environment]) => new Container({ name, environment, volumes: { "/usr/share/java": volumeWith() } }));
  await broker.healthy();
  for (const name of ["KAFKA_JMX_PORT", "CONFLUENT_METRICS_ENABLE", "zookeeper.connect", "KAFKA_CONFLUENT_LICENSE"])
    expect(broker.log()).toContain(name);
  expect(await broker.shell("kafka-topics --bootstrap-server localhost:9092 --describe")).toMatch(
    /customers.*cleanup.policy=compact[\s\S]*orders.*PartitionCount: 3/,
  );
  expect(existsSync(join(data, "orders-2"))).toBe(true);
  for (const service of services) await service.healthy();

  const post = (url: string, type: string, body: unknown): Promise<string> =>
    broker.shell(`curl -sS --fail-with-body ${url} -H 'content-type: ${type}' -d '${JSON.stringify(body)}'`);
  const schema = JSON.stringify({ type: "record", name: "Order", fields: [{ name: "city", type: "string" }] });
  const records = { value_schema: schema, records: [{ value: { city: "Brno" } }] };
  await post("http://rest-proxy:8082/topics/orders", "application/vnd.kafka.avro.v2+json", records);
  const ksql =
    "CREATE STREAM o WITH (kafka_topic=\\u0027orders\\u0027, value_format=\\u0027AVRO\\u0027); CREATE STREAM copy AS SELECT * FROM o;";
  const statements = `{"ksql":"${ksql}","streamsProperties":{"auto.offset.reset":"earliest"}}`;
  await broker.shell(
    `curl -sS --fail-with-body ksqldb-server:8088/ksql -H 'content-type: application/json' -d '${statements}'`,
  );
  const config = { "connector.class": "FileStreamSink", topics: "COPY", file: "/tmp/out" };
  await post("http://connect:8083/connectors", "application/json", { name: "out", config });
  await until(async () =>
    expect(await services[1]!.shell("cat /tmp/out || curl -sS localhost:8083/connectors/out/status")).toContain("Brno"),
  );
  for (const container of [...services, broker]) expect(await container.stop(), container.log()).toBe(0);
});

test("TLS with key stores and password files in /etc/kafka/secrets", async () => {
  const secrets = volumeWith({ password: "changeit\n" });
  const names = ["-subj", "/CN=broker", "-addext", "subjectAltName=DNS:broker,DNS:localhost"];
  const files = ["-keyout", "key.pem", "-out", "ca.pem"];
  await mustRun("openssl", ["req", "-x509", "-newkey", "rsa:2048", "-nodes", ...names, ...files], { cwd: secrets });
  const store = ["-inkey", "key.pem", "-in", "ca.pem", "-passout", "pass:changeit", "-out", "node.p12"];
  await mustRun("openssl", ["pkcs12", "-export", ...store], { cwd: secrets });
  chownSync(join(secrets, "node.p12"), 10_001, 0);
  const environment = {
    ...nodeWith("SSL"),
    KAFKA_SSL_KEYSTORE_FILENAME: "node.p12",
    KAFKA_SSL_KEYSTORE_CREDENTIALS: "password",
    KAFKA_SSL_KEY_CREDENTIALS: "password",
    KAFKA_SSL_TRUSTSTORE_FILENAME: "ca.pem",
    KAFKA_SSL_TRUSTSTORE_TYPE: "PEM",
    KAFKA_SSL_CLIENT_AUTH: "required",
    KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: "",
    KAFKA_CREATE_TOPICS: "orders",
  };
  const node = await new Container({
    name: "broker",
    environment,
    volumes: { "/etc/kafka/secrets": secrets },
  }).healthy();
  const client = `security.protocol=SSL ssl.truststore.location=/etc/kafka/secrets/ca.pem
    ssl.keystore.location=/etc/kafka/secrets/node.p12 ssl.keystore.password=changeit`.replaceAll(/\s+/g, " ");
  await node.shell(`printf '%s\\n' ${client} > /tmp/client`);
  expect(await node.shell(roundTrip("-b localhost:9092 --command-config /tmp/client"))).toContain("hello");
});

test("logins from the JAAS file that KAFKA_OPTS names", async () => {
  const module = "org.apache.kafka.common.security.plain.PlainLoginModule required";
  const clientOf = (password: string): string =>
    `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${module} username="ana" password="${password}";`;
  const secrets = volumeWith({
    jaas: `KafkaServer {\n  ${module}\n  username="node" password="one"\n  user_node="one" user_ana="two";\n};\n`,
    right: clientOf("two"),
    wrong: clientOf("one"),
  });
  const environment = {
    ...nodeWith("SASL_PLAINTEXT"),
    KAFKA_SASL_ENABLED_MECHANISMS: "PLAIN",
    KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: "PLAIN",
    KAFKA_OPTS: "-Djava.security.auth.login.config=/etc/kafka/secrets/jaas",
    KAFKA_LOG_DIRS: "/tmp/kraft-combined-logs",
  };
  const node = await new Container({
    name: "broker",
    environment,
    volumes: { "/etc/kafka/secrets": secrets },
  }).healthy();
  expect(node.log()).not.toContain("no effect");
  expect(await node.shell(roundTrip("-b broker:29092 --command-config /etc/kafka/secrets/right"))).toContain("hello");
  await expect(node.shell("blum topic list --command-config /etc/kafka/secrets/wrong")).rejects.toThrow(
    /authentication|login/i,
  );
});

test("a controller and a broker in containers of their own, one with a mounted properties file", async () => {
  const shared = { KAFKA_CONTROLLER_QUORUM_VOTERS: "1@controller:9093", KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER" };
  new Container({
    name: "controller",
    command: ["/etc/confluent/docker/run", "--metrics", "127.0.0.1:9401"],
    environment: {
      ...shared,
      KAFKA_NODE_ID: "1",
      KAFKA_PROCESS_ROLES: "controller",
      KAFKA_LISTENERS: "CONTROLLER://:9093",
    },
  });
  const file = "process.roles=broker\nnode.id=2\nlisteners=PLAINTEXT://:9092\noffsets.topic.replication.factor=1\n";
  const broker = await new Container({
    name: "broker",
    environment: { ...shared, KAFKA_CREATE_TOPICS: "orders:2" },
    volumes: { "/mnt/shared/config": volumeWith({ "server.properties": file }) },
  }).healthy();
  expect(await broker.shell(roundTrip("-b broker:9092"))).toContain("hello");
});

test("a volume of another image's user is refused with the remedy, which works", async () => {
  const data = volumeWith();
  await mustRun("sh", ["-c", 'chown 1000:1000 "$0" && chmod 755 "$0"', data]);
  const spec = { name: "broker", environment: nodeWith("PLAINTEXT"), volumes: { "/var/lib/kafka/data": data } };
  const refused = new Container(spec);
  expect([await refused.ended(), refused.log()]).toEqual([1, expect.stringContaining('user: "1000"')]);
  await new Container({ ...spec, user: "1000" }).healthy();
});

test("a volume of a broker with ZooKeeper is refused with advice that can work", async () => {
  const data = volumeWith({ "meta.properties": "version=0\nbroker.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\n" });
  chownSync(join(data, "meta.properties"), 10_001, 0);
  for (const environment of [nodeWith("PLAINTEXT"), { KAFKA_ZOOKEEPER_CONNECT: "zookeeper:2181" }]) {
    const refused = new Container({ name: "broker", environment, volumes: { "/var/lib/kafka/data": data } });
    expect([await refused.ended(), refused.log()]).toEqual([
      1,
      expect.stringContaining("migrate the cluster to KRaft"),
    ]);
  }
});

test("BLUM_CORES starts a broker for each core, with the variables' topics, and cub waits for them", async () => {
  const environment = {
    ...nodeWith("PLAINTEXT"),
    BLUM_CORES: "2",
    KAFKA_CREATE_TOPICS: "orders:2:2",
    KAFKA_SSL_KEY_PASSWORD: "not-in-arguments",
  };
  const node = new Container({ name: "broker", environment: { ...environment, KAFKA_BLUMFELD_CORES_PORT_STEP: "10" } });
  await node.shell("cub zk-ready zookeeper:2181 1 && cub kafka-ready -b broker:29092 2 180 && dub wait broker 29102 5");
  await node.healthy();
  expect(await node.shell("kafka-topics --bootstrap-server broker:29092 --describe")).toContain("ReplicationFactor: 2");
  expect(await node.shell("cat /proc/[0-9]*/cmdline || true")).not.toContain("not-in-arguments");
  await expect(node.shell("cub kafka-ready -b broker:29092 3 1")).rejects.toThrow("it has 2 of 3 brokers");
  await expect(node.shell("cub sr-ready broker 8081 1")).rejects.toThrow("broker:8081 is not ready after 1 s");
  await expect(node.shell("confluent-hub install --no-prompt acme/other:1.0")).rejects.toThrow("is a Java plug-in");
  expect(await node.stop(), node.log()).toBe(0);
});

test("Debezium's image: a node with its roles, its volume and its tools", async () => {
  const data = volumeWith();
  const node = await new Container({
    name: "broker",
    command: ["start"],
    environment: {
      CLUSTER_ID: "c",
      NODE_ID: "3",
      NODE_ROLE: "combined",
      KAFKA_CONTROLLER_QUORUM_VOTERS: "3@broker:9093",
    },
    volumes: { "/kafka/data": data },
  }).healthy();
  expect(await node.shell(roundTrip("-b broker:9092"))).toContain("hello");
  expect(await node.shell("/kafka/bin/kafka-topics.sh --bootstrap-server broker:9092 --list")).toContain("orders");
  expect(existsSync(join(data, "3/orders-0"))).toBe(true);
});
