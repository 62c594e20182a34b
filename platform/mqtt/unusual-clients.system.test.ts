// Tests the gateway on a running cluster with clients that do not wait, do not acknowledge or use WebSockets, and with a topic that is created again.
import { once } from "node:events";
import { Admin, Producer } from "@blumfeld/client";
import { silentLogger } from "@blumfeld/host/logging";
import { systemTimers } from "@blumfeld/host/process";
import type { RunningService } from "@blumfeld/service";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { ack, connect, disconnect, publish, subscribe } from "@blumfeld/testing/support/mqtt/client-packets.ts";
import { SocketClient } from "@blumfeld/testing/support/mqtt/socket-client.ts";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { WebSocket } from "ws";
import { startMqtt } from "./index.ts";
import { TransactionWriter } from "./kafka/transaction-writer.ts";
import { packetType } from "./packets/packet.ts";

let broker: Subject;
let gateway: RunningService;
const testMsMax = 90_000;

beforeAll(async () => {
  broker = await startSubject({ "group.initial.rebalance.delay.ms": 0, "auto.create.topics.enable": "false" });
  const properties = {
    "blumfeld.topic.rules": "anew=anew,jobs=jobs,sites/{site}/{device}=sites:{site}-{device}",
    "blumfeld.topic.partitions": "1",
    "access.control.allow.origin": "https://pages.example",
    "metadata.max.age.ms": "200",
    "producer.compression.type": "gzip",
  };
  gateway = await startMqtt({ bootstrapServers: broker.bootstrap, port: 0, properties });
}, 2 * startMsMax);
afterAll(async () => {
  await gateway?.close();
  await broker?.close();
});

async function subscribed(filter: string, qos: number, properties = {}): Promise<SocketClient> {
  const [client] = await SocketClient.connect(gateway.url, 5, { properties });
  client.send(subscribe(5, 1, { [filter]: qos }));
  expect(await client.next()).toMatchObject({ codes: [qos] });
  return client;
}

test("a client may publish and close its connection without waiting for anything", async () => {
  // The gateway has not asked for permissions yet, so the message has to wait until the connection is closed.
  const [client] = await SocketClient.connect(gateway.url, 4, {});
  client.socket.end(Buffer.concat([publish(4, { topic: "hasty/1", payload: "1", retain: true }), disconnect(4)]));
  expect(await client.next()).toBeNull();
  const reader = await subscribed("hasty/#", 0);
  const other = await SocketClient.open(gateway.url, 4);
  const will = { topic: "hasty/will", payload: "lost" };
  other.socket.end(
    Buffer.concat([connect(4, { will }), publish(4, { topic: "hasty/2", payload: "2" }), disconnect(4)]),
  );
  const got = new Set<string>();
  // The gateway may not have read the retained message back from Kafka yet. Each further SUBSCRIBE asks for it again.
  const again = setInterval(() => reader.send(subscribe(5, 2, { "hasty/#": 0 })), 500);
  onTestFinished(() => clearInterval(again));
  while (got.size < 2) {
    const { payload, type } = (await reader.next())!;
    if (type === packetType.publish) got.add(payload);
  }
  expect([...got].sort()).toEqual(["1", "2"]);
});

test("a name that its key does not tell arrives as it was published, also from a new partition", async () => {
  const readers = [await subscribed("sites/north/+", 1), await subscribed("$share/some/sites/north/+", 1)];
  const [writer] = await SocketClient.connect(gateway.url, 4, {});
  writer.send(publish(4, { topic: "sites/north/pump-7", payload: "1", qos: 1, packetId: 1 }));
  for (const reader of readers) expect(await reader.next()).toMatchObject({ topic: "sites/north/pump-7" });
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.createPartitions([{ name: "sites", count: 2 }]);
  await expect.poll(async () => (await admin.describeTopics(["sites"]))[0]!.partitions).toHaveLength(2);
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send({
    topic: "sites",
    partition: 1,
    key: "north-a",
    value: "2",
    headers: { "mqtt.topic": "jobs" },
  });
  expect(await readers[0]!.next()).toMatchObject({ topic: "sites/north/a", payload: "2" });
});

test("a bridge gets the retain flag of others' messages, and not its own messages", async () => {
  const bridge = await SocketClient.open(gateway.url, 4);
  const hello = connect(4, { clientId: "bridge" });
  hello[hello.indexOf("MQTT") + 4] = 0x84;
  bridge.send(Buffer.concat([hello, subscribe(4, 1, { "bridged/a": 0 })]));
  expect(await bridge.next()).toMatchObject({ type: packetType.connack, code: 0 });
  expect(await bridge.next()).toMatchObject({ type: packetType.suback });
  bridge.send(publish(4, { topic: "bridged/a", payload: "own", qos: 1, packetId: 2 }));
  expect(await bridge.next()).toMatchObject({ type: packetType.puback });
  const [other] = await SocketClient.connect(gateway.url, 4, {});
  other.send(publish(4, { topic: "bridged/a", payload: "other", retain: true }));
  expect(await bridge.next()).toMatchObject({ payload: "other", retain: true });
});

test.each([
  [{ "listeners.security.protocol": "SSL" }, "for TLS write listeners=mqtts://"],
  [{ "listeners.security.protocol": "SASL_PLAINTEXT" }, "authentication.method=BASIC"],
  [{ "producer.compression.type": "rar" }, "compression.type"],
])("an option of Confluent's proxy that would not be honored is refused: %o", async (properties, message) => {
  await expect(startMqtt({ bootstrapServers: broker.bootstrap, port: 0, properties })).rejects.toThrow(message);
});

test("over a WebSocket, a packet may be divided among frames, and a text frame ends the connection", async () => {
  const socket = new WebSocket(gateway.url.replace("mqtt:", "ws:"), "mqtt");
  await once(socket, "open");
  expect(socket.protocol).toBe("mqtt");
  const bytes = connect(4, {});
  for (const part of [bytes.subarray(0, 5), bytes.subarray(5)]) socket.send(part);
  expect((await once(socket, "message"))[0]).toEqual(Buffer.of(packetType.connack << 4, 2, 0, 0));
  socket.send("text");
  expect((await once(socket, "close"))[0]).toBe(1003);
});

test("only the gateway's own pages and those of allowed sites may open a WebSocket", async () => {
  const statusOf = (headers: Record<string, string>) =>
    new Promise((done) => {
      const socket = new WebSocket(gateway.url.replace("mqtt:", "ws:"), "mqtt", { headers });
      socket.on("open", () => socket.close()).on("close", () => done(101));
      socket.on("unexpected-response", (_, response) => done(response.resume().statusCode));
    });
  expect(await statusOf({ origin: gateway.url.replace("mqtt:", "https:") })).toBe(101);
  expect(await statusOf({ origin: "https://pages.example" })).toBe(101);
  expect(await statusOf({ origin: "https://other.example" })).toBe(403);
  expect(await statusOf({ origin: "http://other.example", host: "other.example" })).toBe(403);
});

test("a shared subscription reads only so far beyond an unacknowledged message, and then goes on", async () => {
  const stuck = await subscribed("$share/workers/jobs", 1, { receiveMaximum: 1 });
  const worker = await subscribed("$share/workers/jobs", 1);
  // The gateway reads 16 MiB beyond an unacknowledged message: more than 300 of these records, and fewer than 400.
  const count = 400;
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send(Array.from({ length: count }, (_, at) => ({ topic: "jobs", value: `${at}`.padEnd(50_000) })));
  const done = new Set<string>();
  const workUntil = async (doneCount: number): Promise<void> => {
    while (done.size < doneCount) {
      const { packetId, payload } = (await worker.next())!;
      done.add(payload.trim());
      worker.send(ack(packetType.puback, packetId));
    }
  };
  await workUntil(330);
  expect(await stuck.next()).toMatchObject({ type: packetType.publish });
  stuck.drop();
  await workUntil(count);
  expect([...done].map(Number).sort((one, other) => one - other)).toEqual(Array.from({ length: count }, (_, at) => at));
  worker.drop();
});

test("subscribers get the messages of a Kafka topic that was deleted and created again", async () => {
  const reader = await subscribed("anew", 0);
  const produce = async (values: readonly string[]): Promise<void> => {
    await using producer = new Producer({ bootstrapServers: broker.bootstrap });
    await producer.send(values.map((value) => ({ topic: "anew", value })));
  };
  // The new topic never reaches the offsets of the old one in this test.
  const oldCount = 1_000;
  await produce(Array.from({ length: oldCount }, () => "old"));
  await reader.take(oldCount);
  await using admin = new Admin({ bootstrapServers: broker.bootstrap });
  await admin.deleteTopics(["anew"]);
  await admin.createTopic({ name: "anew", partitions: 1 });
  // A consumer continues at the end of a log that has become shorter. So only records that are written after it has noticed that arrive.
  const onData = vi.fn();
  reader.socket.once("data", onData);
  await vi.waitFor(
    async () => {
      await produce(["new"]);
      expect(onData).toHaveBeenCalled();
    },
    { timeout: testMsMax, interval: 200 },
  );
  expect(await reader.next()).toMatchObject({ payload: "new" });
});

test("the properties of messages of QoS 2 count for the memory of waiting transactions", async () => {
  const fail = vi.fn();
  const client = { bootstrapServers: broker.bootstrap };
  const ledger = new TransactionWriter({
    client,
    transactionalId: "test",
    timers: systemTimers,
    logger: silentLogger,
    fail,
  });
  await ledger.open();
  const headers = [["mqtt.correlation-data", Buffer.alloc(900_000)]] as const;
  for (let count = 0; count < 30; count++) ledger.commit([{ topic: "mqtt-messages", value: "", headers }], () => {});
  const onRoom = vi.fn();
  ledger.whenWritable(onRoom);
  expect(onRoom).not.toHaveBeenCalled();
  await ledger.close();
  expect(onRoom).toHaveBeenCalledOnce();
  expect(fail).not.toHaveBeenCalled();
});
