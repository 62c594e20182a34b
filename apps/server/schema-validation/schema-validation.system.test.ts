// Tests topics whose records are checked by schemas, with a broker in this process, a schema registry, and clients that write good and bad records.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Admin, Consumer, KafkaError, Producer, type ProducerOptions, SendListError, topic } from "@blumfeld/client";
import { startRegistry } from "@blumfeld/registry";
import { avro, jsonSchema, protobuf } from "@blumfeld/registry/serdes";
import type { RunningService } from "@blumfeld/service";
import { type RunningBroker, startBroker } from "blumfeld";
import { Kafka, logLevel } from "kafkajs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

let broker: RunningBroker;
let registry: RunningService | null = null;
let admin: Admin;

beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0, schemaRegistryUrl: () => registry?.url ?? null });
  registry = await startRegistry({ bootstrapServers: broker.bootstrap, port: 0 });
  admin = new Admin({ bootstrapServers: broker.bootstrap });
});
afterAll(async () => {
  await admin?.close();
  await registry?.close();
  await broker?.close();
});

const producerFor = (options: Partial<ProducerOptions> = {}): Producer =>
  new Producer({ bootstrapServers: broker.bootstrap, ...options });

async function createTopic(name: string, level: string, configs: Record<string, string> = {}): Promise<void> {
  await admin.createTopic({ name, partitions: 1, configs: { "blumfeld.schema.validation": level, ...configs } });
}

/** Registers an Avro schema under this subject, and returns the schema's id. */
async function register(subject: string, schema: object): Promise<number> {
  const answer = await fetch(`${registry!.url}/subjects/${subject}/versions`, {
    method: "POST",
    body: JSON.stringify({ schema: JSON.stringify(schema) }),
  });
  return ((await answer.json()) as { id: number }).id;
}

/** A message as serializers write it: a zero byte, the schema's id and the payload. */
function framed(id: number, payload: string): Buffer {
  const message = Buffer.concat([Buffer.alloc(5), Buffer.from(payload, "hex")]);
  message.writeInt32BE(id, 1);
  return message;
}

async function errorOf(sending: Promise<unknown>): Promise<KafkaError> {
  const error = await sending.then(
    () => null,
    (error: unknown) => error,
  );
  expect(error).toBeInstanceOf(KafkaError);
  return error as KafkaError;
}

/** Reads the topic and returns the values of its records in order. */
async function valuesOf(name: string, options: object = {}): Promise<(string | null)[]> {
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, ...options });
  await consumer.assignTopics([name], "beginning");
  const values: (string | null)[] = [];
  for await (const { value } of consumer.messages({ until: "end" })) values.push(value?.toString("hex") ?? null);
  return values;
}

const item = { type: "record", name: "Item", fields: [{ name: "sku", type: "string" }] };
const order = {
  type: "record",
  name: "Order",
  fields: [
    { name: "id", type: "int" },
    { name: "items", type: { type: "array", items: item } },
  ],
};
interface Order {
  readonly id: number;
  readonly items: readonly { readonly sku: string }[];
}
const value: Order = { id: 1, items: [{ sku: "a" }, { sku: "b" }] };

describe("the three formats", () => {
  const proto =
    'syntax = "proto3"; message Order { int32 id = 1; repeated Item items = 2; } message Item { string sku = 1; }';
  const json = {
    type: "object",
    properties: { id: { type: "integer" }, items: { items: { properties: { sku: { type: "string" } } } } },
  };
  test.each([
    // In this wrong Avro message, the text `sku` of the second item has a length of 20 bytes, but only one byte follows.
    ["avro", avro<Order>, JSON.stringify(order), "02040261" + "2862", "items[1].sku"],
    ["protobuf", protobuf<Order>, proto, "00" + "0801" + "12030a0161" + "12030a01ff", "items[1].sku"],
    [
      "json",
      jsonSchema<Order>,
      JSON.stringify(json),
      Buffer.from('{"items":[{},{"sku":7}]}').toString("hex"),
      "items[1].sku",
    ],
  ] as const)("%s: values fit, and a wrong one is refused with its field", async (name, serde, schema, wrong, path) => {
    await createTopic(name, "value");
    await using producer = producerFor();
    const typed = topic<Order>(name, serde({ registry: { url: registry!.url }, schema }));
    const { offset } = await producer.send({ topic: typed, key: "a", value });
    expect(offset).toBe(0);
    const [good] = await valuesOf(name);
    const id = Buffer.from(good!, "hex").readInt32BE(1);
    const error = await errorOf(producer.send({ topic: name, value: framed(id, wrong) }));
    expect(error).toMatchObject({ code: "INVALID_RECORD", retriable: false });
    expect(error.message).toContain(path);
    expect(await valuesOf(name)).toEqual([good]);
  });
});

describe("batches", () => {
  let id: number;
  const good = "0200";
  beforeAll(async () => {
    id = await register("batches-value", order);
    await createTopic("batches", "value");
  });

  test.each(["none", "gzip", "zstd"] as const)("%s: the wrong record of several is named", async (compression) => {
    await using producer = producerFor({ compression, lingerMs: 20 });
    const payloads = [good, good, `${good}00`, good];
    const sending = producer.send(payloads.map((payload) => ({ topic: "batches", value: framed(id, payload) })));
    const error = (await errorOf(sending)) as SendListError;
    expect(error).toBeInstanceOf(SendListError);
    const messages = error.results.map((result) => (result as KafkaError).message);
    expect(messages[2]).toContain("1 bytes follow the end of the value");
    for (const index of [0, 1, 3]) expect(messages[index]).toContain("was in a batch with others");
  });

  test("kafkajs's API tells it too", async () => {
    const kafka = new Kafka({ brokers: [broker.bootstrap], logLevel: logLevel.NOTHING });
    const producer = kafka.producer();
    await producer.connect();
    const sending = producer.send({ topic: "batches", messages: [{ value: framed(id, "02") }] });
    await expect(sending).rejects.toMatchObject({
      type: "INVALID_RECORD",
      message: expect.stringContaining("items: "),
    });
    await producer.disconnect();
  });

  test("a transaction with a wrong record is aborted, and others are committed", async () => {
    await createTopic("transfers", "value", { "confluent.value.subject.name.strategy": recordName });
    await register("Order", order);
    await using producer = producerFor({ transactionalId: "transfers" });
    const write = (payload: string) =>
      producer.transaction(async (transaction) => {
        await transaction.send({ topic: "transfers", value: framed(id, good) });
        await transaction.send({ topic: "transfers", value: framed(id, payload) });
      });
    await errorOf(write("ff"));
    await write(good);
    const written = framed(id, good).toString("hex");
    expect(await valuesOf("transfers", { isolationLevel: "read_committed" })).toEqual([written, written]);
  });
});

const recordName = "io.confluent.kafka.serializers.subject.RecordNameStrategy";

describe("ids", () => {
  test("must be registered for the topic; the payload does not matter, and null is always accepted", async () => {
    await createTopic("ids", "id");
    const own = await register("ids-value", order);
    const other = await register("others-value", { type: "string" } as object);
    await using producer = producerFor();
    for (let round = 0; round < 2; round++) {
      await producer.send({ topic: "ids", key: "plain text", value: framed(own, "") });
      await producer.send({ topic: "ids", key: "plain text", value: null });
    }
    const refused = async (value: Buffer | string) => (await errorOf(producer.send({ topic: "ids", value }))).message;
    expect(await refused(framed(other, ""))).toContain(`schema ${other} is not registered under the subject ids-value`);
    expect(await refused(framed(999, ""))).toContain("the Schema Registry has no schema 999");
    expect(await refused("text")).toContain("no schema id");
  });

  test("keys are checked if there is a subject for them, or if Confluent's setting demands it", async () => {
    await register("keyed-value", order);
    const id = await register("keyed-key", { type: "long" });
    await createTopic("keyed", "id");
    await using producer = producerFor();
    await producer.send({ topic: "keyed", key: framed(id, "02"), value: null });
    expect((await errorOf(producer.send({ topic: "keyed", key: "text", value: null }))).message).toContain("key: ");
    await createTopic("confluent", "off", { "confluent.key.schema.validation": "true" });
    await producer.send({ topic: "confluent", key: null, value: "text" });
    expect((await errorOf(producer.send({ topic: "confluent", key: "text" }))).message).toContain("no schema id");
  });

  test("in headers, as GUIDs", async () => {
    await createTopic("headers", "value");
    await using producer = producerFor();
    const typed = topic<Order>(
      "headers",
      avro<Order>({ registry: { url: registry!.url }, schema: JSON.stringify(order), idIn: "header" }),
    );
    await producer.send({ topic: typed, value });
    const headers = { __value_schema_id: Buffer.concat([Buffer.of(1), Buffer.alloc(16, 7)]) };
    const error = await errorOf(producer.send({ topic: "headers", value: "x", headers }));
    expect(error.message).toContain("has no schema 07070707-0707");
  });
});

test("records keep their order while the topic's setting changes", async () => {
  await createTopic("changing", "off");
  const id = await register("changing-value", { type: "int" });
  // Small batches and five requests in flight, so that a batch could overtake an earlier one.
  await using producer = producerFor({ batchBytes: 200 });
  const sent: Promise<unknown>[] = [];
  const expected: string[] = [];
  for (const level of ["value", "off", "id", "value", "off"]) {
    for (let count = 0; count < 200; count++) {
      const message = framed(id, Buffer.of((expected.length & 0x3f) << 1).toString("hex"));
      expected.push(message.toString("hex"));
      sent.push(producer.send({ topic: "changing", value: message }));
      if (count % 20 === 0) await sent[sent.length - 1];
    }
    await admin.alterConfigs([
      {
        type: "topic",
        name: "changing",
        changes: [{ name: "blumfeld.schema.validation", operation: "set", value: level }],
      },
    ]);
  }
  await Promise.all(sent);
  expect(await valuesOf("changing")).toEqual(expected);
});

test("large garbage and deep recursion are refused", async () => {
  const list = { type: "record", name: "L", fields: [{ name: "next", type: ["null", "L"] }] };
  const id = await register("hostile-value", list);
  await createTopic("hostile", "value", { "max.message.bytes": "60000000" });
  await using producer = producerFor({ requestBytesMax: 60_000_000, bufferBytes: 200_000_000 });
  const garbage = Buffer.alloc(50_000_000, 0x5a);
  expect((await errorOf(producer.send({ topic: "hostile", value: garbage }))).message).toContain("no schema id");
  const deep = framed(id, "02".repeat(500_000));
  expect((await errorOf(producer.send({ topic: "hostile", value: deep }))).message).toContain("nested deeper than");
  await producer.send({ topic: "hostile", value: framed(id, "020200") });
});

test("while the registry is away, records wait at the client", async () => {
  let isThere = false;
  const asked: (string | undefined)[] = [];
  const other = createServer(({ headers, url = "" }, response) => {
    asked.push(headers.authorization);
    response.statusCode = isThere ? 200 : 503;
    response.end(
      JSON.stringify(url.endsWith("/versions") ? [{ subject: "t-value", version: 1 }] : { schema: '"int"' }),
    );
  });
  await new Promise<void>((resolve) => other.listen(0, "127.0.0.1", resolve));
  const properties = {
    "confluent.schema.registry.url": `http://127.0.0.1:${(other.address() as AddressInfo).port}`,
    "confluent.basic.auth.user.info": "broker:secret",
  };
  const elsewhere = await startBroker({ storage: "memory", port: 0, properties });
  try {
    await using own = new Admin({ bootstrapServers: elsewhere.bootstrap });
    await own.createTopic({ name: "t", partitions: 1, configs: { "blumfeld.schema.validation": "value" } });
    await using producer = new Producer({ bootstrapServers: elsewhere.bootstrap });
    const sending = producer.send({ topic: "t", key: null, value: framed(1, "02") });
    await expect.poll(() => elsewhere.metrics()).toMatch(/schema_unchecked_batches_total [1-9]/);
    isThere = true;
    expect(await sending).toMatchObject({ offset: 0 });
    expect(new Set(asked)).toEqual(new Set([`Basic ${Buffer.from("broker:secret").toString("base64")}`]));
    await errorOf(producer.send({ topic: "t", value: framed(1, "") }));
    expect(await elsewhere.metrics()).toMatch(/schema_refused_records_total 1\b/);
  } finally {
    await elsewhere.close();
    other.close();
  }
});

test("the first batches of an idempotent producer keep their order, though the registry answers only for the second", async () => {
  let isThere = false;
  const other = createServer(({ url = "" }, response) => {
    response.statusCode = isThere || url.startsWith("/schemas/ids/2") ? 200 : 503;
    response.end(
      JSON.stringify(url.endsWith("/versions") ? [{ subject: "t-value", version: 1 }] : { schema: '"int"' }),
    );
  });
  await new Promise<void>((resolve) => other.listen(0, "127.0.0.1", resolve));
  const url = `http://127.0.0.1:${(other.address() as AddressInfo).port}`;
  const elsewhere = await startBroker({ storage: "memory", port: 0, schemaRegistryUrl: () => url });
  try {
    await using own = new Admin({ bootstrapServers: elsewhere.bootstrap });
    await own.createTopic({ name: "t", partitions: 1, configs: { "blumfeld.schema.validation": "value" } });
    // Each message fills a batch of its own, and several requests are in flight.
    await using producer = new Producer({ bootstrapServers: elsewhere.bootstrap, batchBytes: 1 });
    const sending = [1, 2, 2].map((id) => producer.send({ topic: "t", key: null, value: framed(id, "02") }));
    await expect.poll(() => elsewhere.metrics()).toMatch(/schema_unchecked_batches_total [1-9]/);
    isThere = true;
    expect(await Promise.all(sending)).toMatchObject([{ offset: 0 }, { offset: 1 }, { offset: 2 }]);
  } finally {
    await elsewhere.close();
    other.close();
  }
});

test("a broker that knows no registry says so", async () => {
  await using alone = await startBroker({ storage: "memory", port: 0 });
  await using own = new Admin({ bootstrapServers: alone.bootstrap });
  await own.createTopic({ name: "t", partitions: 1, configs: { "confluent.value.schema.validation": "true" } });
  await using producer = new Producer({ bootstrapServers: alone.bootstrap });
  const error = await errorOf(producer.send({ topic: "t", value: "x" }));
  expect(error).toMatchObject({ code: "INVALID_CONFIG" });
  expect(error.message).toContain("set confluent.schema.registry.url");
});
