import { expect, test } from "vitest";
import { withDebeziumNodeVariables } from "./image-debezium-node.ts";
import { exampleFileDefaults } from "./image-variables.ts";

test.each([
  { NODE_ID: "2" },
  { CLUSTER_ID: "c" },
  { NODE_ROLE: "worker" },
  { CLUSTER_ID: "c", NODE_ID: "2", KAFKA_NODE_ID: "2" },
])("%o is not taken for Debezium's", (given) => {
  expect(withDebeziumNodeVariables(given)).toBe(given);
});

test.each([
  [{ CLUSTER_ID: "c", NODE_ID: "2" }, "2"],
  [{ CLUSTER_ID: "c", BROKER_ID: "3" }, "3"],
  [{ NODE_ROLE: "combined", KAFKA_NODE_ID: "4" }, "4"],
  [{ NODE_ROLE: "combined", KAFKA_BROKER_ID: "5" }, "5"],
  [{ CLUSTER_ID: "c", KAFKA_CONTROLLER_QUORUM_VOTERS: "1@localhost:9093" }, "1"],
])("%o is a broker and controller with the id %s", (given, id) => {
  expect(withDebeziumNodeVariables(given)).toStrictEqual({
    ...given,
    ...exampleFileDefaults,
    KAFKA_NODE_ID: id,
    KAFKA_BROKER_ID: id,
    KAFKA_PROCESS_ROLES: "broker,controller",
    KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: expect.stringMatching(/^CONTROLLER:PLAINTEXT(,(\w+):\2){4}$/),
    KAFKA_LISTENERS: "PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093",
    KAFKA_ADVERTISED_LISTENERS: "PLAINTEXT://:9092",
    KAFKA_CONTROLLER_QUORUM_VOTERS: "1@localhost:9093",
  });
});

test.each([
  [{ HOST_NAME: "a", PORT: "1", CONTROLLER_PORT: "2" }, "PLAINTEXT://a:1,CONTROLLER://a:2", "PLAINTEXT://a:1"],
  [{ NODE_ROLE: "broker", ADVERTISED_PORT: "3" }, "PLAINTEXT://0.0.0.0:9092", "PLAINTEXT://:3"],
  [{ KAFKA_PROCESS_ROLES: "controller" }, "CONTROLLER://0.0.0.0:9093", undefined],
  [{ KAFKA_CFG_LISTENERS: "SSL://:1", KAFKA_CFG_ADVERTISED_LISTENERS: "SSL://a:1" }, undefined, undefined],
])("%o adds the listeners %s, and advertises %s", (given, listeners, advertised) => {
  const variables = withDebeziumNodeVariables({ NODE_ROLE: "combined", ...given });
  expect([variables.KAFKA_LISTENERS, variables.KAFKA_ADVERTISED_LISTENERS]).toEqual([listeners, advertised]);
});

test("a dynamic quorum gets no voters, and a broker with ZooKeeper no roles", () => {
  const dynamic = withDebeziumNodeVariables({ NODE_ROLE: "broker", KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: "a:1" });
  expect(dynamic).not.toHaveProperty("KAFKA_CONTROLLER_QUORUM_VOTERS");
  const former = withDebeziumNodeVariables({ ZOOKEEPER_CONNECT: "z:1" });
  expect([former.KAFKA_ZOOKEEPER_CONNECT, former.KAFKA_PROCESS_ROLES]).toEqual(["z:1", undefined]);
});
