// Decodes the bytes of a fetch into batches and records, and builds batches for producing.
import { DecompressionProblem, readBatchRecords } from "@blumfeld/core/compression";
import { crc32c, type LogRecord, RecordBatchBuilder, RecordBatchView, RecordProblem } from "@blumfeld/core/model";

/** The limit for a decompressed batch, far above what any test compresses. */
const outputBytesMax = 64 * 1024 * 1024;
/** The position after the length field of a record batch. */
const lengthEnd = 12;
const headerBytes = 61;
/** The checksum covers everything from this position on. */
const crcFrom = 21;
/** Records are recent, or retention would delete them. The time is fixed, so that equal values give equal batches. */
const startMs = Date.now();

export interface FetchedBatch {
  readonly batch: RecordBatchView;
  readonly records: readonly LogRecord[];
}

/** Returns every complete batch. Like a client, ignores one that is incomplete at the end. Throws if a batch cannot be decoded. */
export function readBatches(records: Buffer | readonly Buffer[] | null): FetchedBatch[] {
  const bytes = records === null ? Buffer.alloc(0) : Buffer.isBuffer(records) ? records : Buffer.concat([...records]);
  const batches: FetchedBatch[] = [];
  let position = 0;
  while (position + headerBytes <= bytes.length) {
    const end = position + lengthEnd + bytes.readInt32BE(position + 8);
    if (end > bytes.length) break;
    const batch = new RecordBatchView(bytes, position);
    if (crc32c(bytes.subarray(position + crcFrom, end)) !== batch.crc)
      throw new Error(`the batch at byte ${position} has a wrong checksum`);
    const read = readBatchRecords(batch, { outputBytesMax });
    if (read instanceof DecompressionProblem || read instanceof RecordProblem) {
      throw new Error(`the batch at byte ${position}: ${read}`);
    }
    batches.push({ batch, records: read });
    position = end;
  }
  return batches;
}

/** A batch as a producer sends it. */
export function makeBatch(
  values: readonly (string | Buffer)[],
  how: { keys?: readonly (string | null)[]; timestampMs?: number } & Parameters<RecordBatchBuilder["build"]>[0] = {},
): Buffer {
  const builder = new RecordBatchBuilder();
  const timestampMs = how.timestampMs ?? startMs;
  values.forEach((value, i) => void builder.append(timestampMs + i, how.keys?.[i] ?? null, value));
  return builder.build(how);
}
