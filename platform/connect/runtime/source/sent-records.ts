// Decides which source offsets may be stored: an offset only when Kafka has every record of its source partition up to there. Does no IO: the task reports what
// it has sent, what is acknowledged, and whether a flush has stored the offsets.
//
// Records are counted by batch. An offset may therefore wait for other records of its batch, but a batch of thousands costs no more than one of a few.
import type { SourceOffset } from "../../api/connector.ts";
import type { Position, SourceRecord } from "../../api/record.ts";
import { positionKey } from "./position-text.ts";

/** Source records that were sent to Kafka together. Their number is counted, and they are acknowledged as a whole. */
export interface SentBatch {
  readonly recordCount: number;
  readonly partitions: readonly SourcePartition[];
  isAcknowledged: boolean;
}

interface SourcePartition {
  readonly key: string;
  readonly partition: Position;
  /**
   * The batches with records of this partition, oldest first, each with the offset of its last record in this partition. A batch is removed when Kafka has
   * acknowledged it and all older ones.
   */
  readonly waiting: { readonly batch: SentBatch; readonly offset: Position }[];
}

export class SentRecords {
  readonly #partitions = new Map<string, SourcePartition>();
  /** Source offsets that may be stored, because Kafka has the records up to them, and that are not stored yet. */
  #storable = new Map<string, SourceOffset>();
  /** The offsets that a flush is storing now. Null while no flush is in progress. */
  #inFlush: ReadonlyMap<string, SourceOffset> | null = null;
  #recordCount = 0;

  /** The number of records that are not acknowledged. */
  get recordCount(): number {
    return this.#recordCount;
  }

  /** Call this with the records of a poll before any of them is sent. */
  add(records: readonly SourceRecord[]): SentBatch {
    const partitions: SourcePartition[] = [];
    const batch: SentBatch = { recordCount: records.length, partitions, isAcknowledged: false };
    this.#recordCount += records.length;
    const offsets = new Map<SourcePartition, Position>();
    let given: Position | null = null;
    let current: SourcePartition | null = null;
    for (const record of records) {
      // `#partitionOf` has to convert the source partition to text, which takes time. Most connectors use one and the same object in all records of a source
      // partition. So call it only when a record has another object than the record before.
      if (current === null || record.sourcePartition !== given) {
        given = record.sourcePartition;
        current = this.#partitionOf(given);
      }
      offsets.set(current, record.sourceOffset);
    }
    for (const [partition, offset] of offsets) {
      partitions.push(partition);
      partition.waiting.push({ batch, offset });
    }
    return batch;
  }

  /** Call this when Kafka has acknowledged all records of the batch. Records that a transform has dropped, or that were skipped, need no acknowledgement. */
  acknowledge(batch: SentBatch): void {
    if (batch.isAcknowledged) return;
    batch.isAcknowledged = true;
    this.#recordCount -= batch.recordCount;
    for (const partition of batch.partitions) {
      const { key, waiting } = partition;
      const open = waiting.findIndex((sent) => !sent.batch.isAcknowledged);
      const done = waiting.splice(0, open < 0 ? waiting.length : open);
      const last = done.at(-1);
      if (last !== undefined) this.#storable.set(key, { partition: partition.partition, offset: last.offset });
      if (waiting.length === 0) this.#partitions.delete(key);
    }
  }

  /** The offsets to store now; null if there are none, or if a flush is still in progress. Call `endFlush` when it is over. */
  beginFlush(): readonly SourceOffset[] | null {
    if (this.#inFlush !== null || this.#storable.size === 0) return null;
    this.#inFlush = this.#storable;
    this.#storable = new Map();
    return [...this.#inFlush.values()];
  }

  /** Ends a flush of source offsets. If they were not stored, the next flush has them again, unless newer ones have taken their place. */
  endFlush(isStored: boolean): void {
    const inFlush = this.#inFlush;
    this.#inFlush = null;
    if (inFlush !== null && !isStored) this.#storable = new Map([...inFlush, ...this.#storable]);
  }

  #partitionOf(partition: Position): SourcePartition {
    const key = positionKey(partition);
    let found = this.#partitions.get(key);
    if (found === undefined) {
      found = { key, partition, waiting: [] };
      this.#partitions.set(key, found);
    }
    return found;
  }
}
