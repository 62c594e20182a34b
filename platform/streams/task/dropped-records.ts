// Counts the records that a task has dropped, so that none disappears unnoticed.
import type { DropReason } from "../operators/index.ts";

/** One of the dropped records, as it was in its topic. A result that was not written has the topic that it was meant for, and -1 as partition and offset. */
export interface DroppedSample {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  /** The key and the value, or their first 1,000 bytes. */
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

/** "deletedUnread": the brokers had deleted the record before the application could read it. */
export type DroppedReason = DropReason | "deletedUnread";

export interface DroppedRecords {
  /** The name of the processor that dropped the records or, if a broker has refused them, the name of their topic. */
  readonly processor: string;
  readonly reason: DroppedReason;
  readonly count: number;
  /**
   * Where the last dropped record came from: the topic, partition and offset of the record that the program had read. Null if it did not come from a record,
   * for example because a timer made it.
   */
  readonly last: { readonly topic: string; readonly partition: number; readonly offset: number } | null;
  /** The record that was being processed when the first record was dropped. Null if there was none, for example while a timer ran, or if it is not known. */
  readonly sample: DroppedSample | null;
}

interface Place {
  readonly topic: string | null;
  readonly partition: number;
  readonly offset: number;
}

interface Counted {
  count: number;
  last: Place;
  readonly sample: DroppedSample | null;
}

const sampleBytesMax = 1000;

export class DropCounter {
  readonly #byProcessor = new Map<string, Map<DroppedReason, Counted>>();

  add(processor: string, reason: DroppedReason, record: Place, input: DroppedSample | null, count = 1): void {
    const reasons = this.#byProcessor.get(processor) ?? new Map<DroppedReason, Counted>();
    this.#byProcessor.set(processor, reasons);
    const counted = reasons.get(reason);
    if (counted === undefined) reasons.set(reason, { count, last: record, sample: input && sampleOf(input) });
    else {
      counted.count += count;
      counted.last = record;
    }
  }

  list(): DroppedRecords[] {
    return Array.from(this.#byProcessor, ([processor, reasons]) =>
      Array.from(reasons, ([reason, { count, last, sample }]) => ({
        processor,
        reason,
        count,
        last: last.topic === null ? null : { topic: last.topic, partition: last.partition, offset: last.offset },
        sample,
      })),
    ).flat();
  }
}

/** Copies the bytes, because those of the record are a part of a fetched batch, which would stay in memory. */
export function sampleOf({ key, offset, partition, timestamp, topic, value }: DroppedSample): DroppedSample {
  const part = (bytes: Buffer | null) => bytes && Buffer.from(bytes.subarray(0, sampleBytesMax));
  return { topic, partition, offset, timestamp, key: part(key), value: part(value) };
}
