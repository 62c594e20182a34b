// Tests the variables that only a container understands, and the refusals that keep a container in its role.
import { type CliIo, processIo } from "@blumfeld/terminal/io";
import { expect, test } from "vitest";
import { containerEnvironment, variablesOfFile } from "./image-environment.ts";
import { removeZooKeeper } from "./image-listeners.ts";
import { awaitReadiness } from "./image-readiness.ts";
import { roleNameIn } from "./image-roles.ts";
import { imageNodeIn, withImageVariables } from "./image-start.ts";
import { diskWith, fileWith, newFolder } from "./test-support/files.ts";

test("a host and a port become listeners", () => {
  const given = { KAFKA_ADVERTISED_HOST_NAME: "localhost", KAFKA_ADVERTISED_PORT: "19092", KAFKA_PORT: "tcp://a:1" };
  expect(containerEnvironment(given)).toEqual({
    KAFKA_LISTENERS: "PLAINTEXT://0.0.0.0:9092",
    KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://localhost:19092",
  });
});

test("Debezium's variables describe a node, but a lone NODE_ID does not", () => {
  const given = { CLUSTER_ID: "c", NODE_ID: "2", NODE_ROLE: "broker", KAFKA_CONTROLLER_QUORUM_VOTERS: "1@first:9093" };
  expect(containerEnvironment({ ...given, ADVERTISED_HOST_NAME: "second", CREATE_TOPICS: "a:1:1" })).toMatchObject({
    KAFKA_NODE_ID: "2",
    KAFKA_PROCESS_ROLES: "broker",
    KAFKA_LISTENERS: "PLAINTEXT://0.0.0.0:9092",
    KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://second:9092",
    KAFKA_CONTROLLER_QUORUM_VOTERS: "1@first:9093",
    KAFKA_CREATE_TOPICS: "a:1:1",
  });
  expect(() => containerEnvironment({ ...given, NODE_ROLE: "both" })).toThrow("NODE_ROLE=both is not a role");
  expect(containerEnvironment({ NODE_ID: "2" })).toEqual({ NODE_ID: "2" });
});

test.each([
  [{ ZOOKEEPER_CLIENT_PORT: "2181" }, "ZOOKEEPER_CLIENT_PORT is a variable of ZooKeeper"],
  [{ CONNECT_GROUP_ID: "workers" }, "no variable names that service's brokers"],
  [{ CONTROL_CENTER_BOOTSTRAP_SERVERS: "a:1" }, "is a variable of Confluent's Control Center"],
])("a container with %o does not become a broker", (environment, message) => {
  expect(() => roleNameIn(environment)).toThrow(message);
  expect(roleNameIn({ ...environment, BLUM_SERVICE: "broker" })).toBe("broker");
});

test("a numbered host shows that a broker of the ZooKeeper era is one of several", () => {
  const warningFor = (host: string, id: string) => () => {
    const settings = { "zookeeper.connect": "z", "broker.id": id, "advertised.listeners": `PLAINTEXT://${host}:9092` };
    return removeZooKeeper(new Map(Object.entries(settings)));
  };
  expect(warningFor("kafka2", "2")).toThrow("one of several brokers");
  expect(warningFor("kafka-2", "1")).toThrow("one of several brokers");
  for (const host of ["kafka1", "kafka", "10.0.0.2", "server17"])
    expect(warningFor(host, "1")()).toContain("a cluster of its own");
});

test("a node with logins refuses a misspelt variable for its authorizer", () => {
  const environment: CliIo["environment"] = {
    KAFKA_LISTENERS: "SASL_PLAINTEXT://127.0.0.1:0",
    KAFKA_SECURITY_INTER_BROKER_PROTOCOL: "SASL_PLAINTEXT",
    KAFKA_SASL_ENABLED_MECHANISMS: "SCRAM-SHA-256",
    KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: "SCRAM-SHA-256",
    KAFKA_AUTHORIZER_CLASS: "kafka.security.authorizer.AclAuthorizer",
  };
  expect(() => withImageVariables({ ...processIo, environment }, { storage: "memory" })).toThrow(
    "authorizer.class are unknown, and without them this node would allow everybody everything",
  );
});

const bitnamiWithLogins = {
  KAFKA_CFG_LISTENERS: "SASL_PLAINTEXT://127.0.0.1:0",
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: "SASL_PLAINTEXT",
};

/** The warnings of a node's start. */
function warningsOf(given: CliIo["environment"]): string {
  const environment = { ...given, KAFKA_LOG_DIRS: newFolder() };
  let text = "";
  withImageVariables({ ...processIo, environment, error: (line) => (text += line) }, { storage: "memory" });
  return text;
}

test.each([
  [{ KAFKA_ADVERTISED_LISTENER: "SSL://localhost:9092" }, "have neither logins nor TLS"],
  [{ ...bitnamiWithLogins, KAFKA_CLIENT_PASSWORD: "secret" }, "accept Bitnami's default password"],
  [{ KAFKA_CFG_NUM_PARTITIONS: "1", KAFKA_CREATE_TOPICS: "a:1:1:compact,delete" }, "has compact,delete"],
])("%o is refused", (environment, message) => {
  expect(() => warningsOf(environment)).toThrow(message);
});

test.each([
  [{ KAFKA_CLIENT_USERS: "a", KAFKA_CLIENT_PASSWORDS: "b" }, "no listener has SASL"],
  [{ KAFKA_CFG_LOG_RETENTION_HOURS: "1", KAFKA_LOG_RETENTION_HOURS: "-1" }, "KAFKA_LOG_RETENTION_HOURS has no effect"],
  [{ KAFKA_SUPER_USERS: "User:a", KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: "true" }, ""],
])("%o starts with the warning %j", (environment, warning) => {
  expect(warningsOf(environment)).toEqual(warning === "" ? "" : expect.stringContaining(warning));
});

test("Bitnami's default password is never stored for SCRAM, where it would outlive the variables", () => {
  const io = { ...processIo, environment: bitnamiWithLogins, error() {} };
  expect(imageNodeIn(io, {})).toMatchObject({ logins: [], hasDefaultPassword: true });
});

test.each([
  ["kafka-ready", ["1", "5"], "needs a broker's address"],
  ["sr-ready", ["registry", "port", "5"], '"port" is not an integer'],
  ["topic-ready", [], "the check topic-ready does not exist"],
])("cub %s %o is refused", async (check, words, message) => {
  await expect(awaitReadiness(processIo, check, words)).rejects.toThrow(message);
});

test.each([
  [{ KAFKA_HOST_NAME: "a" }, "a:9092", "a:9092"],
  [{ KAFKA_CFG_PORT: "1" }, "0.0.0.0:1", "auto:1"],
  [{ KAFKA_ADVERTISED_PORT: "2" }, "0.0.0.0:9092", "auto:2"],
  [{ KAFKA_ADVERTISED_HOST_NAME: "b", KAFKA_LISTENERS: "PLAINTEXT://:3" }, ":3", "b:9092"],
])("%o listens at %s and advertises %s", (given, listening, advertised) => {
  expect(containerEnvironment(given)).toEqual({
    KAFKA_LISTENERS: `PLAINTEXT://${listening}`,
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${advertised}`,
  });
});

test("a host gives way to advertised listeners, to secure ones and to a mounted file", () => {
  const host = { KAFKA_HOST_NAME: "a" };
  const advertised = { KAFKA_ADVERTISED_LISTENERS: "SSL://b:1" };
  expect(containerEnvironment({ ...host, ...advertised })).toEqual(advertised);
  const secure = { ...host, KAFKA_LISTENERS: "SSL://:1" };
  expect(containerEnvironment(secure)).toEqual(secure);
  expect(containerEnvironment(host, [], diskWith({ "/mnt/shared/config/server.properties": {} }))).toEqual(host);
});

test("listeners that the image makes up never replace those of --set or --config", () => {
  const ways = [
    ["--json", "-s", "listeners=SSL://:1"],
    ["--config", fileWith("listeners=SASL_SSL://:1")],
  ];
  for (const args of ways)
    for (const given of [{ KAFKA_PORT: "1" }, { NODE_ROLE: "broker" }])
      expect(Object.keys(containerEnvironment(given, args)).filter((name) => name.endsWith("LISTENERS"))).toEqual([]);
  const withMap = containerEnvironment({ NODE_ROLE: "broker" }, ["--set=listener.security.protocol.map=PLAINTEXT:SSL"]);
  expect(withMap).not.toHaveProperty("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP");
  expect(containerEnvironment({ KAFKA_LISTENERS: "A://:1" }, ways[0])).toEqual({ KAFKA_LISTENERS: "A://:1" });
});

test("a worker of Connect gets Debezium's defaults, and only those", () => {
  const given = { CONFIG_STORAGE_TOPIC: "configs", GROUP_ID: "", ADVERTISED_PORT: "2" };
  expect(containerEnvironment(given)).toStrictEqual({
    ...given,
    CONNECT_CONFIG_STORAGE_TOPIC: "configs",
    CONNECT_STATUS_STORAGE_TOPIC: "connect-status",
    CONNECT_BOOTSTRAP_SERVERS: "kafka:9092",
    CONNECT_GROUP_ID: "1",
    CONNECT_REST_ADVERTISED_PORT: "2",
    CONNECT_KEY_CONVERTER: "org.apache.kafka.connect.json.JsonConverter",
    CONNECT_VALUE_CONVERTER: "org.apache.kafka.connect.json.JsonConverter",
    CONNECT_CONFIG_STORAGE_REPLICATION_FACTOR: "1",
    CONNECT_OFFSET_STORAGE_REPLICATION_FACTOR: "1",
    CONNECT_STATUS_STORAGE_REPLICATION_FACTOR: "1",
  });
});

test("a properties file becomes variables, and a missing one is named with its option", () => {
  const file = fileWith("a.b_c-d=value");
  expect(variablesOfFile(file)).toEqual({ KAFKA_A_B__C___D: "value" });
  expect(() => variablesOfFile(`${file}.missing`)).toThrow(`--settings names ${file}.missing`);
  expect(() => containerEnvironment({}, ["-c", `${file}.missing`])).toThrow(`--config names ${file}.missing`);
});
