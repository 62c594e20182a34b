import { existsSync, readFileSync } from "node:fs";
import { devNull } from "node:os";
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import type { StartOptions } from "blumfeld";
import { expect, test } from "vitest";
import { withImageVariables } from "./image-start.ts";
import { fileWith, newFolder, plain } from "./test-support/files.ts";
import { nodeOf } from "./test-support/nodes.ts";

const imageClusterId = "5L6g3nShT-eMCtK--X86sw";
const broker = {
  KAFKA_NODE_ID: "2",
  KAFKA_PROCESS_ROLES: "broker",
  KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: "127.0.0.1:1",
};
const withSasl = {
  KAFKA_CFG_LISTENERS: "SASL_PLAINTEXT://127.0.0.1:0",
  KAFKA_INTER_BROKER_LISTENER_NAME: "SASL_PLAINTEXT",
};

/** Does all that comes before a node's start. `clusterId` is null if the directory was not formatted. */
function prepare(environment: CliIo["environment"], more: StartOptions = {}) {
  const dataDirectory = more.dataDirectory ?? newFolder();
  const warnings: string[] = [];
  const io = {
    ...processIo,
    environment: { ...environment, KAFKA_LOG_DIRS: dataDirectory },
    error: (text: string) => warnings.push(text),
  };
  const options = withImageVariables(io, more);
  const file = `${dataDirectory}/meta.properties`;
  const clusterId = existsSync(file) ? /cluster\.id=(.*)/.exec(readFileSync(file, "utf8"))?.[1] : null;
  return { clusterId, dataDirectory, options, warnings };
}

test("variables override the command's settings, and add to its topics", () => {
  const environment = { KAFKA_NUM_PARTITIONS: "5", KAFKA_CREATE_TOPICS: "b", CLUSTER_ID: "id" };
  const properties = { "num.partitions": 2, "node.id": 3 };
  expect(prepare(environment, { properties, topics: [{ name: "a" }], storage: "memory" })).toMatchObject({
    clusterId: null,
    options: { properties: { "num.partitions": "5", "node.id": 3 }, topics: [{ name: "a" }, { name: "b" }] },
  });
});

test.each([
  [{}, null, undefined],
  [{ KAFKA_KRAFT_CLUSTER_ID: "own" }, "own", undefined],
  [{ KAFKA_CONTROLLER_QUORUM_VOTERS: "1@127.0.0.1:1" }, imageClusterId, undefined],
  [broker, imageClusterId, devNull],
])("%o formats the directory with the id %s", (environment, id, propertiesFile) => {
  const { clusterId, options } = prepare({ ...environment, KAFKA_NUM_PARTITIONS: "5" });
  expect([clusterId, options.propertiesFile, options.properties?.["num.partitions"]]).toEqual([
    id,
    propertiesFile,
    "5",
  ]);
});

test("roles do not replace a properties file that was named", () => {
  const propertiesFile = fileWith("");
  expect(prepare(broker, { propertiesFile }).options.propertiesFile).toBe(propertiesFile);
});

test("formatted data keeps its id, and is refused if the variable names another", () => {
  const { dataDirectory } = prepare({ ...broker, CLUSTER_ID: "first" });
  expect(prepare(broker, { dataDirectory })).toMatchObject({ clusterId: "first", warnings: [] });
  expect(() => prepare({ ...broker, KAFKA_CLUSTER_ID: "second" }, { dataDirectory })).toThrow("to the cluster first");
  expect(() => prepare({ CLUSTER_ID: "a b" })).toThrow("CLUSTER_ID=a b");
});

test("users are stored for both SCRAM mechanisms at the first start, and a later start declares them again", () => {
  const environment = { ...withSasl, KAFKA_CLIENT_USERS: "the-user", KAFKA_CLIENT_PASSWORDS: "secret" };
  const { dataDirectory, warnings } = prepare(environment);
  expect(readFileSync(`${dataDirectory}/bootstrap.checkpoint`, "latin1").match(/the-user/g)).toHaveLength(2);
  expect(warnings).toEqual([]);
  expect(prepare(environment, { dataDirectory }).options.declaredUsers).toMatchObject([
    { name: "the-user" },
    { name: "the-user" },
  ]);
});

test.each([
  [{ KAFKA_HEAP_OPTS: "" }, "no JVM, so these variables have no effect: KAFKA_HEAP_OPTS\n"],
  [{ KAFKA_JMX_PORT: "", KAFKA_JMX_OPTS: "" }, ": KAFKA_JMX_PORT, KAFKA_JMX_OPTS\n"],
  [{ CONFLUENT_A: "" }, "Confluent Server have no effect: CONFLUENT_A\n"],
  [{ CONFLUENT_A: "", KAFKA_CONFLUENT_B: "" }, ": CONFLUENT_A, KAFKA_CONFLUENT_B\n"],
  [{ KAFKA_ZOOKEEPER_CONNECT: "z" }, "there is no ZooKeeper"],
])("%o gets a warning", (environment, warning) => {
  expect(nodeOf(environment).warnings).toEqual([expect.stringContaining(warning)]);
});

test("listeners are completed only if the command has none", () => {
  const advertised = { KAFKA_ADVERTISED_LISTENERS: "A://a:1" };
  const propertiesFile = fileWith("");
  expect(nodeOf(advertised).settings.listeners).toBe("A://0.0.0.0:1,CONTROLLER://127.0.0.1:0");
  expect(nodeOf({ ...advertised, ...broker }).settings.listeners).toBe("A://0.0.0.0:1");
  for (const options of [{ port: 2 }, { properties: { listeners: "A://:2" } }, { propertiesFile }])
    expect(nodeOf(advertised, options).settings).toStrictEqual({ "advertised.listeners": "A://a:1" });
  expect(nodeOf({ KAFKA_LISTENERS: "A://:1" }, { propertiesFile }).settings).toEqual({ listeners: "A://:1" });
});

test("a node that becomes its own controller keeps the protocols of --set", () => {
  const properties = { "listener.security.protocol.map": "PLAINTEXT:SSL,Q:SSL", "controller.listener.names": "Q" };
  expect(nodeOf({ KAFKA_LISTENERS: "PLAINTEXT://:1" }, { properties }).settings).toEqual({
    ...properties,
    listeners: "PLAINTEXT://:1,Q://127.0.0.1:0",
  });
});

test("secrets are read for the listeners of a properties file, whose own entries stay", () => {
  const environment = {
    KAFKA_OPTS: `-Djava.security.auth.login.config=${fileWith(`KafkaServer { ${plain}; };`)}`,
    KAFKA_SSL_KEY_CREDENTIALS: fileWith("secret"),
  };
  const propertiesFile = fileWith("listeners=A://:1,B://:2\nlistener.name.a.plain.sasl.jaas.config=own");
  expect(nodeOf(environment, { propertiesFile }).settings).toEqual({
    "ssl.key.password": "secret",
    "listener.name.b.plain.sasl.jaas.config": `${plain};`,
  });
});

test.each([
  { KAFKA_UNKNOWN: "1" },
  { ...withSasl, KAFKA_SSL_UNKNOWN: "1" },
  { ...withSasl, KAFKA_CLIENT_PASSWORDS: "secret", KAFKA_OTHER_USER: "a" },
  { ...withSasl, KAFKA_AUTHORIZER_CLASS_NAME: "kafka.security.auth.SimpleAclAuthorizer", KAFKA_ACL_ENABLE: "true" },
])("an unknown variable that leaves nothing open is accepted in %o", (environment) => {
  expect(() => prepare(environment, { storage: "memory" })).not.toThrow();
});

test("unknown names about security are refused beside a properties file, and in it", () => {
  const lines =
    "node.id=2\nprocess.roles=broker\ncontroller.listener.names=C\ncontroller.quorum.voters=1@127.0.0.1:1\n";
  const start = (environment: CliIo["environment"], line: string) => () =>
    prepare(environment, { storage: "memory", propertiesFile: fileWith(lines + line) });
  expect(start({ KAFKA_SASL_USERS: "a" }, "")).toThrow("sasl.users are unknown");
  expect(start({ KAFKA_CFG_SASL_USERS: "a" }, "")).toThrow("sasl.users are unknown");
  expect(start({}, "listener=SASL_SSL://:1")).toThrow("listener are unknown");
  expect(start({}, "zookeeper.set.acl=true\nsecurity.protocol=PLAINTEXT")).not.toThrow();
});

const ofZooKeeper = (host: string) => ({
  KAFKA_CFG_ZOOKEEPER_CONNECT: "127.0.0.1:1",
  KAFKA_CFG_ADVERTISED_LISTENERS: `PLAINTEXT://${host}:9092`,
});

test.each(["kafka-0", "kafka-1", "kafka-2", "kafka0", "broker_01"])(
  "%s is one of several brokers of the ZooKeeper era",
  (host) => expect(() => prepare(ofZooKeeper(host))).toThrow(`${host} seems to be one of several`),
);

test("a numbered broker starts if it shows that it is alone, or has run before", () => {
  const single = { KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1" };
  expect(() => prepare({ ...ofZooKeeper("kafka-0"), ...single })).toThrow("one of several");
  expect(() => {
    for (const host of ["kafka1", "node3.corp", "node-1.corp"]) prepare(ofZooKeeper(host));
    prepare({ ...ofZooKeeper("kafka-1"), ...single });
    prepare({ ...ofZooKeeper("kafka-0"), ...broker });
    const { dataDirectory } = prepare({ KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://kafka-0:9092", CLUSTER_ID: "id" });
    for (const host of ["kafka-0", "kafka-2.brokers"]) prepare(ofZooKeeper(host), { dataDirectory });
  }).not.toThrow();
});

test("BLUM_PUBLISHED_PORTS is auto or off", () => {
  expect(() => prepare({ BLUM_PUBLISHED_PORTS: "true" })).toThrow('BLUM_PUBLISHED_PORTS is "true"');
  for (const value of ["auto", "off"]) expect(prepare({ BLUM_PUBLISHED_PORTS: value }).warnings).toEqual([]);
});
