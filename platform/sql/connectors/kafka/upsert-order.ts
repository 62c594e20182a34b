// Keeps the latest row of each key of an `upsert-kafka` table after partitions were added to its topic. Between
// partitions the later timestamp wins, as in batch mode. Where the job cannot know the key's last one, it raises a notice.
import { KeyOrder } from "@blumfeld/connectors/changes";
import { partitionOfKey } from "@blumfeld/core/protocol";
import type { NoticeBoard } from "@blumfeld/service/notices";
import { DefaultPlacement } from "./default-placement.ts";
import { KeyMoves } from "./key-moves.ts";

const sampleCountMax = 1000;

/** For one topic. */
export class UpsertOrder {
  readonly #topic: string;
  readonly #partitionCountOf: () => number;
  readonly #keys = new KeyOrder<number>((a, b) => a < b);
  /** Whether a key lies where Kafka's partitioner never puts it. A key's partition then says nothing about its age. */
  #hasOtherPartitioner = false;
  readonly #defaultPlacement = new DefaultPlacement();
  #moves: KeyMoves | undefined;
  #sampleCount = 0;
  #hasMovedKeys = false;
  #isDoubtful = false;
  #isNoticed = false;

  constructor(topic: string, partitionCountOf: () => number) {
    this.#topic = topic;
    this.#partitionCountOf = partitionCountOf;
  }

  /** `sinceMs`: the time before which an earlier run may have applied the partition's records. */
  onOpened(partition: number, sinceMs: number): void {
    this.#keys.onOpened(partition, sinceMs);
  }

  /** Whether the record is to be applied. */
  admits(record: { readonly key: Uint8Array | null; readonly timestamp: number }, partition: number): boolean {
    const partitionCount = this.#partitionCountOf();
    if (partitionCount === 1) return true;
    const { key, timestamp } = record;
    if (key === null) return true;
    const verdict = this.#keys.judge({ key, partition, position: timestamp, timestamp }, partitionCount);
    this.#moves ??= new KeyMoves();
    this.#hasMovedKeys ||= verdict === "outdated" || this.#moves.hasMoved(key, partition);
    this.#defaultPlacement.onKey(key, partition, partitionCount);
    if (verdict === "unknown") this.#isDoubtful = true;
    // Every key once belonged to partition 0, so only the others show which partitioner has written the topic.
    if (partition > 0 && this.#sampleCount < sampleCountMax) {
      this.#sampleCount++;
      this.#hasOtherPartitioner ||= !hasBelongedTo(key, partition, partitionCount);
    }
    return verdict !== "outdated";
  }

  /**
   * Call this after each batch. It raises the notice once in a run, so that it can be dismissed, and withdraws it if
   * another partitioner turns out to explain it. Returns null if there is nothing to store.
   */
  store(board: Pick<NoticeBoard, "raise"> & Partial<NoticeBoard>): Promise<void> | null {
    const isExplained = this.#hasOtherPartitioner && !this.#defaultPlacement.isLikely && !this.#hasMovedKeys;
    const isDue = this.#isDoubtful && !isExplained;
    if (isDue === this.#isNoticed) return null;
    this.#isNoticed = isDue;
    const subject = `order:${this.#topic}`;
    if (!isDue) return board.withdraw?.(subject) ?? null;
    const text =
      `Keys of ${this.#topic} have changed their partition, as when partitions are added or producers use ` +
      "different partitioners, so the results may have an " +
      "older row of a key. Compare them with a query in batch mode, and write the latest rows to the topic again.";
    return board.raise({ subject, kind: "doubtful", text });
  }
}

/** Whether the key belongs to this partition, or did when the topic had fewer. */
function hasBelongedTo(key: Uint8Array, partition: number, partitionCount: number): boolean {
  for (let count = partition + 1; count <= partitionCount; count++)
    if (partitionOfKey(key, count) === partition) return true;
  return false;
}
