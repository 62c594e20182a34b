// Tests `blum start --env` and the names of its variables.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin } from "@blumfeld/client";
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { expect, onTestFinished, test } from "vitest";
import { runBlum } from "../main.ts";
import { serviceTable } from "../services/service-table.ts";
import { removeZooKeeper } from "./image-listeners.ts";
import { imageRoleIn, imageServices, roleNameIn } from "./image-roles.ts";
import { readJaasFile, readKeyStores } from "./image-secrets.ts";
import { imageVariablesIn, topicsIn } from "./image-variables.ts";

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

/** Starts a node, and returns its cluster's id, the partitions of a new topic, and its warnings. */
async function startedWith(environment: CliIo["environment"], ...flags: readonly string[]) {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-env-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  let error = "";
  let stop = (): void => {};
  let ended!: Promise<number>;
  const ready = await new Promise<string>((out, reject) => {
    const onStopSignal: CliIo["onStopSignal"] = (callback) => {
      stop = () => callback("SIGTERM");
      return () => {};
    };
    const io: CliIo = { ...processIo, environment, out, onStopSignal, error: (text) => (error += text) };
    ended = runBlum(["start", "--json", "--no-console", "--listen", "0", "--data", join(folder, "data"), ...flags], io);
    void ended.then(() => reject(new Error(error)));
  });
  const { bootstrap, clusterId } = JSON.parse(ready) as { bootstrap: string; clusterId: string };
  try {
    await using admin = new Admin({ bootstrapServers: bootstrap });
    if (environment.KAFKA_CREATE_TOPICS === undefined) await admin.createTopics([{ name: "new" }]);
    return { clusterId, partitions: (await admin.describeTopics(["new"]))[0]!.partitions.length, error };
  } finally {
    stop();
    await ended;
  }
}

test("with --env a variable overrides the command, and without it the command warns", async () => {
  const environment = { KAFKA_NUM_PARTITIONS: "5" };
  expect(await startedWith(environment, "--env", "--set", "num.partitions=2")).toMatchObject({
    partitions: 5,
    error: "",
  });
  expect(await startedWith(environment)).toMatchObject({
    partitions: 1,
    error: expect.stringMatching(/num\.partitions.*--env/),
  });
});

test("variables can describe the whole node, and CLUSTER_ID formats its directory", async () => {
  const environment = {
    CLUSTER_ID: "MkU3OEVBNTcwNTJENDM2Qg",
    KAFKA_NODE_ID: "7",
    KAFKA_PROCESS_ROLES: "broker,controller",
    KAFKA_LISTENERS: "OUTER://127.0.0.1:0,QUORUM://127.0.0.1:0",
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "OUTER:PLAINTEXT,QUORUM:PLAINTEXT",
    KAFKA_INTER_BROKER_LISTENER_NAME: "OUTER",
    KAFKA_CONTROLLER_LISTENER_NAMES: "QUORUM",
    KAFKA_CONTROLLER_QUORUM_VOTERS: "7@127.0.0.1:0",
    KAFKA_NUM_PARTITIONS: "3",
  };
  expect(await startedWith(environment, "--env")).toMatchObject({ clusterId: environment.CLUSTER_ID, partitions: 3 });
});

test("a broker of a ZooKeeper cluster becomes a single node, and has its topics when it is ready", async () => {
  const environment = {
    KAFKA_BROKER_ID: "4",
    KAFKA_ZOOKEEPER_CONNECT: "127.0.0.1:2181",
    KAFKA_LISTENERS: "PLAINTEXT://127.0.0.1:0",
    KAFKA_CREATE_TOPICS: "other, new:4:1:compact",
  };
  expect(await startedWith(environment, "--env")).toMatchObject({
    partitions: 4,
    error: expect.stringContaining("zookeeper.connect have no effect. This node is a cluster of its own"),
  });
  await expect(startedWith({ KAFKA_CREATE_TOPICS: ".." }, "--env")).rejects.toThrow("the topic .. cannot be created");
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
