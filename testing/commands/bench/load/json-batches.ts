// Batches as applications send them: JSON records that differ from each other, compressed in the frames that Java's
// producer writes.
import { type CodecName, codecByName } from "@blumfeld/core/compression";
import { type BatchCompressor, RecordBatchBuilder } from "@blumfeld/core/model";
import type { Batch } from "./frames.ts";

const recordBytes = 300;
/**
 * A load sends this many different batches in turn, so that the processor cannot learn the branches that decompress one
 * of them.
 */
const batchCount = 60;
const words =
  "order parcel invoice return gift express standard store pickup coupon member address card paid open".split(" ");

/** Returns a generator of integers below a bound, with the same sequence in each run. */
function sequence(): (bound: number) => number {
  let state = 1;
  return (bound) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % bound;
  };
}

function jsonRecord(next: (bound: number) => number): string {
  const word = (): string => words[next(words.length)]!;
  const fields = JSON.stringify({
    id: next(2 ** 30).toString(16) + next(2 ** 30).toString(16),
    time: 1_700_000_000_000 + next(1e7),
    customer: `customer-${next(100_000)}`,
    status: word(),
    items: [0, 1].map(() => ({ sku: `sku-${next(10_000)}`, quantity: 1 + next(9), price: next(10_000) / 100 })),
  });
  let text = `${fields.slice(0, -1)},"note":"`;
  while (text.length < recordBytes) text += `${word()} `;
  return `${text.slice(0, recordBytes - 2)}"}`;
}

/**
 * Rewrites a zstd frame of one block as a stream writes it: the header has a window of 2 MiB and no content size, and
 * an empty last block follows the flushed one (RFC 8878, 3.1.1).
 */
function asZstdStream(frame: Buffer): Buffer {
  const descriptor = frame[4]!;
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const contentSizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][descriptor >> 6]!;
  const blockAt = 5 + (isSingleSegment ? 0 : 1) + contentSizeBytes;
  const blockHeader = frame.readUIntLE(blockAt, 3);
  if ((blockHeader & 1) === 0) throw new Error("a batch has more than one zstd block");
  const block = Buffer.from(frame.subarray(blockAt, blockAt + 3 + (blockHeader >> 3)));
  block.writeUIntLE(blockHeader - 1, 0, 3);
  return Buffer.concat([frame.subarray(0, 4), Buffer.from([0x00, 0x58]), block, Buffer.from([1, 0, 0])]);
}

/** Magic number, independent blocks without checksums or content size, blocks of 64 KB, and the header's checksum. */
const javaLz4Header = Buffer.from([0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82]);

function javaCompressor(name: CodecName): BatchCompressor {
  const codec = codecByName(name)!;
  return {
    id: codec.id,
    compress(bytes) {
      const frame = codec.compress(bytes);
      if (name === "lz4" && !frame.subarray(0, javaLz4Header.length).equals(javaLz4Header))
        throw new Error("the lz4 frame's header differs from that of Java's producer");
      return name === "zstd" ? asZstdStream(frame) : frame;
    },
  };
}

export type JsonBatchOptions = {
  /** The size of a batch before compression, at most. */
  readonly batchBytes: number;
  readonly codec?: CodecName;
  readonly hasKeysAndHeaders?: boolean;
};

export function jsonBatches({ batchBytes, codec = "none", hasKeysAndHeaders = false }: JsonBatchOptions): Batch[] {
  const next = sequence();
  const compressor = javaCompressor(codec);
  const timestampMs = Date.now();
  return Array.from({ length: batchCount }, () => {
    const builder = new RecordBatchBuilder();
    for (let lastBytes = 0; builder.sizeBytes + lastBytes <= batchBytes;) {
      const before = builder.sizeBytes;
      const headers = [
        { key: "content-type", value: "application/json" },
        { key: "trace-id", value: next(2 ** 30).toString(16) },
      ];
      if (hasKeysAndHeaders) builder.append(timestampMs, `customer-${next(100_000)}`, jsonRecord(next), headers);
      else builder.append(timestampMs, null, jsonRecord(next));
      lastBytes = builder.sizeBytes - before;
    }
    const { recordCount, sizeBytes: plainBytes } = builder;
    return { bytes: builder.build({ compressor }), recordCount, plainBytes };
  });
}
