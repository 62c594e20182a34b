import { expect, test } from "vitest";
import { addOwnController, deriveListeners, listenersWith, removeZooKeeper } from "./image-listeners.ts";

const pairsOf = (settings: object) => new Map<string, string>(Object.entries(settings));
const map = "listener.security.protocol.map";

function after(change: (pairs: Map<string, string>) => unknown, settings: object) {
  const pairs = pairsOf(settings);
  change(pairs);
  return Object.fromEntries(pairs);
}

test("without listeners, a node listens on every address at the advertised ports", () => {
  const advertised = { "advertised.listeners": "A://a:1, B://b:2,invalid," };
  expect(after(deriveListeners, advertised).listeners).toBe("A://0.0.0.0:1,B://0.0.0.0:2,invalid");
  expect(after(deriveListeners, { ...advertised, listeners: "A://:3" }).listeners).toBe("A://:3");
  expect(after(deriveListeners, {})).toEqual({});
});

test.each([
  [{ "broker.id": "4" }, { "node.id": "4" }],
  [{ "broker.id": "4", "node.id": "5" }, {}],
  [{ "broker.id": "-1" }, {}],
  [{ listeners: "A://:1,CONTROLLER://:2" }, {}],
  [
    { listeners: "SSL://0.0.0.0:1" },
    {
      listeners: "SSL://0.0.0.0:1,CONTROLLER://127.0.0.1:0",
      "advertised.listeners": "SSL://auto:1",
      [map]: "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT",
    },
  ],
  [
    { listeners: "A://a:1", "controller.listener.names": "Q", [map]: "A:SSL,Q:SSL" },
    { listeners: "A://a:1,Q://127.0.0.1:0" },
  ],
  [
    { listeners: "A://0.0.0.0:1", "advertised.listeners": "A://a:1", [map]: "A:SSL" },
    { listeners: "A://0.0.0.0:1,CONTROLLER://127.0.0.1:0", [map]: "A:SSL,CONTROLLER:PLAINTEXT" },
  ],
])("the broker %o becomes its own controller", (given, changes) => {
  expect(after(addOwnController, given)).toStrictEqual({ ...given, ...changes });
});

const zooKeeper = { "zookeeper.connect": "z", "zookeeper.timeout": "1" };
const warningFor = (settings: object) => removeZooKeeper(pairsOf({ ...zooKeeper, ...settings }));

test("ZooKeeper's settings are removed with a warning", () => {
  const others = { "num.partitions": "3", "default.replication.factor": "1" };
  expect(after(removeZooKeeper, { ...zooKeeper, ...others })).toEqual(others);
  expect(removeZooKeeper(pairsOf(others))).toBeNull();
  expect(warningFor({ "process.roles": "broker" })).toMatch(/zookeeper.connect, zookeeper.timeout have no effect$/);
  expect(warningFor({ "node.id": "7", "advertised.listeners": "A://kafka2:1" })).toContain("a cluster of its own");
  expect(() => warningFor({ "advertised.listeners": "A://kafka2:1" })).toThrow("on the host kafka2");
});

test.each([
  [{}, "ITS_OWN_ID", "PLAINTEXT://:9092", "PLAINTEXT:PLAINTEXT"],
  [{ "broker.id": "3", "advertised.listeners": "A://a:1", [map]: "A:SSL" }, "3", "A://0.0.0.0:1", "A:SSL"],
])("one of several brokers with %o is told which variables join them", (given, id, listeners, protocols) => {
  const lines = `
    KAFKA_NODE_ID: ${id}
    KAFKA_PROCESS_ROLES: broker    # the first broker: broker,controller
    KAFKA_LISTENERS: ${listeners}    # the first broker: add ,CONTROLLER://:29099
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: ${protocols},CONTROLLER:PLAINTEXT
    KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
    KAFKA_CONTROLLER_QUORUM_VOTERS: FIRST_ID@FIRST_HOST:29099`;
  expect(() => warningFor({ ...given, "default.replication.factor": "2" })).toThrow(
    expect.objectContaining({
      message: expect.stringContaining("default.replication.factor=2 needs several brokers"),
      nextStep: expect.stringMatching(`${lines}$`),
    }),
  );
});

test("a listener's protocol is that of the map, or else its name", () => {
  const pairs = pairsOf({
    listeners: "a://:1,SSL://:2,B://:3",
    "controller.listener.names": "Q",
    [map]: "a:ssl, Q : SSL",
  });
  expect(listenersWith(pairs, /^SSL$/)).toEqual(["a", "ssl", "q"]);
});
