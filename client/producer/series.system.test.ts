// Tests that appending a series in one loop changes nothing that a program or a broker can see. Records that are sent one by one are never a series, so a list
// must give the same requests and results as its records do when each is sent by itself.
import { seededRandom } from "@blumfeld/core/base";
import { ApiKey } from "@blumfeld/core/protocol";
import fc from "fast-check";
import { expect, test } from "vitest";
import type { KafkaError } from "../base/errors.ts";
import type { Bytes, ProducerRecord, RecordMetadata } from "../base/records.ts";
import { ModelCluster } from "../test-support/model-cluster.ts";
import type { SendListError } from "./calls.ts";
import type { ProducerOptions } from "./options.ts";
import { Producer } from "./producer.ts";

type Result = RecordMetadata | KafkaError;
type Send = (producer: Producer, records: ProducerRecord[]) => Promise<readonly Result[]>;

const asList: Send = (producer, records) => producer.send(records).catch((error: SendListError) => error.results);
const oneByOne: Send = (producer, records) =>
  Promise.all(records.map((record) => producer.send(record).catch((error: KafkaError) => error)));

/** Groups of similar records, in which a few records differ in one way each. No two values that are longer than a few bytes are equal. */
function recordsOf(seed: number): ProducerRecord[] {
  const random = seededRandom(seed);
  const oneOf = <Item>(...items: Item[]): Item => items[random.below(items.length)]!;
  const records: ProducerRecord[] = [];
  for (let group = 0; group < 5; group++) {
    const shared = oneOf<object>({}, {}, { partition: 1 }, { partition: 2, key: "schlüssel" }, { timestamp: 2 ** 41 });
    const length = oneOf(0, 20, 60, 1000);
    const oddEvery = oneOf(4, 30, 1000);
    for (let count = random.below(100); count > 0; count--) {
      const text = `${seed} ${records.length}`.padEnd(length + random.below(8), oneOf("a", "é"));
      const value = oneOf<Bytes>(text, Buffer.from(text), new TextEncoder().encode(text));
      const odd = oneOf<object>(
        ...[{ topic: "other" }, { partition: 0 }, { partition: 9 }, { timestamp: 7 }, { timestamp: -1 }],
        ...[{ key: "k" }, { key: "" }, { key: null }, { key: 1 }, { headers: { a: "b" } }, { headers: null }],
        ...[{ value: null }, { value: "" }, { value: new Uint16Array(2) }, { value: text.padEnd(5000) }],
      );
      records.push({ topic: "orders", value, ...shared, ...(random.below(oddEvery) === 0 ? odd : {}) });
    }
  }
  return records;
}

/** Sends three lists, so that the later ones get the buffers of earlier batches. Some answers are lost, so that batches are sent again meanwhile. */
async function observe(send: Send, seed: number, options: Partial<ProducerOptions>) {
  const cluster = new ModelCluster(2);
  cluster.createTopic("orders", 3);
  cluster.createTopic("other", 3);
  let produceCount = 0;
  cluster.fault = ({ key }) => (key === ApiKey.Produce && ++produceCount % 11 === 0 ? "lose-answer" : undefined);
  const ports = { ...cluster.ports, random: seededRandom(seed) };
  const producer = new Producer({ bootstrapServers: cluster.bootstrapServers, ports, ...options });
  // With some seeds, the first records have to wait for the metadata of one topic or of both.
  await cluster.time.until(producer.send([{ topic: "orders" }, { topic: "other" }].slice(seed % 3)));
  const records: ProducerRecord[] = [];
  const sends: Promise<readonly Result[]>[] = [];
  const bufferedBytes: number[] = [];
  for (let round = 0; round < 3; round++) {
    const list = recordsOf(seed + round);
    records.push(...list);
    sends.push(send(producer, list));
    bufferedBytes.push(producer.bufferedBytes);
    await cluster.time.advance(3);
  }
  const results = (await cluster.time.until(Promise.all(sends))).flat();
  expect(producer.bufferedBytes).toBe(0);
  await cluster.time.until(producer.close());
  const stored = results.map((result) => {
    if (result instanceof Error) return null;
    const { batches } = cluster.topics.get(result.topic)!.partitions[result.partition]!;
    const batch = batches.findLast(({ baseOffset }) => baseOffset <= result.offset)!;
    return batch.records[result.offset - batch.baseOffset]!.value?.toString() ?? null;
  });
  expect(stored).toEqual(
    records.map(({ value }, at) =>
      value == null || results[at] instanceof Error ? null : Buffer.from(value as string).toString(),
    ),
  );
  return {
    bufferedBytes,
    results: results.map((result) => (result instanceof Error ? result.message : result)),
    requests: cluster.requestsOf(ApiKey.Produce).map(({ frame, sentMs }) => `${sentMs} ${frame.toString("base64")}`),
  };
}

test("a list gives the same requests and results as its records one by one", { timeout: 300_000 }, async () => {
  const options = fc.record({
    batchBytes: fc.constantFrom(undefined, undefined, 500, 4000),
    bufferBytes: fc.constantFrom(undefined, undefined, 4096, 70_000),
    lingerMs: fc.constantFrom(0, 5),
    compression: fc.constantFrom("none", "none", "gzip" as const),
    partitioner: fc.constantFrom<ProducerOptions["partitioner"]>("default", "default", "round-robin", ({ value }) =>
      typeof value === "string" ? 0 : null,
    ),
  });
  const property = fc.asyncProperty(fc.integer({ min: 1, max: 1_000_000 }), options, async (seed, chosen) => {
    expect(await observe(asList, seed, chosen)).toEqual(await observe(oneByOne, seed, chosen));
  });
  await fc.assert(property, { numRuns: 30, endOnFailure: true });
});
