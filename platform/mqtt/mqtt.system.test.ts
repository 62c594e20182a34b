// Tests the gateway on a running cluster through sockets: what the standards ask of a server, and how messages become records and back.
import { Admin, Consumer, Producer } from "@blumfeld/client";
import type { RunningService } from "@blumfeld/service";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import {
  ack,
  disconnect,
  pingreq,
  publish,
  subscribe,
  unsubscribe,
} from "@blumfeld/testing/support/mqtt/client-packets.ts";
import { SocketClient } from "@blumfeld/testing/support/mqtt/socket-client.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startMqtt } from "./index.ts";
import { packetType, type Version } from "./packets/packet.ts";
import { reason } from "./packets/reason-codes.ts";

let broker: Subject;
let one: RunningService;
let other: RunningService;
const rules = "sensors/{site}/{device}=readings:{site}/{device},shop/orders=orders";

const start = (properties: Record<string, string> = {}): Promise<RunningService> =>
  startMqtt({
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: { "blumfeld.topic.rules": rules, "blumfeld.topic.partitions": "2", ...properties },
  });

beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
  one = await start();
  other = await start();
}, 3 * startMsMax);
afterAll(async () => {
  await Promise.all([one?.close(), other?.close()]);
  await broker?.close();
});

const open = async (version: Version, fields = {}, gateway = one): Promise<SocketClient> => {
  const [client, connack] = await SocketClient.connect(gateway.url, version, fields);
  expect(connack).toMatchObject({ type: packetType.connack, code: 0 });
  return client;
};

const subscribed = async (
  filters: Record<string, number>,
  version: Version = 5,
  gateway = one,
): Promise<SocketClient> => {
  const client = await open(version, {}, gateway);
  client.send(subscribe(version, 1, filters));
  expect(await client.next()).toMatchObject({
    type: packetType.suback,
    packetId: 1,
    codes: Object.values(filters).map((options) => options & 3),
  });
  return client;
};

/** Reads all records of a topic. */
async function records(topic: string) {
  const consumer = new Consumer({ bootstrapServers: broker.bootstrap, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const found: { key: string | null; value: string | null; headers: Record<string, string> }[] = [];
  for await (const message of consumer.messages({ until: "end" })) {
    const headers = Object.fromEntries(message.headers.map(({ key, value }) => [key, String(value)]));
    found.push({ key: message.keyText(), value: message.valueText(), headers });
  }
  await consumer.close();
  return found;
}

test.each([4, 5] as const)(
  "version %i: each QoS, acknowledged and delivered through another gateway",
  async (version) => {
    const reader = await subscribed({ [`each/${version}/#`]: 2 }, version, other);
    const writer = await open(version);
    const topic = `each/${version}/a`;
    writer.send(publish(version, { topic, payload: "0" }));
    writer.send(publish(version, { topic, payload: "1", qos: 1, packetId: 7 }));
    expect(await writer.next()).toMatchObject({ type: packetType.puback, packetId: 7, code: 0 });
    writer.send(publish(version, { topic, payload: "2", qos: 2, packetId: 7 }));
    expect(await writer.next()).toMatchObject({ type: packetType.pubrec, packetId: 7, code: 0 });
    writer.send(ack(packetType.pubrel, 7));
    expect(await writer.next()).toMatchObject({ type: packetType.pubcomp, packetId: 7, code: 0 });
    const got = await reader.take(3);
    expect(got.map(({ payload, qos, topic: name }) => [name, payload, qos])).toEqual([
      [topic, "0", 0],
      [topic, "1", 1],
      [topic, "2", 2],
    ]);
    reader.send(ack(packetType.puback, got[1]!.packetId), ack(packetType.pubrec, got[2]!.packetId));
    expect(await reader.next()).toMatchObject({ type: packetType.pubrel, packetId: got[2]!.packetId });
    reader.send(ack(packetType.pubcomp, got[2]!.packetId), pingreq);
    expect(await reader.next()).toMatchObject({ type: packetType.pingresp });
  },
);

test("properties become headers and come back; no local, retain as published and subscription identifiers hold", async () => {
  const reader = await open(5, { clientId: "itself" });
  reader.send(
    subscribe(5, 1, { "props/#": 2 | 4 | 8 }, { subscriptionIds: [9] }),
    subscribe(5, 2, { "props/+": 1 }, { subscriptionIds: [10] }),
  );
  await reader.take(2);
  const properties = {
    payloadFormat: 1,
    messageExpirySeconds: 100,
    contentType: "text/plain",
    responseTopic: "answers",
    correlationData: Buffer.from([0, 255]),
    userProperties: [
      ["b", "1"],
      ["a", "ü"],
      ["b", "2"],
    ] as [string, string][],
  };
  const writer = await open(5);
  writer.send(publish(5, { topic: "props/x", payload: "yes", retain: true, properties }));
  const got = (await reader.next())!;
  expect(got).toMatchObject({ payload: "yes", retain: true, qos: 0 });
  const { messageExpirySeconds, subscriptionIds, ...rest } = got.properties;
  const { messageExpirySeconds: _given, ...given } = properties;
  expect(rest).toEqual(given);
  expect(messageExpirySeconds).toBeLessThanOrEqual(100);
  expect(subscriptionIds?.sort()).toEqual([10, 9]);
  // Only the subscription without the option "no local" gets what the client has published itself.
  reader.send(publish(5, { topic: "props/y", payload: "own" }));
  expect((await reader.next())?.properties).toEqual({ subscriptionIds: [10] });
  const [record] = (await records("mqtt-messages")).filter(({ key }) => key === "props/x");
  expect(record?.headers).toMatchObject({
    "mqtt.qos": "0",
    "mqtt.retain": "1",
    "mqtt.content-type": "text/plain",
    "mqtt.user.a": "ü",
  });
});

test("rules lead to other topics and keys, and what a Kafka producer writes reaches subscribers", async () => {
  const reader = await subscribed({ "sensors/+/7": 1, "shop/#": 0, "plain/topic": 1 });
  const writer = await open(4);
  writer.send(publish(4, { topic: "sensors/berlin/7", payload: "21", qos: 1, packetId: 1 }));
  await writer.next();
  expect(await reader.next()).toMatchObject({ topic: "sensors/berlin/7", payload: "21" });
  expect(await records("readings")).toMatchObject([{ key: "berlin/7", value: "21" }]);
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send({ topic: "readings", key: "paris/7", value: "22" });
  expect(await reader.next()).toMatchObject({ topic: "sensors/paris/7", payload: "22", qos: 1 });
  await producer.send({ topic: "orders", key: "any key", value: "o1" });
  expect(await reader.next()).toMatchObject({ topic: "shop/orders", payload: "o1", qos: 0 });
  await producer.send({ topic: "mqtt-messages", key: "plain/topic", value: "p" });
  expect(await reader.next()).toMatchObject({ topic: "plain/topic", payload: "p" });
});

test("a retained message comes on every new subscription, at each gateway, until an empty one deletes it", async () => {
  const writer = await open(5);
  for (const [index, payload] of ["old", "new"].entries()) {
    writer.send(publish(5, { topic: "kept/a", payload, qos: 1, packetId: index + 1, retain: true }));
    expect(await writer.next()).toMatchObject({ code: 0 });
  }
  const here = await subscribed({ "kept/#": 1 });
  expect(await here.next()).toMatchObject({ payload: "new", retain: true, qos: 1 });
  await expect
    .poll(async () => {
      const client = await subscribed({ "kept/+": 0 }, 4, other);
      client.send(pingreq);
      const packet = await client.next();
      client.drop();
      return packet?.payload;
    })
    .toBe("new");
  here.send(subscribe(5, 2, { "kept/#": 0 | 16 }), pingreq);
  expect((await here.take(2)).map(({ type }) => type)).toEqual([packetType.suback, packetType.pingresp]);
  writer.send(publish(5, { topic: "kept/a", payload: "", qos: 1, packetId: 9, retain: true }));
  await writer.next();
  expect(await here.next()).toMatchObject({ payload: "", retain: false });
  const late = await subscribed({ "kept/#": 1 });
  late.send(pingreq);
  expect(await late.next()).toMatchObject({ type: packetType.pingresp });
});

test("a session gets what came while its client was away, also at another gateway", async () => {
  const fields = { clientId: "traveller", isClean: false };
  const away = await open(4, fields);
  away.send(subscribe(4, 1, { "mail/#": 2 }));
  await away.next();
  away.send(disconnect(4));
  const writer = await open(4);
  for (const packetId of [1, 2, 3])
    writer.send(publish(4, { topic: "mail/x", payload: `letter ${packetId}`, qos: 1, packetId }));
  await writer.take(3);
  const [back, connack] = await SocketClient.connect(other.url, 4, fields);
  expect(connack).toMatchObject({ code: 0, isSessionPresent: true });
  const got = await back.take(3);
  expect(got.map(({ payload }) => payload)).toEqual(["letter 1", "letter 2", "letter 3"]);
  back.send(ack(packetType.puback, got[0]!.packetId));
  back.send(pingreq);
  await back.next();
  back.drop();
  // The gateway sends the unacknowledged messages again, with the same packet identifiers and marked as duplicates.
  const [again] = await SocketClient.connect(other.url, 4, fields);
  expect((await again.take(2)).map(({ isDuplicate, packetId, payload }) => [payload, packetId, isDuplicate])).toEqual(
    got.slice(1).map(({ packetId, payload }) => [payload, packetId, true]),
  );
  const [, clean] = await SocketClient.connect(one.url, 4, { ...fields, isClean: true });
  expect(clean).toMatchObject({ code: 0, isSessionPresent: false });
  expect(await again.next()).toBeNull();
});

test("a second connection takes the session over, and the first one is told", async () => {
  const first = await open(5, { clientId: "twice" });
  const [second, connack] = await SocketClient.connect(one.url, 5, { clientId: "twice" });
  expect(connack.code).toBe(0);
  expect(await first.next()).toMatchObject({ type: packetType.disconnect, code: reason.sessionTakenOver });
  expect(await first.next()).toBeNull();
  await expect.poll(async () => (await SocketClient.connect(other.url, 5, { clientId: "twice" }))[1].code).toBe(0);
  expect(await second.next()).toMatchObject({ type: packetType.disconnect, code: reason.sessionTakenOver });
});

test("a will is published when the connection is lost, after its delay, and not after a goodbye", async () => {
  const reader = await subscribed({ "will/#": 1 });
  const will = (topic: string, delay?: number) => ({
    properties: { sessionExpirySeconds: 60 },
    will: {
      topic,
      payload: "gone",
      qos: 1,
      ...(delay === undefined ? {} : { properties: { willDelaySeconds: delay } }),
    },
  });
  const polite = await open(5, will("will/polite"));
  polite.send(disconnect(5));
  const withReason = await open(5, will("will/reason"));
  withReason.send(disconnect(5, reason.disconnectWithWill));
  expect(await reader.next()).toMatchObject({ topic: "will/reason", payload: "gone", retain: false });
  const late = await open(5, will("will/late", 2));
  late.drop();
  const back = await open(5, { ...will("will/back", 1), clientId: "back" });
  back.drop();
  await open(5, { ...will("will/none"), clientId: "back", isClean: false });
  expect(await reader.next()).toMatchObject({ topic: "will/late" });
});

test("members of a shared subscription share the messages, over both gateways", async () => {
  const filter = "$share/workers/jobs/#";
  const members = [
    await subscribed({ [filter]: 1 }),
    await subscribed({ [filter]: 1 }),
    await subscribed({ [filter]: 1 }, 5, other),
  ];
  const writer = await open(4);
  const sent = Array.from({ length: 30 }, (_, index) => `job ${index}`);
  for (const [index, payload] of sent.entries())
    writer.send(publish(4, { topic: `jobs/${index % 7}`, payload, qos: 1, packetId: index + 1 }));
  const got: string[] = [];
  for (const member of members)
    void (async () => {
      for (let packet = await member.next(); packet !== null; packet = await member.next()) {
        got.push(packet.payload);
        member.send(ack(packetType.puback, packet.packetId));
      }
    })().catch(() => {});
  await expect.poll(() => [...got].sort()).toEqual([...sent].sort());
  for (const member of members) member.drop();
});

test("a shared subscription that ended starts over, without the messages in between", async () => {
  const filter = "$share/anew/later/#";
  const member = await subscribed({ [filter]: 1 });
  const writer = await open(5);
  const send = async (payload: string): Promise<void> => {
    writer.send(publish(5, { topic: "later/a", payload, qos: 1, packetId: 1 }));
    expect(await writer.next()).toMatchObject({ type: packetType.puback, code: 0 });
  };
  await send("old");
  const old = await member.next();
  expect(old).toMatchObject({ payload: "old" });
  member.send(ack(packetType.puback, old!.packetId), unsubscribe(5, 2, [filter]));
  expect(await member.next()).toMatchObject({ type: packetType.unsuback, codes: [0] });
  await send("in between");
  member.send(subscribe(5, 3, { [filter]: 1 }));
  expect(await member.next()).toMatchObject({ type: packetType.suback, codes: [1] });
  await send("new");
  expect(await member.next()).toMatchObject({ payload: "new" });
});

test("topic aliases, assigned identifiers, and a receive maximum of the client", async () => {
  const [reader, connack] = await SocketClient.connect(one.url, 5, { properties: { receiveMaximum: 2 } });
  expect(connack.properties.assignedClientId).toMatch(/^auto-/);
  reader.send(subscribe(5, 1, { "flow/#": 1 }));
  await reader.next();
  const writer = await open(5);
  writer.send(publish(5, { topic: "flow/a", payload: "1", qos: 1, packetId: 1, properties: { topicAlias: 3 } }));
  for (const packetId of [2, 3, 4])
    writer.send(publish(5, { topic: "", payload: String(packetId), qos: 1, packetId, properties: { topicAlias: 3 } }));
  await writer.take(4);
  const first = await reader.take(2);
  reader.send(pingreq);
  expect(await reader.next()).toMatchObject({ type: packetType.pingresp });
  reader.send(ack(packetType.puback, first[0]!.packetId), ack(packetType.puback, first[1]!.packetId));
  expect([...first, ...(await reader.take(2))].map(({ payload, topic }) => topic + payload)).toEqual([
    "flow/a1",
    "flow/a2",
    "flow/a3",
    "flow/a4",
  ]);
});

test("unsubscribing ends a subscription; filters that are not valid are refused one by one", async () => {
  const client = await open(5);
  client.send(subscribe(5, 1, { "bye/a": 1, "bye/#/x": 1, "b+": 0, "$share//x": 0 }));
  expect(await client.next()).toMatchObject({
    codes: [1, reason.filterInvalid, reason.filterInvalid, reason.filterInvalid],
  });
  client.send(unsubscribe(5, 2, ["bye/a", "bye/a"]));
  expect(await client.next()).toMatchObject({ type: packetType.unsuback, codes: [0, reason.noSubscriptionExisted] });
  client.send(publish(5, { topic: "bye/a", payload: "x", qos: 1, packetId: 1 }), pingreq);
  expect(new Set((await client.take(2)).map(({ type }) => type))).toEqual(
    new Set([packetType.puback, packetType.pingresp]),
  );
});

test("health and metrics are on the same port", async () => {
  const url = one.url.replace("mqtt:", "http:");
  expect(await (await fetch(`${url}/health`)).text()).toBe("ok\n");
  expect(await (await fetch(`${url}/metrics`)).text()).toMatch(
    /^blumfeld_mqtt_received_messages_total\{qos="1"\} \d+$/m,
  );
});

test("a metric says up to when the gateway has read its topics", async () => {
  const nowMs = Date.now();
  const completeUpToMs = async (): Promise<number> => {
    const page = await (await fetch(`${one.url.replace("mqtt:", "http:")}/metrics`)).text();
    return Number(/^blumfeld_mqtt_complete_up_to_seconds (.+)$/m.exec(page)?.[1]) * 1000;
  };
  await expect.poll(completeUpToMs, { timeout: 20_000, interval: 250 }).toBeGreaterThan(nowMs);
});

test("another gateway continues the sessions of one that is gone, and publishes its wills", async () => {
  const third = await start();
  const reader = await subscribed({ "orphans/#": 1 });
  const orphan = await open(
    4,
    { clientId: "orphan", isClean: false, will: { topic: "orphans/will", payload: "lost" } },
    third,
  );
  orphan.send(subscribe(4, 1, { "orphans/mail": 1 }));
  await orphan.next();
  await third.close();
  expect(await reader.next()).toMatchObject({ topic: "orphans/will", payload: "lost" });
  const writer = await open(4);
  writer.send(publish(4, { topic: "orphans/mail", payload: "still there", qos: 1, packetId: 1 }));
  const [back, connack] = await SocketClient.connect(one.url, 4, { clientId: "orphan", isClean: false });
  expect(connack).toMatchObject({ code: 0, isSessionPresent: true });
  expect(await back.next()).toMatchObject({ payload: "still there" });
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  expect((await admin.listTopics()).map(({ name }) => name)).toContain("_mqtt_sessions");
});

test("a client that never reads holds up nobody, and gets everything when it reads again", async () => {
  const stuck = await subscribed({ "flood/#": 1 }, 4);
  stuck.socket.pause();
  const reader = await subscribed({ "flood/last": 1 });
  const writer = await open(4);
  const payload = "x".repeat(10_000);
  const sent = 300;
  for (let packetId = 1; packetId <= sent; packetId++)
    writer.send(publish(4, { topic: "flood/a", payload, qos: 1, packetId }));
  await writer.take(sent);
  writer.send(publish(4, { topic: "flood/last", payload: "end", qos: 1, packetId: 1 }));
  expect(await reader.next()).toMatchObject({ payload: "end" });
  stuck.socket.resume();
  let count = 0;
  for (let packet = await stuck.next(); packet?.payload !== "end"; packet = await stuck.next()) {
    count++;
    stuck.send(ack(packetType.puback, packet!.packetId));
  }
  expect(count).toBe(sent);
});

test("malformed packets end their connection with the reason, and no other one", async () => {
  const bystander = await open(5);
  const wrong = [
    [Buffer.from("30ffffffff", "hex"), reason.malformedPacket],
    [Buffer.from("30ffffff7f", "hex"), reason.packetTooLarge],
    [Buffer.from("300500032f23ff", "hex"), reason.malformedPacket],
    [publish(5, { topic: "a", payload: "", properties: { topicAlias: 17 } }), reason.topicAliasInvalid],
    [publish(5, { topic: "", payload: "", properties: { topicAlias: 1 } }), reason.protocolError],
    [subscribe(5, 1, { "$share/a/b": 4 }), reason.protocolError],
  ] as const;
  for (const [bytes, code] of wrong) {
    const client = await open(5);
    client.send(bytes);
    expect(await client.next()).toMatchObject({ type: packetType.disconnect, code });
    expect(await client.next()).toBeNull();
  }
  bystander.send(pingreq);
  expect(await bystander.next()).toMatchObject({ type: packetType.pingresp });
});
