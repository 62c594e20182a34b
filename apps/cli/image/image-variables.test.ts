// Tests the names and values of the variables that `blum start --env` reads.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { processIo } from "@blumfeld/terminal/io";
import { expect, onTestFinished, test } from "vitest";
import { supervisedVariable } from "../base/supervised.ts";
import { serviceTable } from "../services/service-table.ts";
import { removeZooKeeper } from "./image-listeners.ts";
import { imageRoleIn, imageServices, roleNameIn } from "./image-roles.ts";
import { readJaasFile, readKeyStores } from "./image-secrets.ts";
import { imageVariablesIn, topicsIn, warnOfVariables } from "./image-variables.ts";

test("names are read as the image apache/kafka reads them", () => {
  const { forJava, settings } = imageVariablesIn({
    KAFKA_NUM_PARTITIONS: "5",
    KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___256_SASL_JAAS_CONFIG: "x",
    KAFKA_HEAP_OPTS: "-Xmx1g",
    KAFKA_PORT: "tcp://10.0.0.1:9092",
    KAFKA_UI_SERVICE_HOST: "10.0.0.2",
    HOME: "/",
  });
  expect([...settings.keys()]).toEqual(["num.partitions", "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config"]);
  expect(forJava).toEqual(["KAFKA_HEAP_OPTS"]);
});

// The expected values are those of java.util.Properties, which reads the file that the other images write.
test.each([
  ["Module required \\\n    username=a \\\n\tpassword=b;", "Module required username=a password=b;"],
  ["A://:1,\\\r\n  B://:2", "A://:1,B://:2"],
])("a backslash at the end of a line continues the value %j", (value, joined) => {
  expect([...imageVariablesIn({ KAFKA_A: value }).settings]).toEqual([["a", joined]]);
});

test("an invalid topic and a cluster of several brokers with ZooKeeper are refused", () => {
  expect(() => topicsIn({ KAFKA_CREATE_TOPICS: "a:0" })).toThrow("KAFKA_CREATE_TOPICS has a:0");
  const several = { "zookeeper.connect": "z", "offsets.topic.replication.factor": "3" };
  expect(() => removeZooKeeper(new Map(Object.entries(several)))).toThrow("needs several brokers");
});

test("passwords and logins are read from their files", () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-env-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const plain = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_a="x;}//{"';
  const scram = "org.apache.kafka.common.security.scram.ScramLoginModule required";
  writeFileSync(
    join(folder, "jaas"),
    `// a; {\nKafkaServer { ${plain}; };\nb.KafkaServer {\n${scram}; };\nClient { c; };`,
  );
  writeFileSync(join(folder, "password"), " secret\n");
  const given = {
    listeners: "A://:1,B://:2",
    "listener.name.b.scram-sha-256.sasl.jaas.config": "own",
  };
  const pairs = new Map(Object.entries({ ...given, "ssl.key.credentials": join(folder, "password") }));
  readKeyStores(pairs);
  readJaasFile(pairs, `-Xmx1g -Djava.security.auth.login.config=${join(folder, "jaas")}`);
  expect(Object.fromEntries(pairs)).toEqual({
    ...given,
    "ssl.key.password": " secret",
    "listener.name.a.plain.sasl.jaas.config": `${plain};`,
    "listener.name.b.scram-sha-512.sasl.jaas.config": `${scram};`,
  });
  expect(() => readKeyStores(new Map([["ssl.key.credentials", join(folder, "none")]]))).toThrow(
    "KAFKA_SSL_KEY_CREDENTIALS names",
  );
});

test("the variables say what a container runs, and where its health is asked for", () => {
  expect(Object.keys(imageServices)).toEqual(serviceTable.map(({ name }) => name));
  const rest = { KAFKA_REST_BOOTSTRAP_SERVERS: "a:1" };
  expect([{}, rest, { ...rest, KAFKA_LISTENERS: "A://:1" }, { BLUM_SERVICE: "sql" }].map(roleNameIn)).toEqual([
    "broker",
    "rest",
    "broker",
    "sql",
  ]);
  expect(() => roleNameIn({ ...rest, KSQL_BOOTSTRAP_SERVERS: "a:1" })).toThrow("several services: rest, ksql");
  expect(() => roleNameIn({ BLUM_SERVICE: "zookeeper" })).toThrow("does not exist");
  const urls = [
    { ...rest, KAFKA_REST_PORT: "tcp://10.0.0.1:1" },
    { CONNECT_BOOTSTRAP_SERVERS: "a:1", CONNECT_REST_PORT: "28083" },
    { MQTT_BOOTSTRAP_SERVERS: "a:1", MQTT_LISTENERS: "mqtts://gateway:8883,mqtt://:1883" },
  ].map((environment) => imageRoleIn(environment).healthUrl);
  expect(urls).toEqual([
    "http://127.0.0.1:8082/health",
    "http://127.0.0.1:28083/health",
    "https://gateway:8883/health",
  ]);
});

test("KAFKA_OPTS is without effect only if it has more than the JAAS file", () => {
  const option = "-Djava.security.auth.login.config=file";
  expect(imageVariablesIn({ KAFKA_OPTS: ` ${option}`, KAFKA_JMX_OPTS: option }).forJava).toEqual(["KAFKA_JMX_OPTS"]);
  expect(imageVariablesIn({ KAFKA_OPTS: `-Xmx1g ${option}` }).forJava).toEqual(["KAFKA_OPTS"]);
});

test("a topic to create needs only its name", () => {
  expect(topicsIn({ KAFKA_CREATE_TOPICS: "a,\nb:6:3:compact, c::2," })).toEqual([
    { name: "a" },
    { name: "b", partitions: 6, replicationFactor: 3, configs: { "cleanup.policy": "compact" } },
    { name: "c", replicationFactor: 2 },
  ]);
});

test.each([
  [{ KAFKA_NUM_PARTITIONS: "5" }, ["num.partitions"]],
  [{ KAFKA_NODE_ID: "5", KAFKA_CREATE_TOPICS: "a" }, ["node.id, new topics"]],
  [{ KAFKA_HOME: "/opt/kafka" }, []],
  [{ KAFKA_NUM_PARTITIONS: "5", [supervisedVariable]: "1" }, []],
])("without --env, %o gets a warning about %j", (environment, subjects) => {
  const warnings: string[] = [];
  warnOfVariables({ ...processIo, environment, error: (text) => warnings.push(text) });
  expect(warnings).toEqual(subjects.map((names) => expect.stringContaining(`for ${names} have no effect`)));
});
