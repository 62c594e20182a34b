// Tests the accumulator when it is called again while it adds a record: by the sender, which fails batches at once, or by a getter of the record.
import { ApiKey } from "@blumfeld/core/protocol";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { RecordMetadata } from "../base/records.ts";
import { ModelCluster } from "../test-support/model-cluster.ts";
import type { SendListError } from "./calls.ts";
import type { ProducerOptions } from "./options.ts";
import { Producer } from "./producer.ts";

let cluster: ModelCluster;
let producer: Producer;

beforeEach(() => {
  cluster = new ModelCluster(1);
  cluster.createTopic("orders", 1);
});
afterEach(() => cluster.time.until(producer.close({ timeoutMs: 1 })));

async function start(options: Partial<ProducerOptions> = {}): Promise<void> {
  producer = new Producer({ bootstrapServers: cluster.bootstrapServers, ports: cluster.ports, ...options });
  await cluster.time.until(producer.send(record("first")));
}

const record = (value: string) => ({ topic: "orders", partition: 0, value });
const list = (name: string, count: number) =>
  Array.from({ length: count }, (_, at) => record(`${name} ${at}`.padEnd(100)));
const resultsOf = (sent: Promise<RecordMetadata[]>) => sent.catch((error: SendListError) => error.results);

/** Leaves the producer with a topic that its metadata has forgotten as idle, and with no answers to Metadata requests. */
async function startWithForgottenTopic(deliveryTimeoutMs: number): Promise<void> {
  const times = { blockMsMax: 1000, requestTimeoutMs: 500, metadataIdleMsMax: 100, metadataAgeMsMax: 200 };
  const pauses = { retryBackoffMs: 20, retryBackoffMsMax: 20, reconnectBackoffMs: 20, reconnectBackoffMsMax: 20 };
  await start({ ...times, ...pauses, deliveryTimeoutMs, lingerMs: 0, batchBytes: 1024, bufferBytes: 4096 });
  cluster.fault = ({ key }) => (key === ApiKey.Metadata ? "close" : undefined);
  await cluster.time.advance(1000);
}

test("a waiting list is written once if the sender gives up its partition while the list is admitted", async () => {
  await startWithForgottenTopic(1500);
  const filling = resultsOf(producer.send(list("filling", 100)));
  await cluster.time.advance(900);
  const records = list("waiting", 10);
  const waiting = resultsOf(producer.send(records));
  // The first batch expires. That admits the waiting list, whose first record makes the sender give up the other batches.
  await cluster.time.advance(650);
  cluster.fault = () => undefined;
  const [, [first, ...others]] = await cluster.time.until(Promise.all([filling, waiting]));
  await cluster.time.until(producer.flush());
  expect(first).toMatchObject({ code: "UNKNOWN_TOPIC_OR_PARTITION" });
  expect(others).toMatchObject(records.slice(1).map((_, at) => ({ offset: at + 1 })));
  expect(cluster.valuesOf("orders", 0)).toEqual(["first", ...records.slice(1).map(({ value }) => value)]);
  expect(producer.bufferedBytes).toBe(0);
});

test("a record that finds the buffer full gets the space of the batches that the sender then gives up", async () => {
  await startWithForgottenTopic(60_000);
  const filling = resultsOf(producer.send(["a", "b", "c", "d"].map((letter) => record(letter.repeat(800)))));
  await cluster.time.advance(1100);
  const late = resultsOf(producer.send([record("e".repeat(800))]));
  cluster.fault = () => undefined;
  expect(await cluster.time.until(filling)).toMatchObject(Array(4).fill({ code: "UNKNOWN_TOPIC_OR_PARTITION" }));
  expect(await cluster.time.until(late)).toMatchObject([{ offset: 1 }]);
});

test.each([1, 3])("offsets are right if the getter of record %i of a list sends to the same partition", async (at) => {
  await start();
  const records = list("outer", 6);
  const values = records.map(({ value }) => value);
  let inner: Promise<RecordMetadata> | undefined;
  Object.defineProperty(records[at], "value", {
    get: () => {
      inner ??= producer.send(record("inner"));
      return values[at];
    },
  });
  const results = [...(await cluster.time.until(producer.send(records))), await cluster.time.until(inner!)];
  const stored = cluster.valuesOf("orders", 0);
  expect(results.map(({ offset }) => stored[offset])).toEqual([...values, "inner"]);
  expect(stored).toHaveLength(8);
});

test("a Proxy of a Buffer is refused as a value", async () => {
  await start();
  const sent = producer.send({ topic: "orders", value: new Proxy(Buffer.from("a"), {}) });
  await expect(sent).rejects.toMatchObject({ code: "CLIENT_INVALID_ARGUMENT" });
});
