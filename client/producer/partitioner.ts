// Chooses a record's partition. Records with a key: by the murmur2 hash of Kafka's Java client, so that all clients choose the same partition. Records without
// a key: the topic's sticky partition, which changes after about `batchBytes`. The adaptive choice of a sticky partition prefers short queues (KIP-794).
// Allocates nothing per record.
import type { Random } from "@blumfeld/core/base";
import { partitionOfKey } from "@blumfeld/core/protocol";
import type { Bytes, ProducerRecord } from "../base/records.ts";

/** A program's own function that chooses a record's partition. If it returns null, the default partitioner chooses. */
export type Partitioner = (record: ProducerRecord, partitionCount: number) => number | null;

const scratch = Buffer.allocUnsafeSlow(256);
/**
 * Views of `scratch`, the memory in which the text of a key is encoded for hashing. There is one view for each length, so that hashing a key creates no object.
 */
const scratchViews: Buffer[] = [];

/** The partition of a key. Text is hashed as UTF-8. */
export function partitionOf(key: string | Uint8Array, partitionCount: number): number {
  if (typeof key !== "string") return partitionOfKey(key, partitionCount);
  const { length } = key;
  if (length > scratch.length / 3) return partitionOfKey(Buffer.from(key), partitionCount);
  let index = 0;
  for (; index < length; index++) {
    const code = key.charCodeAt(index);
    if (code > 0x7f) break;
    scratch[index] = code;
  }
  const byteLength = index === length ? length : scratch.write(key);
  scratchViews[byteLength] ??= scratch.subarray(0, byteLength);
  return partitionOfKey(scratchViews[byteLength], partitionCount);
}

export interface PartitionLoad {
  /** Whether the partition has a leader to send to. */
  readonly hasLeader: boolean;
  /** Whether the leader is in the producer's rack. If any partition's is, only those are chosen. */
  readonly isNear?: boolean;
  /** The number of batches that wait to be sent to the partition. The adaptive choice prefers partitions with few of them. */
  readonly queueLength: number;
}

/** The partition for a topic's records without keys. */
export class StickyPartition {
  readonly #random: Random;
  readonly #batchBytes: number;
  readonly #adaptive: boolean;
  #partition = -1;
  #bytes = 0;

  constructor(random: Random, batchBytes: number, adaptive: boolean) {
    this.#random = random;
    this.#batchBytes = batchBytes;
    this.#adaptive = adaptive;
  }

  /** The current partition; -1: call `choose` for the next record. */
  current(partitionCount: number): number {
    return this.#partition < partitionCount ? this.#partition : -1;
  }

  /** After how many more bytes the partition changes at the latest. */
  get bytesLeft(): number {
    return this.#partition < 0 ? 0 : this.#batchBytes * 2 - this.#bytes;
  }

  /** Chooses the topic's next sticky partition, which gets the next records without a key. */
  choose(partitionCount: number, loadOf: (partition: number) => PartitionLoad): number {
    this.#partition = this.#draw(partitionCount, loadOf);
    return this.#partition;
  }

  /**
   * Counts the bytes of a record that was added to the current partition. The next record goes to another partition if at least `batchBytes` bytes were added
   * and this record has begun a new batch (`closedBatch`), or if twice as many bytes were added.
   */
  added(bytes: number, closedBatch: boolean): void {
    this.#bytes += bytes;
    const isEnough = this.#bytes >= this.#batchBytes && closedBatch;
    if (!isEnough && this.#bytes < this.#batchBytes * 2) return;
    this.#partition = -1;
    this.#bytes = 0;
  }

  /** Chooses one of the partitions that have a leader, at random: either each is equally likely, or those with short queues are more likely. */
  #draw(partitionCount: number, loadOf: (partition: number) => PartitionLoad): number {
    const candidates: number[] = [];
    const queues: number[] = [];
    let longest = 0;
    let hasNear = false;
    for (let partition = 0; partition < partitionCount; partition++) {
      const load = loadOf(partition);
      if (!load.hasLeader || (hasNear && load.isNear !== true)) continue;
      if (load.isNear === true && !hasNear) {
        hasNear = true;
        candidates.length = 0;
        queues.length = 0;
        longest = 0;
      }
      candidates.push(partition);
      queues.push(load.queueLength);
      longest = Math.max(longest, load.queueLength);
    }
    if (candidates.length === 0) return this.#random.uint32() % partitionCount;
    if (!this.#adaptive || longest === 0) return candidates[this.#random.uint32() % candidates.length]!;
    // Each partition's weight is 1 plus the number of batches by which its queue is shorter than the longest one. So even the partition with the longest queue
    // may be chosen.
    let total = 0;
    for (const length of queues) total += longest + 1 - length;
    let point = this.#random.uint32() % total;
    for (let index = 0; index < candidates.length; index++) {
      point -= longest + 1 - queues[index]!;
      if (point < 0) return candidates[index]!;
    }
    return candidates[candidates.length - 1]!;
  }
}

export function hasKey(key: Bytes | undefined): key is string | Uint8Array {
  return key !== undefined && key !== null;
}
