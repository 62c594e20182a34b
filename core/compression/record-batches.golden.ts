// Tests the codecs with compressed batches that Kafka wrote: each must decompress to the records that Kafka reports, and keep them when it is recompressed with
// every codec.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { batchDamage, RecordBatchBuilder, RecordBatchView } from "../model/index.ts";
import { asGolden, type GoldenRecord } from "../model/test-support/golden-record.ts";
import {
  batchRecordsBytes,
  batchRecordsBytesAsync,
  type Codec,
  codecByName,
  codecs,
  type DecompressionOptions,
  DecompressionProblem,
  type RecompressOptions,
  readBatchRecords,
  repackBatch,
  repackBatchAsync,
} from "./index.ts";
import { zstdOn } from "./zstd.ts";
import { zstdNodeLibrary, zstdPackageLibrary } from "./zstd-library.ts";

/** Decompresses `batch` and compresses it with another codec. */
function recompressBatch(
  batch: RecordBatchView,
  options: RecompressOptions & DecompressionOptions,
): Buffer | DecompressionProblem {
  const records = batchRecordsBytes(batch, options);
  return records instanceof DecompressionProblem ? records : repackBatch(batch, records, options);
}

const recording = "protocol/record-batches.jsonl";

interface GoldenBatch {
  compression: string;
  timestampType: string;
  records: GoldenRecord[];
  hex: string;
}

const batches: GoldenBatch[] = goldenObjects<GoldenBatch>(recording).filter((line) => line.compression !== undefined);

const outputBytesMax = 1 << 20;
const node = zstdNodeLibrary();
const zstdLibraries: Codec[] = [zstdOn(zstdPackageLibrary), ...(node === null ? [] : [zstdOn(() => node)])];

function goldenRecords(batch: RecordBatchView): unknown {
  const records = readBatchRecords(batch, { outputBytesMax });
  return Array.isArray(records) ? records.map(asGolden) : records;
}

describe.skipIf(missingGolden(recording))("Kafka's compressed batches", () => {
  test("each codec is there", () => {
    expect(new Set(batches.map((batch) => batch.compression))).toEqual(new Set(codecs.map((codec) => codec.name)));
  });

  test.each(batches.map((golden, index) => [index, golden.compression, golden] as const))(
    "batch %i (%s) has Kafka's records",
    (_index, _codec, golden) => {
      expect(goldenRecords(new RecordBatchView(Buffer.from(golden.hex, "hex")))).toEqual(golden.records);
    },
  );

  test.each(batches.map((golden, index) => [index, golden.compression, golden] as const))(
    "batch %i (%s) keeps its records under every codec",
    (_index, _codec, golden) => {
      const batch = new RecordBatchView(Buffer.from(golden.hex, "hex"));
      for (const codec of codecs) {
        const compressed = recompressBatch(batch, { codec, outputBytesMax }) as Buffer;
        expect(batchDamage(compressed, 0)).toBeNull();
        const again = new RecordBatchView(compressed);
        expect(again.codecId).toBe(codec.id);
        expect(goldenRecords(again)).toEqual(golden.records);
        for (const field of ["baseOffset", "lastOffset", "producerId", "baseSequence", "timestampType"] as const) {
          expect([field, again[field]]).toEqual([field, batch[field]]);
        }
      }
    },
  );

  test("the builder packs by each codec what readers read back", () => {
    for (const golden of batches.filter((batch) => batch.timestampType === "CreateTime")) {
      const builder = new RecordBatchBuilder();
      for (const record of golden.records) {
        const headers = record.headers.map(([key, value]) => ({
          key,
          value: value === null ? null : Buffer.from(value, "hex"),
        }));
        const key = record.key === null ? null : Buffer.from(record.key, "hex");
        const value = record.value === null ? null : Buffer.from(record.value, "hex");
        builder.append(Number(record.timestamp), key, value, headers);
      }
      const compressor = codecByName(golden.compression)!;
      const baseOffset = Number(golden.records[0]!.offset);
      const bytes = builder.build({ baseOffset, compressor });
      expect(batchDamage(bytes, 0)).toBeNull();
      expect(goldenRecords(new RecordBatchView(bytes))).toEqual(golden.records);
    }
  });

  test("LogAppendTime gives every record the time of its append", () => {
    const golden = batches.find((batch) => batch.timestampType === "CreateTime" && batch.records.length > 1)!;
    const batch = new RecordBatchView(Buffer.from(golden.hex, "hex"));
    const stamped = recompressBatch(batch, { codec: codecByName("lz4")!, outputBytesMax, logAppendTimeMs: 1234 });
    const expected = golden.records.map((record) => ({ ...record, timestamp: "1234" }));
    expect(goldenRecords(new RecordBatchView(stamped as Buffer))).toEqual(expected);
  });

  test("the thread pool gives the same, a wrong max timestamp can be set right, an unknown codec is refused", async () => {
    const golden = batches.find((batch) => batch.compression === "gzip" && batch.records.length > 1)!;
    const batch = new RecordBatchView(Buffer.from(golden.hex, "hex"));
    const records = (await batchRecordsBytesAsync(batch, { outputBytesMax })) as Buffer;
    const options = { codec: codecByName("snappy")!, maxTimestampMs: 9_999 };
    const compressed = await repackBatchAsync(batch, records, options);
    expect(compressed.equals(repackBatch(batch, records, options))).toBe(true);
    expect(new RecordBatchView(compressed).maxTimestamp).toBe(9_999);
    expect(goldenRecords(new RecordBatchView(compressed))).toEqual(golden.records);
    batch.buffer[22]! |= 0x07;
    expect(readBatchRecords(batch, { outputBytesMax })).toMatchObject({ code: "unsupported" });
    expect(await batchRecordsBytesAsync(batch, { outputBytesMax })).toMatchObject({ code: "unsupported" });
  });

  test("every zstd library reads Kafka's zstd", () => {
    for (const golden of batches.filter((batch) => batch.compression === "zstd")) {
      const batch = new RecordBatchView(Buffer.from(golden.hex, "hex"));
      const outputs = zstdLibraries.map((codec) => codec.decompress(batch.recordsBytes, { outputBytesMax }));
      for (const output of outputs) {
        expect(output).toBeInstanceOf(Buffer);
        expect((output as Buffer).equals(outputs[0] as Buffer)).toBe(true);
      }
    }
  });
});
