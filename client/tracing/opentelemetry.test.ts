// Tests tracing: the producer sends its trace context in the record's headers, and the span of the consumer's handler links to the producer's span. The package
// @opentelemetry/api is not a dependency of this project, so these tests use a small replacement, which writes the W3C header `traceparent`.
import { describe, expect, test } from "vitest";
import { Consumer } from "../consumer/consumer.ts";
import type { Message } from "../consumer/message.ts";
import { Producer } from "../producer/producer.ts";
import { ModelCluster } from "../test-support/model-cluster.ts";
import { ModelGroup } from "../test-support/model-group.ts";
import { type OpenTelemetryApi, openTelemetry } from "./opentelemetry.ts";

interface Recorded {
  readonly name: string;
  /** The span's kind as OpenTelemetry's number: 3 for a producer, 4 for a consumer. */
  readonly kind: number;
  readonly attributes: Record<string, unknown>;
  readonly id: string;
  readonly linksTo: readonly string[];
  status: string;
}

function recordingApi(): { readonly api: OpenTelemetryApi<string, string>; readonly spans: Recorded[] } {
  const spans: Recorded[] = [];
  let active = "";
  const api: OpenTelemetryApi<string, string> = {
    trace: {
      getTracer: () => ({
        startSpan: (name, { attributes: given, kind, links = [] }) => {
          const id = String(spans.length + 1).padStart(16, "0");
          const attributes: Record<string, unknown> = { ...given };
          const linksTo = links.map(({ context }) => context);
          const span: Recorded = { name, kind, attributes, id, linksTo, status: "open" };
          spans.push(span);
          return {
            id,
            recordException: () => {},
            setAttribute: (attribute, value) => {
              attributes[attribute] = value;
            },
            setStatus: ({ message }) => {
              span.status = `failed: ${message}`;
            },
            end: () => {
              if (span.status === "open") span.status = "ended";
            },
          };
        },
      }),
      setSpan: (_, span: { id: string }) => span.id,
      getSpanContext: (context) => (context === "" ? undefined : context),
    },
    context: {
      active: () => active,
      with: (context, run) => {
        active = context;
        return run();
      },
    },
    propagation: {
      inject: (context, carrier, setter) => setter.set(carrier, "traceparent", `00-${"a".repeat(32)}-${context}-01`),
      extract: (_, carrier, getter) => getter.get(carrier, "traceparent")?.split("-")[2] ?? "",
    },
  };
  return { api, spans };
}

test("a handler's span links to the span that sent the message, and tells how it failed", async () => {
  const cluster = new ModelCluster(1);
  cluster.createTopic("orders", 1);
  const { api, spans } = recordingApi();
  const tracing = openTelemetry(api);
  const common = { bootstrapServers: cluster.bootstrapServers, ports: cluster.ports };
  const producer = new Producer({ ...common, interceptors: [tracing.interceptor] });
  await cluster.time.until(producer.send({ topic: "orders", value: "1", headers: { own: "kept" } }));
  const consumer = new Consumer(common);
  consumer.assign([{ topic: "orders", partition: 0, startAt: "beginning" }]);
  const message: Message = (await cluster.time.until(consumer.messages().next())).value;
  expect(message.headers.map(({ key }) => key)).toEqual(["own", "traceparent"]);
  const handle = tracing.handler(() => Promise.reject(new Error("no stock")));
  await expect(handle(message, undefined)).rejects.toThrow("no stock");
  const sender = "1".padStart(16, "0");
  expect(spans).toMatchObject([
    { name: "send orders", id: sender, linksTo: [], status: "ended" },
    { name: "process orders", id: "2".padStart(16, "0"), linksTo: [sender], status: "failed: no stock" },
  ]);
  await cluster.time.until(Promise.all([producer.close(), consumer.close()]));
});

describe("what the conventions ask of spans over Kafka", () => {
  const place = { "messaging.destination.name": "orders", "messaging.destination.partition.id": "0" };
  const server = { "server.address": "node1", "server.port": 9092 };
  const client = { "messaging.system": "kafka", "messaging.client.id": "shop" };
  const operation = (name: string) => ({ "messaging.operation.name": name, "messaging.operation.type": name });

  function started() {
    const cluster = new ModelCluster(1);
    cluster.createTopic("orders", 1);
    const group = new ModelGroup(cluster.time);
    cluster.fault = (request) => group.answer(request);
    const { api, spans } = recordingApi();
    const tracing = openTelemetry(api);
    const common = { bootstrapServers: cluster.bootstrapServers, ports: cluster.ports, clientId: "shop" };
    const producer = new Producer({ ...common, interceptors: [tracing.interceptor] });
    const consumer = new Consumer({
      ...common,
      groupId: "billing",
      groupProtocol: "classic",
      autoOffsetReset: "earliest",
    });
    consumer.subscribe(["orders"]);
    return { cluster, consumer, producer, spans, tracing };
  }

  test("a record that was sent, and its handling", async () => {
    const { cluster, consumer, producer, spans, tracing } = started();
    await cluster.time.until(producer.send({ topic: "orders", key: "k1", value: null }));
    const stop = new AbortController();
    const eachMessage = tracing.handler(() => stop.abort());
    await cluster.time.until(consumer.run({ eachMessage, signal: stop.signal }));
    const record = { "messaging.kafka.message.key": "k1", "messaging.kafka.message.tombstone": true };
    const all = { ...client, ...place, ...server, ...record, "messaging.kafka.offset": 0 };
    expect(spans.map(({ attributes, kind, name }) => ({ attributes, kind, name }))).toEqual([
      { name: "send orders", kind: 3, attributes: { ...all, ...operation("send") } },
      {
        name: "process orders",
        kind: 4,
        attributes: { ...all, ...operation("process"), "messaging.consumer.group.name": "billing" },
      },
    ]);
    await cluster.time.until(Promise.all([producer.close(), consumer.close()]));
  });

  test("a batch links to each of its records, and counts them", async () => {
    const { cluster, consumer, producer, spans, tracing } = started();
    await cluster.time.until(producer.send([1, 2, 3].map((number) => ({ topic: "orders", value: `${number}` }))));
    const stop = new AbortController();
    const eachBatch = tracing.handler(() => stop.abort());
    await cluster.time.until(consumer.run({ eachBatch, signal: stop.signal }));
    const handling = spans[3]!;
    expect(handling.linksTo).toEqual(spans.slice(0, 3).map(({ id }) => id));
    expect(handling.attributes).toEqual({
      ...client,
      ...place,
      ...server,
      ...operation("process"),
      "messaging.batch.message_count": 3,
      "messaging.consumer.group.name": "billing",
    });
    await cluster.time.until(Promise.all([producer.close(), consumer.close()]));
  });

  test("a failure has its class, of few kinds", async () => {
    const { cluster, consumer, producer, spans, tracing } = started();
    cluster.batchBytesMax = 10;
    const sent = producer.send({ topic: "orders", value: "1" });
    await cluster.time.until(expect(sent).rejects.toMatchObject({ code: "MESSAGE_TOO_LARGE" }));
    cluster.batchBytesMax = 1000;
    await cluster.time.until(producer.send({ topic: "orders", value: "2" }));
    const eachMessage = tracing.handler(() => Promise.reject(new TypeError("no stock")));
    await cluster.time.until(expect(consumer.run({ eachMessage })).rejects.toThrow("no stock"));
    expect(spans.map(({ attributes }) => attributes["error.type"])).toEqual([
      "MESSAGE_TOO_LARGE",
      undefined,
      "TypeError",
    ]);
    await cluster.time.until(Promise.all([producer.close(), consumer.close()]));
  });

  test("a record that brings the context of an earlier one keeps it, and is linked to it", async () => {
    const { cluster, consumer, producer, spans } = started();
    const traceparent = `00-${"a".repeat(32)}-${"b".repeat(16)}-01`;
    await cluster.time.until(producer.send({ topic: "orders", value: "1", headers: { traceparent } }));
    const [message] = await cluster.time.until(consumer.poll(5000));
    expect(message!.headers.map(({ key, value }) => [key, `${value}`])).toEqual([["traceparent", traceparent]]);
    expect(spans[0]!.linksTo).toEqual(["b".repeat(16)]);
    await cluster.time.until(Promise.all([producer.close(), consumer.close()]));
  });
});
