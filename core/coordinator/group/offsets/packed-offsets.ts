// Stores the offsets of one topic's partitions as rows of numbers in one array. Otherwise a coordinator with a million offsets would have a million objects,
// which every garbage collection must visit. An object is created only when an offset is read. Offsets with metadata or an expiry time cannot be stored here.
import type { Uuid } from "../../../base/index.ts";
import type { StoredOffset } from "./offset-store.ts";

/** The numbers in one row: partition, offset, leader epoch, commit timestamp, and `order` (see StoredOffset). */
const rowLength = 5;

export class PackedOffsets {
  readonly topicId: Uuid;
  /** The committed offsets, sorted by partition. Each offset takes `rowLength` consecutive numbers. */
  private readonly numbers: number[] = [];

  constructor(topicId: Uuid) {
    this.topicId = topicId;
  }

  get size(): number {
    return this.numbers.length / rowLength;
  }

  canHold({ expireTimestampMs, metadata, offset, topicId }: StoredOffset): boolean {
    return (
      metadata === "" && expireTimestampMs === -1 && topicId === this.topicId && Number.isSafeInteger(Number(offset))
    );
  }

  /** The index in `numbers` at which the partition's row begins, or at which it would have to be inserted. */
  private positionOf(partition: number): number {
    const { numbers } = this;
    const end = numbers.length;
    if (end === 0 || partition > numbers[end - rowLength]!) return end;
    // Usually the array has a row for every partition of the topic, so the partition's number is also the number of its row.
    if (numbers[partition * rowLength] === partition) return partition * rowLength;
    let low = 0;
    let high = end / rowLength;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (numbers[middle * rowLength]! < partition) low = middle + 1;
      else high = middle;
    }
    return low * rowLength;
  }

  get(partition: number): StoredOffset | undefined {
    const at = this.positionOf(partition);
    return this.numbers[at] === partition ? this.rowAt(at) : undefined;
  }

  has(partition: number): boolean {
    return this.numbers[this.positionOf(partition)] === partition;
  }

  private rowAt(at: number): StoredOffset {
    const { numbers, topicId } = this;
    return {
      offset: BigInt(numbers[at + 1]!),
      leaderEpoch: numbers[at + 2]!,
      metadata: "",
      commitTimestampMs: numbers[at + 3]!,
      expireTimestampMs: -1,
      topicId,
      order: numbers[at + 4]!,
    };
  }

  /** Stores the partition's offset. Call this only if `canHold` returned true for the offset. */
  set(partition: number, { commitTimestampMs, leaderEpoch, offset, order }: StoredOffset): void {
    this.setRow(partition, Number(offset), leaderEpoch, commitTimestampMs, order);
  }

  /** Like `set`, but takes the values as arguments, so that the caller need not create an object. The offset must be for this object's topic id. */
  setRow(partition: number, offset: number, leaderEpoch: number, commitTimestampMs: number, order: number): void {
    const { numbers } = this;
    const at = this.positionOf(partition);
    if (at === numbers.length) {
      numbers.push(partition, offset, leaderEpoch, commitTimestampMs, order);
      return;
    }
    if (numbers[at] !== partition) numbers.splice(at, 0, partition, 0, 0, 0, 0);
    numbers[at + 1] = offset;
    numbers[at + 2] = leaderEpoch;
    numbers[at + 3] = commitTimestampMs;
    numbers[at + 4] = order;
  }

  delete(partition: number): void {
    const at = this.positionOf(partition);
    if (this.numbers[at] === partition) this.numbers.splice(at, rowLength);
  }

  *[Symbol.iterator](): Generator<[number, StoredOffset]> {
    // The next row is found by its partition, not by its position, because the caller may delete rows during the iteration.
    for (let at = 0; at < this.numbers.length;) {
      const partition = this.numbers[at]!;
      yield [partition, this.rowAt(at)];
      at = this.positionOf(partition);
      if (this.numbers[at] === partition) at += rowLength;
    }
  }
}
