// Reads batches in the format `binary`, and compares the answers with what JSON.stringify makes of the same records.
import { text } from "node:stream/consumers";
import type { Consumer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { batchHeaderBytes, RecordBatchBuilder, RecordCursor } from "@blumfeld/core/model";
import { systemTimers } from "@blumfeld/host/process";
import { expect, test } from "vitest";
import type { SchemaStore } from "../schemas/schema-store.ts";
import { DataReader } from "./data-reader.ts";
import { readRecords } from "./read.ts";
import { RecordFeed } from "./record-feed.ts";

interface Stored {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

const random = seededRandom(5);
const place = { topic: "t".repeat(249), partition: 2_147_483_647 };
const bytesOf = (length: number): Buffer | null =>
  length < 0 ? null : Buffer.from(Array.from({ length }, () => random.below(256)));

/** A feed with one batch, whose last `cutBytes` are missing. */
function feedOf(records: readonly Stored[], firstOffset: number, cutBytes = 0): RecordFeed {
  const builder = new RecordBatchBuilder();
  for (const { key, value } of records) builder.append(0, key, value);
  const bytes = builder.build();
  bytes.writeBigInt64BE(BigInt(firstOffset));
  const cursor = () => new RecordCursor().open(bytes, 0, bytes, batchHeaderBytes, bytes.length - cutBytes);
  const batches = [{ ...place, firstOffset, cursor }].values();
  return new RecordFeed({ batches: () => batches, assignment: () => [place] } as unknown as Consumer);
}

async function read(feed: RecordFeed, bytesMax: number): Promise<string> {
  const options = {
    timeoutMs: 60_000,
    bytesMax,
    bytesMin: 0,
    timers: systemTimers,
    signal: new AbortController().signal,
  };
  return text(readRecords(feed, new DataReader("binary", {} as SchemaStore), options));
}

const jsonOf = (records: readonly Stored[], firstOffset: number): string =>
  JSON.stringify(
    records.map(({ key, value }, index) => ({
      topic: place.topic,
      key: key?.toString("base64") ?? null,
      value: value?.toString("base64") ?? null,
      partition: place.partition,
      offset: firstOffset + index,
    })),
  );

test.each([0, 2 ** 32 - 50, 2 ** 53 - 5_000])(
  "keys and values of any length are read from offset %d on",
  async (first) => {
    const records = Array.from({ length: 2_000 }, (_, index) => ({
      key: bytesOf(random.below(30) - 1),
      value: bytesOf(random.below(index % 100 === 0 ? 90_000 : index < 1_000 ? 50 : 2_000) - 1),
    }));
    expect((await read(feedOf(records, first), 1e9)) === jsonOf(records, first)).toBe(true);
  },
);

test("a read ends before the record that exceeds max_bytes, and the next read begins with it", async () => {
  const records = Array.from({ length: 30 }, () => ({ key: bytesOf(3), value: bytesOf(7) }));
  const feed = feedOf(records, 0);
  expect(await read(feed, 109)).toBe(jsonOf(records.slice(0, 10), 0));
  expect(await read(feed, 110)).toBe(jsonOf(records.slice(10, 21), 10));
});

test("a read returns the records before a damaged one, and the next read fails", async () => {
  const records = Array.from({ length: 30 }, () => ({ key: null, value: bytesOf(7) }));
  const feed = feedOf(records, 0, 3);
  expect(await read(feed, 1e9)).toBe(jsonOf(records.slice(0, 29), 0));
  await expect(read(feed, 1e9)).rejects.toThrow("damaged record");
});
