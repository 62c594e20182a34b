// Messages of magic 0 and 1 that Apache Kafka's own classes wrote, for all tests that read logs. Also reads all records of a log, whatever their format.
import { readFileSync } from "node:fs";
import { readBatchRecords, storedBatches } from "@blumfeld/core/compression";
import type { PartitionLog } from "@blumfeld/core/log";
import type { Offset } from "@blumfeld/core/model";

export interface OldMessages {
  /** The format of the messages, such as "magic 1, gzip, CreateTime". */
  readonly name: string;
  readonly bytes: Buffer;
  readonly batches: readonly {
    readonly lastOffset: number;
    readonly sizeBytes: number;
    readonly maxTimestamp: number;
  }[];
  readonly records: readonly PlainRecord[];
}

export interface PlainRecord {
  readonly offset: number;
  readonly timestamp: number;
  readonly key: string | null;
  readonly value: string | null;
}

/** Each entry has the records with the offsets 100, 101, 103 and 104. Compaction has removed the record with the offset 102. */
export const oldMessages: readonly OldMessages[] = readFileSync(
  new URL("../../../core/compression/testdata/old-messages.jsonl", import.meta.url),
  "utf8",
)
  .trim()
  .split("\n")
  .map((line) => {
    const { batches, compression, hex, magic, records, timestampType } = JSON.parse(line);
    const text = (field: string | null): string | null => (field === null ? null : String(Buffer.from(field, "hex")));
    return {
      name: `magic ${magic}, ${compression}, ${timestampType}`,
      bytes: Buffer.from(hex, "hex"),
      batches,
      records: records.map((record: PlainRecord) => ({ ...record, key: text(record.key), value: text(record.value) })),
    };
  });

export function recordsIn(bytes: Buffer): PlainRecord[] {
  const options = { outputBytesMax: 1 << 24 };
  return [...storedBatches(bytes, options)].flatMap((batch) => {
    const records = readBatchRecords(batch, options);
    if (!Array.isArray(records)) throw new Error(String(records));
    return records.map(({ key, offset, timestamp, value }) => ({
      offset,
      timestamp,
      key: key === null ? null : String(key),
      value: value === null ? null : String(value),
    }));
  });
}

/** Reads all records from `from` to the log's end in small pieces, as a consumer does. */
export function recordsFrom(log: PartitionLog, from: number): PlainRecord[] {
  const records: PlainRecord[] = [];
  for (let offset = from; ;) {
    const slice = log.read(offset as Offset, { bytesMax: 300, upTo: log.writtenEndOffset, minOneBatch: true });
    if (slice.kind !== "slice") return records;
    const bytes = Buffer.alloc(slice.sizeBytes);
    slice.file.read(bytes, slice.position);
    const found = recordsIn(bytes).filter((record) => record.offset >= offset);
    if (found.length === 0) throw new Error(`no record from offset ${offset} on`);
    records.push(...found);
    offset = found.at(-1)!.offset + 1;
  }
}
