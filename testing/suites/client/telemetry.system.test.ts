// Tests client telemetry (KIP-714) in virtual time: a broker's code, which throttles, refuses and decompresses as Kafka's does, checks what a client pushes.
// The metrics are decoded with the field numbers of OpenTelemetry's .proto files.

import { ClientTelemetry } from "@blumfeld/broker/telemetry";
import { Consumer, Producer } from "@blumfeld/client";
import { ModelCluster } from "@blumfeld/client/test-support/model-cluster.ts";
import { seededRandom } from "@blumfeld/core/base";
import { MetadataDelta, MetadataImage } from "@blumfeld/core/controller";
import {
  ApiKey,
  ErrorCode,
  type GetTelemetrySubscriptionsRequest,
  type PushTelemetryRequest,
} from "@blumfeld/core/protocol";
import { beforeEach, expect, test } from "vitest";

type Field = { readonly number: number; readonly value: Buffer | number };

/** Decodes the wire format of Protocol Buffers: varints, eight-byte values, and bytes with their length. */
function fieldsOf(message: Buffer): Field[] {
  const fields: Field[] = [];
  let at = 0;
  const varint = (): number => {
    for (let value = 0, scale = 1; ; scale *= 128) {
      const byte = message[at++]!;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  };
  while (at < message.length) {
    const tag = varint();
    const type = tag & 7;
    // In Protocol Buffers, a value of wire type 0 is a varint, one of type 1 has eight bytes, and one of type 2 is bytes after their length.
    const size = type === 1 ? 8 : varint();
    fields.push({ number: tag >> 3, value: type === 0 ? size : message.subarray(at, at + size) });
    if (type !== 0) at += size;
  }
  return fields;
}

const all = (message: Buffer, number: number): Buffer[] =>
  fieldsOf(message).flatMap((field) => (field.number === number ? [field.value as Buffer] : []));

function attributesOf(holder: Buffer, number: number): Record<string, string> {
  const pairs = all(holder, number).map((pair) => [String(all(pair, 1)[0]), String(all(all(pair, 2)[0]!, 1)[0])]);
  return Object.fromEntries(pairs);
}

/** The data points of each metric by name, with their attributes. */
function metricsOf(data: Buffer) {
  const [ofResource] = all(data, 1);
  const metrics = all(all(ofResource!, 2)[0]!, 2).map((metric) => {
    const [sum] = all(metric, 7);
    const points = all(sum ?? all(metric, 5)[0]!, 1).map((point) => ({
      value: all(point, 4)[0]!.readDoubleLE(),
      attributes: attributesOf(point, 7),
    }));
    return [String(all(metric, 1)[0]), points] as const;
  });
  return { resource: attributesOf(all(ofResource!, 1)[0]!, 1), metrics: new Map(metrics) };
}

let cluster: ModelCluster;
let judge: ClientTelemetry;
let pushed: { metrics: Buffer; isTerminating: boolean }[];
let codes: number[];
/** The ids of the client instances that have pushed metrics. */
let ids: Set<string>;

function subscribe(settings: Readonly<Record<string, string>>): void {
  const image = new MetadataImage();
  for (const [name, value] of Object.entries(settings)) {
    const record = { resourceType: 16, resourceName: "all", name, value };
    image.replay({ type: "ConfigRecord", version: 0, value: record }, new MetadataDelta());
  }
  judge.onSubscriptions(image);
}

beforeEach(() => {
  cluster = new ModelCluster(2);
  cluster.createTopic("orders", 2);
  pushed = [];
  codes = [];
  ids = new Set();
  const receiver = { receive: (push: { metrics: Buffer; isTerminating: boolean }) => pushed.push(push) };
  judge = new ClientTelemetry({ clock: cluster.time, random: seededRandom(1), receiver });
  cluster.telemetry = ({ body, clientId, key }) => {
    const client = {
      clientId,
      clientSoftwareName: "blumfeld",
      clientSoftwareVersion: "1",
      clientSourceAddress: "127.0.0.1",
      clientSourcePort: 1,
    };
    if (key === ApiKey.GetTelemetrySubscriptions)
      return judge.subscribe((body as GetTelemetrySubscriptionsRequest).clientInstanceId, client);
    ids.add((body as PushTelemetryRequest).clientInstanceId);
    const errorCode = judge.push(body as PushTelemetryRequest, client);
    codes.push(errorCode);
    return { errorCode };
  };
});

const options = () => ({ bootstrapServers: cluster.bootstrapServers, ports: cluster.ports });

test("a producer pushes what is subscribed to, at its interval, and once more at its end", async () => {
  subscribe({ metrics: "org.apache.kafka.producer.", "interval.ms": "10000" });
  const producer = new Producer({ ...options(), clientId: "billing" });
  for (let second = 0; second < 45; second++) {
    await cluster.time.until(producer.send({ topic: "orders", partition: second % 2, value: "v" }));
    await cluster.time.advance(1000);
  }
  expect(ids).toEqual(new Set([producer.clientInstanceId]));
  await cluster.time.until(producer.close());
  expect(codes.every((code) => code === ErrorCode.NONE)).toBe(true);
  expect(pushed.length).toBeGreaterThanOrEqual(4);
  expect(pushed.map(({ isTerminating }) => isTerminating)).toEqual(pushed.map((_, at) => at === pushed.length - 1));
  const { metrics, resource } = metricsOf(pushed[1]!.metrics);
  expect(resource).toEqual({ client_id: "billing" });
  expect([...metrics.keys()].every((name) => name.startsWith("org.apache.kafka.producer."))).toBe(true);
  const latency = metrics.get("org.apache.kafka.producer.node.request.latency.max")!;
  expect(latency.map(({ attributes }) => attributes.node_id).sort()).toEqual(["1", "2"]);
  // In the simulated network, a request and a response take a millisecond each.
  expect(latency.every(({ value }) => value >= 1 && value < 20)).toBe(true);
  const created = pushed.map(({ metrics: data }) =>
    metricsOf(data).metrics.get("org.apache.kafka.producer.connection.creation.total"),
  );
  expect(created.reduce((sum, points) => sum + points![0]!.value, 0)).toBe(cluster.network.connectCount);
  expect(cluster.time.pendingCount).toBe(0);
});

test("a consumer pushes only the metrics that were asked for; another subscription is asked for at once", async () => {
  subscribe({ metrics: "org.apache.kafka.consumer.coordinator.assigned", "interval.ms": "1000" });
  const consumer = new Consumer(options());
  await cluster.time.until(consumer.assignTopics(["orders"], "beginning"));
  await cluster.time.advance(5000);
  const names = () => [...metricsOf(pushed.at(-1)!.metrics).metrics];
  expect(names()).toEqual([
    ["org.apache.kafka.consumer.coordinator.assigned.partitions", [{ value: 2, attributes: {} }]],
  ]);
  subscribe({ metrics: "org.apache.kafka.consumer.fetch", "interval.ms": "1000" });
  await cluster.time.advance(5000);
  expect(codes.filter((code) => code !== ErrorCode.NONE)).toEqual([ErrorCode.UNKNOWN_SUBSCRIPTION_ID]);
  expect(names().map(([name]) => name)).toEqual([
    "org.apache.kafka.consumer.fetch.manager.fetch.latency.avg",
    "org.apache.kafka.consumer.fetch.manager.fetch.latency.max",
  ]);
  await cluster.time.until(consumer.close());
});

test("nothing is pushed where nobody asks for it, and nobody is asked where the program does not want it", async () => {
  const asks = () => cluster.requestsOf(ApiKey.GetTelemetrySubscriptions).length;
  const quiet = new Producer({ ...options(), metricsPush: false });
  await cluster.time.until(quiet.send({ topic: "orders", value: "v" }));
  await cluster.time.advance(1_000_000);
  await cluster.time.until(quiet.close());
  expect(asks()).toBe(0);
  const producer = new Producer(options());
  await cluster.time.until(producer.send({ topic: "orders", value: "v" }));
  await cluster.time.advance(1_000_000);
  await cluster.time.until(producer.close());
  expect([asks() > 0, pushed.length, codes.length]).toEqual([true, 0, 0]);
});
