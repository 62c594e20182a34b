// The arguments and results of `Producer.sendPacked`, which reads records in Kafka's format and sends them like any others.
import { batchAt, batchHeaderBytes, iterateRecords, RecordBatchView } from "@blumfeld/core/model";
import { KafkaError } from "../base/errors.ts";
import type { ProducerRecord, RecordMetadata } from "../base/records.ts";

/** Records without keys, in the format of the records in a batch. */
export interface PackedRecords {
  readonly topic: string;
  /** The records as they follow a batch's header: each has a timestamp delta of 0, and their offset deltas begin with 0. The bytes are copied. */
  readonly bytes: Uint8Array;
  readonly count: number;
  /** The timestamp of all records, in milliseconds since 1970. */
  readonly timestamp: number;
  /** The partition to write to. Default: the partitioner chooses it. */
  readonly partition?: number | undefined;
}

/** The result of consecutive packed records: `first` is that of the first one, and the offsets of the others follow it. */
export interface PackedResult {
  readonly count: number;
  readonly first: RecordMetadata | KafkaError;
}

/** Returns packed records as ordinary ones. They do not share memory with the packed ones. */
export function unpacked({ bytes, count, partition, timestamp, topic }: PackedRecords): ProducerRecord[] {
  const header = Buffer.alloc(batchHeaderBytes);
  header.writeInt32BE(count, batchAt.recordCount);
  const records = iterateRecords(new RecordBatchView(header), Buffer.from(bytes));
  return Array.from(records, ({ headers, key, value }) => ({ topic, key, value, headers, timestamp, partition }));
}

/** Joins the results of records whose offsets follow each other in one partition. */
export function packedResults(results: readonly (RecordMetadata | KafkaError)[]): PackedResult[] {
  const runs: { count: number; readonly first: RecordMetadata | KafkaError }[] = [];
  for (const result of results) {
    const run = runs.at(-1);
    if (run !== undefined && continues(run, result)) run.count++;
    else runs.push({ count: 1, first: result });
  }
  return runs;
}

const continues = ({ count, first }: PackedResult, next: RecordMetadata | KafkaError): boolean =>
  !(first instanceof KafkaError || next instanceof KafkaError) &&
  first.offset >= 0 &&
  next.partition === first.partition &&
  next.offset === first.offset + count;
