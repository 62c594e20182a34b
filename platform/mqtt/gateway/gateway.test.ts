// Tests the gateway in virtual time, with sequences of events that would occur only by chance with sockets and a real Kafka.

import { ack, disconnect, publish, subscribe, unsubscribe } from "@blumfeld/testing/support/mqtt/client-packets.ts";
import { PacketClient } from "@blumfeld/testing/support/mqtt/packet-client.ts";
import { SimulatedCluster } from "@blumfeld/testing/support/mqtt/simulated-cluster.ts";
import { expect, test } from "vitest";
import { limits } from "../base/limits.ts";
import { packetType } from "../packets/packet.ts";
import { reason } from "../packets/reason-codes.ts";
import type { Client } from "./client.ts";
import { Distributor } from "./distributor.ts";
import type { ClientUser, Groups, SharedRecord } from "./ports.ts";

const lasting = { sessionExpirySeconds: 1_000 };

const started = (...parameters: ConstructorParameters<typeof SimulatedCluster>): SimulatedCluster => {
  const cluster = new SimulatedCluster(...parameters);
  for (const name of ["one", "other"]) cluster.start(name);
  cluster.clock.run(2_000);
  return cluster;
};

const user = (name: string, mayRead: boolean): ClientUser => ({
  name,
  allows: (operation, topics) => topics.map(() => operation === "WRITE" || mayRead),
  use: () => 0,
});

const payloads = (packets: readonly { type: number; payload: string }[]): string[] =>
  packets.filter(({ type }) => type === packetType.publish).map(({ payload }) => payload);

test("a session that started over at a gateway comes back to it with its subscriptions", () => {
  const cluster = started(1);
  const fields = { clientId: "traveller", properties: lasting };
  PacketClient.open(cluster, "one", fields);
  const [client] = PacketClient.open(cluster, "one", fields);
  client.exchange(subscribe(5, 1, { "a/#": 1 }));
  const again = { ...fields, isClean: false };
  expect(PacketClient.open(cluster, "other", again)[1]).toMatchObject({ code: 0, isSessionPresent: true });
  const [back, connack] = PacketClient.open(cluster, "one", again);
  expect(connack).toMatchObject({ code: 0, isSessionPresent: true });
  expect(payloads(back.exchange(publish(5, { topic: "a/b", payload: "x", qos: 1, packetId: 1 })))).toEqual(["x"]);
});

test("a client may repeat as many messages of QoS 2 as it may leave unacknowledged", () => {
  const cluster = started(2);
  const fields = { clientId: "writer", isClean: false, properties: lasting };
  const messages = Array.from({ length: limits.receiveMaximum }, (_, index) =>
    publish(5, { topic: `a/${index % 10}`, payload: "x", qos: 2, packetId: index + 1 }),
  );
  const [first] = PacketClient.open(cluster, "one", fields);
  expect(first.exchange(...messages)).toHaveLength(messages.length);
  first.drop();
  const [second] = PacketClient.open(cluster, "one", fields);
  const answers = second.exchange(...messages);
  expect(new Set(answers.map(({ type }) => type))).toEqual(new Set([packetType.pubrec]));
  expect(answers).toHaveLength(messages.length);
  expect(cluster.kafka.records("messages")).toHaveLength(messages.length);
  // The client now has as many unacknowledged messages as it may have. One more ends the connection.
  const more = publish(5, { topic: "a", payload: "x", qos: 2, packetId: messages.length + 1 });
  expect(second.exchange(more)).toMatchObject([{ type: packetType.disconnect, code: reason.receiveMaximumExceeded }]);
});

test("a session of QoS 2 that lost its expiry leaves no packet identifier behind", () => {
  const cluster = started(3);
  const message = publish(5, { topic: "a", payload: "x", qos: 2, packetId: 5 });
  const fields = { clientId: "writer", isClean: false };
  PacketClient.open(cluster, "one", { ...fields, properties: lasting })[0].exchange(message);
  const [short] = PacketClient.open(cluster, "one", fields);
  short.exchange(ack(packetType.pubrel, 5), disconnect(5));
  PacketClient.open(cluster, "one", { ...fields, properties: lasting });
  const [moved] = PacketClient.open(cluster, "other", { ...fields, properties: lasting });
  expect(moved.exchange(message)).toMatchObject([{ type: packetType.pubrec, code: 0 }]);
  expect(cluster.kafka.records("messages")).toHaveLength(2);
});

test("a user who resumes a session gets nothing that it may no longer read", () => {
  let mayRead = true;
  const cluster = started(4, { userOf: (name) => user(name!, mayRead) });
  const fields = { clientId: "shared", isClean: false, properties: lasting, password: "" };
  const [alice] = PacketClient.open(cluster, "one", { ...fields, username: "alice" });
  alice.exchange(subscribe(5, 1, { "a/#": 1 }));
  const [writer] = PacketClient.open(cluster, "one", { username: "alice", password: "" });
  const send = (payload: string) => writer.exchange(publish(5, { topic: "a/b", payload, qos: 1, packetId: 1 }));
  send("not acknowledged");
  alice.drop();
  send("missed");
  mayRead = false;
  const [again, connack] = PacketClient.open(cluster, "one", { ...fields, username: "alice" });
  expect(connack).toMatchObject({ code: 0, isSessionPresent: true });
  send("live");
  expect(payloads(again.exchange())).toEqual([]);
});

test("a client that comes back with a smaller receive maximum gets the messages in flight a few at a time", () => {
  const cluster = started(5);
  const fields = { clientId: "reader", isClean: false };
  const [first] = PacketClient.open(cluster, "one", { ...fields, properties: lasting });
  first.exchange(subscribe(5, 1, { "a/#": 1 }));
  const [writer] = PacketClient.open(cluster, "one", {});
  const sent = ["1", "2", "3", "4", "5"];
  for (const payload of sent) writer.exchange(publish(5, { topic: "a", payload, qos: 1, packetId: 1 }));
  expect(payloads(first.exchange())).toEqual(sent);
  first.drop();
  const [second] = PacketClient.open(cluster, "one", { ...fields, properties: { ...lasting, receiveMaximum: 2 } });
  const got: string[] = [];
  for (let packets = second.exchange(); packets.length > 0;) {
    expect(packets.length).toBeLessThanOrEqual(2);
    got.push(...payloads(packets));
    packets = second.exchange(...packets.map(({ packetId }) => ack(packetType.puback, packetId)));
  }
  expect(got).toEqual(sent);
});

test("retained messages that a client could not take yet come on its next connection", () => {
  const cluster = started(6);
  const [writer] = PacketClient.open(cluster, "one", {});
  for (const topic of ["a/1", "a/2", "a/3"])
    writer.exchange(publish(5, { topic, payload: topic, qos: 1, packetId: 1, retain: true }));
  const fields = { clientId: "reader", isClean: false, properties: { ...lasting, receiveMaximum: 1 } };
  const [first] = PacketClient.open(cluster, "one", fields);
  expect(payloads(first.exchange(subscribe(5, 1, { "a/#": 1 })))).toEqual(["a/1"]);
  first.drop();
  const [second] = PacketClient.open(cluster, "one", { ...fields, properties: lasting });
  expect(payloads(second.exchange())).toEqual(["a/1", "a/2", "a/3"]);
});

test("retained messages that a client could not take yet also come if its session moves to another gateway", () => {
  const cluster = started(12);
  const topics = ["a/1", "a/2", "a/3"];
  for (const { gateway } of cluster.running.values())
    for (const [offset, topic] of topics.entries()) gateway.retained.apply(topic, Buffer.from(topic), [], offset);
  const fields = { clientId: "reader", isClean: false, properties: { ...lasting, receiveMaximum: 1 } };
  const [first] = PacketClient.open(cluster, "one", fields);
  const [, message] = first.exchange(subscribe(5, 1, { "a/#": 1 }));
  expect(message?.payload).toBe("a/1");
  expect(payloads(first.exchange(ack(packetType.puback, message!.packetId)))).toEqual(["a/2"]);
  const [moved] = PacketClient.open(cluster, "other", { ...fields, properties: lasting });
  expect(new Set(payloads(moved.exchange()))).toEqual(new Set(topics));
  // The client acknowledges all retained messages. So they must not come again when it connects to another gateway.
  moved.exchange(...[1, 2, 3, 4, 5].map((packetId) => ack(packetType.puback, packetId)));
  cluster.clock.run(2_000);
  expect(payloads(PacketClient.open(cluster, "one", { ...fields, properties: lasting })[0].exchange())).toEqual([]);
});

test("a client whose permission is withdrawn gets no more messages, until it has the permission again", () => {
  let mayRead = true;
  const reader: ClientUser = { ...user("reader", true), allows: (_, topics) => topics.map(() => mayRead) };
  const cluster = started(13, { userOf: (name) => (name === "reader" ? reader : user("writer", true)) });
  const [client] = PacketClient.open(cluster, "one", { username: "reader", password: "" });
  client.exchange(subscribe(5, 1, { "a/#": 1 }));
  const [writer] = PacketClient.open(cluster, "one", { username: "writer", password: "" });
  const got = [true, false, true].map((isAllowed) => {
    mayRead = isAllowed;
    cluster.clock.run(20_000);
    writer.exchange(publish(5, { topic: "a", payload: String(isAllowed), qos: 1, packetId: 1 }));
    return payloads(client.exchange());
  });
  expect(got).toEqual([["true"], [], ["true"]]);
});

/** User properties of 300 kB, much larger than the payloads in these tests. */
const largeProperties = {
  userProperties: Array.from({ length: 5 }, (): [string, string] => ["a", "x".repeat(60_000)]),
};

test("a client whose state would not fit into a record of Kafka is refused", () => {
  const cluster = started(7);
  const will = { topic: "will", payload: "x", properties: largeProperties };
  expect(PacketClient.open(cluster, "one", { will })[1]).toMatchObject({ code: reason.quotaExceeded });
  const [client] = PacketClient.open(cluster, "one", { clientId: "large", properties: lasting });
  const filter = "x".repeat(60_000);
  const codes = [1, 2, 3, 4, 5].map((id) => client.exchange(subscribe(5, id, { [filter + id]: 1 }))[0]?.code);
  expect(codes).toEqual([1, 1, 1, 1, reason.quotaExceeded]);
  client.exchange(unsubscribe(5, 6, [`${filter}1`]));
  expect(client.exchange(subscribe(5, 7, { [`${filter}5`]: 1 }))).toMatchObject([{ code: 1 }]);
});

test("the properties of retained messages count for their limit", () => {
  const cluster = started(9);
  const [writer] = PacketClient.open(cluster, "one", {});
  const codes = [1, 2, 3, 4].map((packetId) => {
    const properties = largeProperties;
    const message = { topic: `a/${packetId}`, payload: "x", qos: 1, packetId, retain: true, properties };
    return writer.exchange(publish(5, message))[0]?.code;
  });
  expect(codes).toEqual([0, 0, 0, reason.quotaExceeded]);
});

test("a record whose expiry no packet can have is delivered with the longest one", () => {
  const cluster = started(10);
  const [reader] = PacketClient.open(cluster, "one", {});
  reader.exchange(subscribe(5, 1, { "a/#": 1 }));
  const headers = [["mqtt.expires-at", "99999999999999999"]] as const;
  cluster.running.get("one")!.gateway.ports.log.write([{ topic: "messages", key: "a", value: "x", headers }], () => {});
  expect(reader.exchange()).toMatchObject([{ payload: "x", properties: { messageExpirySeconds: 0xffff_ffff } }]);
});

test("a session becomes live although the last offsets of a partition have no records", () => {
  const cluster = started(11);
  const fields = { clientId: "reader", isClean: false, properties: lasting };
  const [first] = PacketClient.open(cluster, "one", fields);
  first.exchange(subscribe(5, 1, { "a/#": 1 }));
  first.drop();
  const { gateway } = cluster.running.get("one")!;
  // Build the situation after a transaction: the gateway begins to read after the transaction marker, and the session's position is still before the marker.
  const { logger, timers } = gateway.ports;
  const { index, places, rules, sending } = gateway;
  let readCount = 0;
  const distributor = new Distributor({
    places,
    rules,
    index,
    sending,
    logger,
    history: {
      read({ done }) {
        readCount++;
        timers.after(1, () => done(null));
      },
    },
    later: (callback) => timers.nextTurn(callback),
    start: Float64Array.of(1, 0, 0),
    onRewound: () => expect.unreachable("no batch is read"),
  });
  const session = gateway.sessions.get("reader")!;
  session.client = { isReady: true } as Client;
  session.positions = Float64Array.of(0, 0, 0);
  distributor.pump(session);
  cluster.clock.run(500);
  expect(session.isLive).toBe(true);
  expect(readCount).toBe(1);
});

test("a shared subscription delivers messages that are older than its member", () => {
  let give: (record: SharedRecord, settle: () => void) => void = () => {};
  const groups: Groups = {
    prepare: (_group, _topics, done) => done(true),
    read(_group, _topics, onRecord) {
      give = onRecord;
      return () => {};
    },
    forget() {},
  };
  const cluster = started(8, { groups });
  const [writer] = PacketClient.open(cluster, "one", {});
  writer.exchange(publish(5, { topic: "jobs", payload: "old", qos: 1, packetId: 1 }));
  const [worker] = PacketClient.open(cluster, "one", { clientId: "worker", properties: lasting });
  // The gateway notes that it has written a message at offset 99. An ordinary subscription that begins now would get only messages after that one. The shared
  // subscription must also get the message "old" at offset 0.
  const { gateway } = cluster.running.get("one")!;
  gateway.progress.noteWritten([{ topic: "messages", partition: 0, offset: 99 } as never]);
  worker.exchange(subscribe(5, 1, { "$share/workers/jobs": 1 }));
  let isSettled = false;
  const record = { topic: "messages", partition: 0, offset: 0, key: "jobs", value: Buffer.from("old"), headers: [] };
  give(record, () => {
    isSettled = true;
  });
  const packets = worker.exchange();
  expect(payloads(packets)).toEqual(["old"]);
  expect(isSettled).toBe(false);
  worker.exchange(ack(packetType.puback, packets[0]!.packetId));
  expect(isSettled).toBe(true);
});

test("after a rewind, records below the former head are delivered, and the head never moves forward", () => {
  const cluster = started(1);
  const [client] = PacketClient.open(cluster, "one", { clientId: "reader" });
  client.exchange(subscribe(5, 1, { "a/#": 1 }));
  const { distributor } = cluster.running.get("one")!.gateway;
  distributor.head.fill(5);
  for (const place of distributor.head.keys()) for (const offset of [0, 9]) distributor.rewind(place, offset);
  expect(Math.max(...distributor.head)).toBe(0);
  expect(payloads(client.exchange(publish(5, { topic: "a/b", payload: "x", qos: 1, packetId: 1 })))).toEqual(["x"]);
});
