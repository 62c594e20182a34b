// Tests the gateway in virtual time when something is late, gone or refused: no message may get lost or come twice, and no client may wait forever.

import { ack, connect, disconnect, publish, subscribe } from "@blumfeld/testing/support/mqtt/client-packets.ts";
import { PacketClient } from "@blumfeld/testing/support/mqtt/packet-client.ts";
import { SimulatedCluster } from "@blumfeld/testing/support/mqtt/simulated-cluster.ts";
import { expect, test, vi } from "vitest";
import { limits } from "../base/limits.ts";
import { packetType } from "../packets/packet.ts";
import { reason } from "../packets/reason-codes.ts";
import type { Gateway } from "./gateway.ts";
import type { ClientUser } from "./ports.ts";

const lasting = { sessionExpirySeconds: 1_000 };
const reader = { clientId: "reader", isClean: false, properties: lasting };

const started = (...parameters: ConstructorParameters<typeof SimulatedCluster>): SimulatedCluster => {
  const cluster = new SimulatedCluster(...parameters);
  for (const name of ["one", "other"]) cluster.start(name);
  cluster.clock.run(2_000);
  return cluster;
};

const gatewayOf = (cluster: SimulatedCluster, name: string): Gateway => cluster.running.get(name)!.gateway;
const stored = (cluster: SimulatedCluster): string[] =>
  cluster.kafka.records("messages").map(({ value }) => String(value));
const payloads = (packets: readonly { type: number; payload: string }[]): string[] =>
  packets.filter(({ type }) => type === packetType.publish).map(({ payload }) => payload);
const message = (payload: string, qos = 1): Buffer => publish(5, { topic: "a", payload, qos, packetId: 1 });

/** Delays all calls of a method until the returned function is called. */
function delayed<Name extends string>(owner: Record<Name, (...all: never[]) => void>, name: Name): () => void {
  const original = owner[name];
  const calls: never[][] = [];
  owner[name] = (...all) => void calls.push(all);
  return () => {
    owner[name] = original;
    for (const call of calls) original.apply(owner, call);
  };
}

test("what a client has sent before it closed its connection counts, although its permission was not known yet", () => {
  let isKnown = false;
  const user: ClientUser = {
    name: "writer",
    use: () => 0,
    allows(_, topics, done) {
      const allowed = topics.map(() => true);
      if (isKnown) return allowed;
      cluster.clock.at(2_000, { isAlive: true }, () => {
        isKnown = true;
        done(allowed);
      });
      return null;
    },
  };
  const cluster = started(1, { userOf: () => user });
  isKnown = true;
  const [client] = PacketClient.open(cluster, "one", { will: { topic: "a", payload: "will" } });
  isKnown = false;
  client.exchange(message("1", 0), message("2", 0), disconnect(5));
  client.drop();
  cluster.clock.run(5_000);
  expect(stored(cluster)).toEqual(["1", "2"]);
  expect(gatewayOf(cluster, "one").clients.size).toBe(0);
});

test("a CONNECT that comes byte by byte has no more time than any other", () => {
  const cluster = started(2);
  const client = new PacketClient(cluster, "one");
  const bytes = connect(5, { clientId: "x".repeat(100) });
  for (let at = 0; at < (2 * limits.connectMsMax) / 500; at++) client.exchange(bytes.subarray(at, at + 1));
  expect(client.isEnded).toBe(true);
});

test("a client that sends faster than Kafka takes is read no further, and loses nothing", () => {
  const cluster = started(3);
  const gateway = gatewayOf(cluster, "one");
  const client = new PacketClient(cluster, "one", 4);
  client.exchange(connect(4, {}));
  const count = 3 * limits.receiveMaximum;
  const resume = delayed(gateway.ports.log, "write");
  const sent = Array.from({ length: count }, (_, at) =>
    publish(4, { topic: "a", payload: "x", qos: 1, packetId: at + 1 }),
  );
  expect(client.exchange(...sent)).toEqual([]);
  expect(gateway.counts.received[1]).toBe(limits.receiveMaximum + 1);
  resume();
  expect(client.exchange().map(({ packetId }) => packetId)).toEqual(sent.map((_, at) => at + 1));
});

test.each([1, 2])("no message comes twice after %i moves to gateways that have not read it from Kafka yet", (moves) => {
  const cluster = started(4);
  cluster.start("third");
  const late = ["other", "third"].slice(0, moves);
  const resumes = late.map((name) => delayed(gatewayOf(cluster, name).distributor, "onBatch"));
  let [client] = PacketClient.open(cluster, "one", reader);
  client.exchange(subscribe(5, 1, { a: 2 }));
  const [writer] = PacketClient.open(cluster, "one", {});
  writer.exchange(message("first", 2), ack(packetType.pubrel, 1));
  const [first] = client.exchange();
  client.exchange(ack(packetType.pubrec, first!.packetId));
  client.exchange(ack(packetType.pubcomp, first!.packetId));
  for (const name of late) [client] = PacketClient.open(cluster, name, reader);
  writer.exchange(message("second"));
  for (const resume of resumes) resume();
  expect(payloads(client.exchange())).toEqual(["second"]);
});

test.each(["runs", "starts again"])("messages of a topic that was created again arrive, if the gateway %s", (how) => {
  const cluster = new SimulatedCluster(5);
  cluster.start("one");
  let [client] = PacketClient.open(cluster, "one", reader);
  client.exchange(subscribe(5, 1, { a: 0 }));
  const [writer] = PacketClient.open(cluster, "one", {});
  for (const payload of ["1", "2", "3"]) writer.exchange(message(payload));
  cluster.clock.run(2_000);
  expect(payloads(client.exchange())).toEqual(["1", "2", "3"]);
  if (how !== "runs") cluster.kill("one");
  cluster.kafka.createAnew("messages");
  if (how !== "runs") {
    cluster.start("one");
    [client] = PacketClient.open(cluster, "one", reader);
  }
  PacketClient.open(cluster, "one", {})[0].exchange(message("new"));
  expect(payloads(client.exchange())).toEqual(["new"]);
});

test("a session that was handed over to a gateway that is gone is not lost", () => {
  const cluster = started(6);
  cluster.start("third");
  cluster.clock.run(2_000);
  PacketClient.open(cluster, "other", reader)[0].exchange(subscribe(5, 1, { a: 1 }));
  const resume = delayed(gatewayOf(cluster, "other").table, "apply");
  PacketClient.open(cluster, "third", reader);
  cluster.kill("third");
  cluster.clock.run(5_000);
  resume();
  cluster.clock.run(5_000);
  expect(PacketClient.open(cluster, "one", reader)[1]).toMatchObject({ code: 0, isSessionPresent: true });
});

test("the leader does not fence a gateway that has started again and is about to continue its own sessions", () => {
  const cluster = started(7);
  PacketClient.open(cluster, "other", reader);
  const seal = vi.spyOn(gatewayOf(cluster, "one").ports.members, "seal");
  cluster.kill("other");
  cluster.sealMs = 5_000;
  cluster.start("other");
  cluster.clock.run(10_000);
  expect(seal).not.toHaveBeenCalled();
  expect(PacketClient.open(cluster, "other", reader)[1]).toMatchObject({ code: 0, isSessionPresent: true });
});

test("a gateway writes nothing more about a session after the transaction that hands it over", () => {
  const cluster = started(8);
  const fields = { ...reader, will: { topic: "a", payload: "will" } };
  PacketClient.open(cluster, "one", fields);
  const commit = vi.spyOn(gatewayOf(cluster, "one").ports.ledger, "commit");
  PacketClient.open(cluster, "other", fields);
  expect(commit.mock.calls.filter(([records]) => records.some(({ key }) => key === "session:reader"))).toHaveLength(1);
  expect(stored(cluster)).toEqual(["will"]);
});

test("a session that Kafka refuses to store ends its own connection, and no other one", () => {
  const cluster = started(9);
  const { ledger } = gatewayOf(cluster, "one").ports;
  const { commit } = ledger;
  const refusal = { code: reason.quotaExceeded, isFinal: true, message: "too large" };
  ledger.commit = (records, done) =>
    records.some(({ key }) => key === "session:large") ? commit([], () => done(refusal, [])) : commit(records, done);
  const [large, small] = ["large", "small"].map((clientId) => {
    const client = new PacketClient(cluster, "one");
    client.send(connect(5, { clientId, properties: lasting }));
    return client;
  });
  // Both logins end at the same time, while a transaction is in progress. So both sessions are written together.
  gatewayOf(cluster, "one").state.write("before", undefined, () => []);
  expect(small!.exchange()).toMatchObject([{ type: packetType.connack, code: 0 }]);
  expect(large!.exchange()).toMatchObject([{ type: packetType.connack, code: reason.quotaExceeded }]);
  expect(large!.isEnded).toBe(true);
});

test("a message of QoS 2 that is larger than its client takes does not hold up the next one", () => {
  const cluster = started(10);
  const properties = { ...lasting, receiveMaximum: 1, packetBytesMax: 100 };
  const [client] = PacketClient.open(cluster, "one", { ...reader, properties });
  client.exchange(subscribe(5, 1, { a: 2 }));
  const records = ["x".repeat(200), "small"].map((value) => ({ topic: "messages", key: "a", value }));
  gatewayOf(cluster, "one").ports.log.write(records, () => {});
  expect(payloads(client.exchange())).toEqual(["small"]);
});

test("messages in flight that are too large for the client's new connection do not hold up the others", () => {
  const cluster = started(11);
  const [first] = PacketClient.open(cluster, "one", reader);
  first.exchange(subscribe(5, 1, { a: 1 }));
  const [writer] = PacketClient.open(cluster, "one", {});
  for (const payload of ["x".repeat(200), "1", "y".repeat(200), "2"]) writer.exchange(message(payload));
  first.drop();
  const properties = { ...lasting, receiveMaximum: 1, packetBytesMax: 100 };
  const [second] = PacketClient.open(cluster, "one", { ...reader, properties });
  const packets = second.exchange();
  expect(payloads(packets)).toEqual(["1"]);
  expect(payloads(second.exchange(ack(packetType.puback, packets[0]!.packetId)))).toEqual(["2"]);
});

test("a client whose permission was withdrawn while a message was in flight gets messages again afterwards", () => {
  let mayRead = true;
  const user: ClientUser = {
    name: "user",
    use: () => 0,
    allows: (how, all) => all.map(() => how === "WRITE" || mayRead),
  };
  const cluster = started(12, { userOf: () => user });
  const [client] = PacketClient.open(cluster, "one", { properties: { receiveMaximum: 1 } });
  client.exchange(subscribe(5, 1, { a: 1 }));
  const [writer] = PacketClient.open(cluster, "one", {});
  for (const payload of ["1", "2"]) writer.exchange(message(payload));
  const [first] = client.exchange();
  mayRead = false;
  cluster.clock.run(20_000);
  expect(client.exchange(ack(packetType.puback, first!.packetId))).toEqual([]);
  mayRead = true;
  cluster.clock.run(20_000);
  writer.exchange(message("3"));
  expect(payloads(client.exchange())).toEqual(["3"]);
});

test("a will is published but not retained if there is no room for more retained messages", () => {
  const cluster = started(13);
  const { retained } = gatewayOf(cluster, "one");
  for (let at = 0; at < 100; at++) retained.apply(`kept/${at}`, Buffer.from("x"), [], at);
  PacketClient.open(cluster, "one", { will: { topic: "a", payload: "will", retain: true } })[0].drop();
  expect(stored(cluster)).toEqual(["will"]);
  expect(cluster.kafka.records("retained")).toEqual([]);
});

test("the properties of a message count for its user's quota", () => {
  const use = vi.fn<ClientUser["use"]>(() => 0);
  const cluster = started(14, { userOf: () => ({ name: "user", use, allows: (_, all) => all.map(() => true) }) });
  const properties = { contentType: "x".repeat(5_000) };
  PacketClient.open(cluster, "one", {})[0].exchange(publish(5, { topic: "a", payload: "", properties }));
  expect(use.mock.calls[0]![2]).toBeGreaterThan(5_000);
});

test("the log warns of a refused message that a client of MQTT 3.1.1 cannot be told about, once in a while", () => {
  const user: ClientUser = { name: "user", use: () => 0, allows: (_, all) => all.map(() => false) };
  const cluster = started(15, { userOf: () => user });
  const { logger } = gatewayOf(cluster, "one").ports;
  const warn = vi.spyOn(logger, "warn");
  try {
    const client = new PacketClient(cluster, "one", 4);
    const refused = publish(4, { topic: "a", payload: "x", qos: 1, packetId: 1 });
    client.exchange(connect(4, { clientId: "old" }), refused, refused, refused);
    expect(warn.mock.calls).toMatchObject([[{ clientId: "old" }, expect.stringContaining("may not write")]]);
  } finally {
    warn.mockRestore();
  }
});

test("the will of a client's earlier connection is in Kafka before the messages of its new connection", () => {
  const cluster = started(16);
  const fields = { clientId: "device", will: { topic: "a", payload: "offline", retain: true } };
  PacketClient.open(cluster, "one", fields);
  const resume = delayed(gatewayOf(cluster, "one").ports.ledger, "commit");
  const client = new PacketClient(cluster, "one");
  client.exchange(connect(5, fields), publish(5, { topic: "a", payload: "online", retain: true }));
  resume();
  client.exchange();
  expect(cluster.kafka.records("retained").map(({ value }) => String(value))).toEqual(["offline", "online"]);
});

test.each([true, false])("a subscriber is disconnected only if its login is no longer valid: %s", (isLoginRefused) => {
  let isKnown = true;
  const user: ClientUser = {
    name: "reader",
    use: () => 0,
    allows(_, topics, done) {
      if (isKnown) return topics.map(() => true);
      cluster.clock.at(1, { isAlive: true }, () => done(null, isLoginRefused));
      return null;
    },
  };
  const cluster = started(17, { userOf: () => user });
  const [client] = PacketClient.open(cluster, "one", {});
  client.exchange(subscribe(5, 1, { a: 1 }));
  isKnown = false;
  cluster.clock.run(20_000);
  expect(client.exchange().map(({ code }) => code)).toEqual(isLoginRefused ? [reason.notAuthorized] : []);
});

test.each(["is lost", "hands the session over"])(
  "a new subscription gets no older messages, if its gateway %s before the session has read them",
  (how) => {
    const cluster = started(18);
    const [client] = PacketClient.open(cluster, "one", reader);
    const [writer] = PacketClient.open(cluster, "one", {});
    delayed(gatewayOf(cluster, "one").distributor, "onBatch");
    writer.exchange(message("before"));
    client.exchange(subscribe(5, 1, { a: 1 }));
    writer.exchange(message("after"));
    if (how === "is lost") cluster.kill("one");
    cluster.clock.run(5_000);
    expect(payloads(PacketClient.open(cluster, "other", reader)[0].exchange())).toEqual(["after"]);
  },
);

test("a subscription gets the messages of a topic that was created again, although its stored start is later", () => {
  const cluster = new SimulatedCluster(19);
  cluster.start("one");
  const [client] = PacketClient.open(cluster, "one", reader);
  delayed(gatewayOf(cluster, "one").distributor, "onBatch");
  PacketClient.open(cluster, "one", {})[0].exchange(message("before"));
  client.exchange(subscribe(5, 1, { a: 1 }));
  cluster.kill("one");
  cluster.kafka.createAnew("messages");
  cluster.start("one");
  const [again] = PacketClient.open(cluster, "one", reader);
  PacketClient.open(cluster, "one", {})[0].exchange(message("new"));
  expect(payloads(again.exchange())).toEqual(["new"]);
});

test("the starts of many subscriptions do not make a session too large for Kafka", () => {
  const cluster = started(20);
  const gateway = gatewayOf(cluster, "one");
  const [client] = PacketClient.open(cluster, "one", reader);
  for (let partition = 0; partition < 1_000; partition++) gateway.places.numberOf("messages", partition);
  gateway.progress.noteWritten([{ topic: "messages", partition: 0, offset: 5, timestamp: 0 }]);
  client.send(subscribe(5, 1, Object.fromEntries(Array.from({ length: 1_000 }, (_, at) => [`a/${at}`, 1]))));
  const { length } = gateway.rowOf(gateway.sessions.get("reader")!);
  expect(length).toBeGreaterThan(limits.startBytesMax);
  expect(length).toBeLessThan(2 * limits.startBytesMax);
});

/** Shuts a gateway down in an orderly way. */
function stop(cluster: SimulatedCluster, name: string): void {
  let isStopped = false;
  gatewayOf(cluster, name).close(() => {
    isStopped = true;
  });
  cluster.clock.run(1_000, () => isStopped);
  cluster.kill(name);
}

test("the leader continues the sessions of a gateway that has shut down, without fencing its transactional id", () => {
  const cluster = started(21);
  PacketClient.open(cluster, "other", reader);
  const seal = vi.spyOn(gatewayOf(cluster, "one").ports.members, "seal");
  stop(cluster, "other");
  cluster.clock.run(3_000);
  expect(gatewayOf(cluster, "one").sessions.has("reader")).toBe(true);
  expect(seal).not.toHaveBeenCalled();
});

test("the leader leaves the sessions of a gateway that has shut down to its new process, if it learns of that late", () => {
  const cluster = started(22);
  PacketClient.open(cluster, "other", reader);
  const leader = gatewayOf(cluster, "one");
  const resumeLeader = delayed(leader.ports.members, "readToEnd");
  stop(cluster, "other");
  cluster.clock.run(3_000);
  cluster.sealMs = 5_000;
  cluster.start("other");
  cluster.clock.run(500);
  cluster.sealMs = 20;
  resumeLeader();
  cluster.clock.run(500);
  expect(leader.sessions.has("reader")).toBe(false);
  cluster.clock.run(5_000);
  expect(gatewayOf(cluster, "other").sessions.has("reader")).toBe(true);
});

test("a gateway stores no session after the record that says it has shut down", () => {
  const cluster = started(23);
  PacketClient.open(cluster, "other", reader);
  const gateway = gatewayOf(cluster, "other");
  gateway.close(() => {});
  cluster.clock.run(500);
  const commit = vi.spyOn(gateway.ports.ledger, "commit");
  PacketClient.open(cluster, "one", reader);
  expect(commit).not.toHaveBeenCalled();
});

test.each([
  ["copy", true],
  ["original", false],
])("on the %s, a stranger soon continues the sessions of a killed gateway: %s", (clusterId, isContinued) => {
  const cluster = new SimulatedCluster(1);
  cluster.start("old");
  cluster.clock.run(2_000);
  PacketClient.open(cluster, "old", reader);
  cluster.kill("old");
  cluster.clock.run(30_000);
  cluster.id = clusterId;
  cluster.start("new");
  cluster.clock.run(5_000);
  expect(gatewayOf(cluster, "new").sessions.has("reader")).toBe(isContinued);
});
