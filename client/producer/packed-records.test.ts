// Tests `sendPacked` against a model cluster, in simulated time.

import { RecordBatchBuilder } from "@blumfeld/core/model";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ModelCluster } from "../test-support/model-cluster.ts";
import type { ProducerOptions } from "./options.ts";
import type { PackedRecords } from "./packed-records.ts";
import { Producer } from "./producer.ts";

let cluster: ModelCluster;
let producer: Producer;
beforeEach(() => {
  cluster = new ModelCluster(3);
  cluster.createTopic("orders", 3);
});
afterEach(() => cluster.time.until(producer.close({ timeoutMs: 1 })));

function make(options: Partial<ProducerOptions> = {}): void {
  producer = new Producer({ bootstrapServers: cluster.bootstrapServers, ports: cluster.ports, ...options });
}

function pack(values: readonly string[], partition?: number): PackedRecords {
  const builder = new RecordBatchBuilder();
  for (const value of values) builder.append(7, null, value);
  return { topic: "orders", partition, timestamp: 7, count: values.length, bytes: Buffer.from(builder.recordsBytes) };
}

const stored = (partition: number): (string | undefined)[] =>
  cluster.topics
    .get("orders")!
    .partitions[partition]!.batches.flatMap(({ records }) => records.map(({ value }) => value?.toString()));

test("packed records are a batch, and their results are one", async () => {
  make();
  await cluster.time.until(producer.send({ topic: "orders", partition: 1, value: "first" }));
  const packed = pack(["a", "b", "c"], 1);
  const sent = producer.sendPacked(packed);
  packed.bytes.fill(0);
  expect(await cluster.time.until(sent)).toEqual([
    { count: 3, first: { topic: "orders", partition: 1, offset: 1, timestamp: 7 } },
  ]);
  expect(stored(1)).toEqual(["first", "a", "b", "c"]);
  const [chosen] = await cluster.time.until(producer.sendPacked(pack(["d", "e"])));
  expect(stored((chosen!.first as { partition: number }).partition)).toEqual(expect.arrayContaining(["d", "e"]));
});

test.each<[string, Partial<ProducerOptions>]>([
  ["the topic is new to the producer", {}],
  ["batches have to be smaller", { batchBytes: 70 }],
  ["interceptors look at each record", { interceptors: [{ onSend: (record) => record }] }],
  ["the program chooses the partitions", { partitioner: () => 1 }],
  ["the records are compressed", { compression: "gzip" }],
])("packed records keep their order, if %s", async (_why, options) => {
  make(options);
  const lists = [["a", "b"], ["c"], ["d", "e", "f"]];
  const sent = lists.map((values) => producer.sendPacked(pack(values, 1)));
  const results = await cluster.time.until(Promise.all(sent));
  expect(results.map((list) => list.reduce((sum, { count }) => sum + count, 0))).toEqual([2, 1, 3]);
  expect(stored(1)).toEqual(lists.flat());
  expect(results[2]![0]!.first).toMatchObject({ partition: 1, offset: 3 });
});

test("each packed record has an error if there is no such partition or the producer is closed", async () => {
  make();
  // The producer knows the topic's partitions only after the first record.
  await cluster.time.until(producer.send({ topic: "orders", partition: 0, value: "first" }));
  for (const partition of [-1, 3, 9]) {
    const refused = await cluster.time.until(producer.sendPacked(pack(["a", "b"], partition)));
    expect(refused.map(({ first }) => (first as { code?: string }).code)).toEqual(
      Array(2).fill("CLIENT_INVALID_ARGUMENT"),
    );
  }
  await cluster.time.until(producer.close());
  const late = await producer.sendPacked(pack(["a"], 1));
  expect(late).toMatchObject([{ count: 1, first: { code: "CLIENT_CLOSED" } }]);
});
