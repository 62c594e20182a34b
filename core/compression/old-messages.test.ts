// Tests how messages with magic 0 and 1 are read, with messages that Apache Kafka's own classes wrote (testdata/old-messages.jsonl, from MemoryRecordsBuilder
// of Kafka 4.3): each codec, both timestamp types, and a gap that compaction left.
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { batchDamage, storedDamage, storedNextOffset, wholeSizeAt, writeMessageHeader } from "../model/index.ts";
import { DecompressionProblem, readBatchRecords, storedBatch, storedBatches } from "./index.ts";

interface GoldenMessages {
  magic: number;
  compression: string;
  timestampType: string;
  batches: { lastOffset: number; sizeBytes: number; maxTimestamp: number }[];
  records: { offset: number; timestamp: number; key: string | null; value: string | null }[];
  hex: string;
}

const golden: GoldenMessages[] = readFileSync(new URL("testdata/old-messages.jsonl", import.meta.url), "utf8")
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line));
const cases = golden.map((one) => [`magic ${one.magic}, ${one.compression}, ${one.timestampType}`, one] as const);
const options = { outputBytesMax: 1 << 20 };

describe("messages of magic 0 and 1", () => {
  test.each(cases)("%s: records as Kafka reads them", (_name, { hex, records }) => {
    const found = [...storedBatches(Buffer.from(hex, "hex"), options)].flatMap((batch) => {
      expect(batchDamage(batch.buffer, 0)).toBeNull();
      const read = readBatchRecords(batch, options);
      if (!Array.isArray(read)) throw new Error(String(read));
      return read;
    });
    expect(found).toEqual(
      records.map(({ key, offset, timestamp, value }) => ({
        offset,
        timestamp,
        key: key === null ? null : Buffer.from(key, "hex"),
        value: value === null ? null : Buffer.from(value, "hex"),
        headers: [],
      })),
    );
  });

  test.each(cases)("%s: sizes, last offsets and latest timestamps by headers alone", (_name, { batches, hex }) => {
    const bytes = Buffer.from(hex, "hex");
    const found = [];
    const header = Buffer.alloc(61);
    for (let at = 0; at < bytes.length;) {
      expect(storedDamage(bytes, at)).toBeNull();
      const sizeBytes = wholeSizeAt(bytes, at);
      writeMessageHeader(header, bytes, at);
      const maxTimestamp = Number(header.readBigInt64BE(35));
      found.push({ lastOffset: storedNextOffset(bytes, at) - 1, sizeBytes, maxTimestamp });
      at += sizeBytes;
    }
    expect(found).toEqual(batches);
  });

  test("any flipped bit behind the length is damage, and reading what is damaged ends in a problem, not in an exception", () => {
    for (const { hex } of golden) {
      for (let bit = 12 * 8; bit < hex.length * 4; bit += 13) {
        const bytes = Buffer.from(hex, "hex");
        bytes[bit >> 3]! ^= 1 << (bit & 7);
        const size = wholeSizeAt(bytes, 0);
        if (size < 0) continue;
        if (bit < size * 8) expect(storedDamage(bytes, 0)).not.toBeNull();
        if (bytes[16]! > 1) continue;
        const batch = storedBatch(bytes, 0, options);
        if (!(batch instanceof DecompressionProblem)) expect(batch.recordCount).toBeGreaterThan(0);
      }
    }
  });

  test("what comes out of a wrapper is bounded", () => {
    const { hex } = golden.find(({ compression }) => compression === "gzip")!;
    expect(storedBatch(Buffer.from(hex, "hex"), 0, { outputBytesMax: 100 })).toMatchObject({ code: "too-large" });
  });
});
