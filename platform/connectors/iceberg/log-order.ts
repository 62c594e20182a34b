// Merges the partitions of each topic into the order of the database's log. After partitions were added, one key has
// changes in two of them, and a consumer gets the partitions in any order. A record is handed on when every other
// partition has a later one waiting, or has nothing more to read. So each commit covers exactly the changes up to some
// point in the log, and a restart needs nothing but the offsets.
import type { SinkRecord, TopicPartition } from "@blumfeld/connect";
import { assert, BinaryHeap, mebibyte } from "@blumfeld/core/base";
import { parquetSizeOf } from "@blumfeld/file-formats/parquet";
import { isTruncate, type LogPosition, operationOf, positionOf, resyncIdOf } from "../base/log-position.ts";
import { resyncRowCountOf } from "../base/resync-end.ts";
import { orderOf } from "./follow/change-order.ts";
import { gapsRepairedBy } from "./follow/repaired-gaps.ts";
import { DecodedJson } from "./records/decoded-json.ts";
import type { Context } from "./table-sink.ts";

/** A record with its position in the database's log. */
export interface PositionedRecord {
  readonly record: SinkRecord;
  /** A tombstone has that of the deletion before it. Null for other records without an envelope. */
  readonly position: LogPosition | null;
  /** For a truncate: the fingerprints of the gaps that it repairs. */
  readonly gaps?: readonly string[];
  /** Set for the row that ends a resync. */
  readonly isLastRow?: true;
}

interface Queue {
  readonly partition: TopicPartition;
  waiting: PositionedRecord[];
  /** The index of the first record that still waits. */
  first: number;
  /** The offset after the last record that was added. */
  end: number;
  /** The position of the last record if that was a deletion. The tombstone after it gets the same. */
  deletion: LogPosition | null;
  /** Whether the partition has records that the task has not got yet. */
  hasUnread: boolean;
  isPaused: boolean;
}

/** A partition is paused when this many of its records wait, or when their values are this large. */
const waitingMax = 500;
export const waitingBytesMax = 4 * mebibyte;

const sizeOf = ({ first, waiting }: Queue): number => waiting.length - first;

const valueBytesOf = ({ value }: SinkRecord): number =>
  value instanceof DecodedJson ? value.byteCount : parquetSizeOf(value);

const isLoneTombstone = ({ position, record }: PositionedRecord): boolean => position === null && record.value === null;

/** Whether `last` ends a resync, and the other record belongs to that or was sent before, so that rows may follow it. */
const endsAfter = ({ isLastRow, record: last }: PositionedRecord, { record }: PositionedRecord): boolean =>
  isLastRow === true && (resyncIdOf(record) === resyncIdOf(last) || (record.timestamp ?? 0) < (last.timestamp ?? 0));

/**
 * Whether one record is to be applied before another. The last row of a resync waits for all its other rows. Otherwise
 * the first of these rules that tells them apart decides:
 *
 * 1. The earlier position in the database's log is first. At the same position, a truncate is first.
 * 2. The earlier timestamp is first.
 * 3. A lone tombstone is first. It has no position, because its deletion was read before a restart of the task, and so
 *    came before all records that still wait.
 * 4. The lower partition is first.
 */
function isBefore(one: PositionedRecord, other: PositionedRecord): boolean {
  if (endsAfter(one, other)) return false;
  if (endsAfter(other, one)) return true;
  const order = orderOf(one.position, other.position);
  if (order !== null && order !== 0) return order < 0;
  if (order === 0 && isTruncate(one.record) !== isTruncate(other.record)) return isTruncate(one.record);
  const timeDifferenceMs = (one.record.timestamp ?? 0) - (other.record.timestamp ?? 0);
  if (timeDifferenceMs !== 0) return timeDifferenceMs < 0;
  if (isLoneTombstone(one) && other.position !== null) return true;
  if (isLoneTombstone(other) && one.position !== null) return false;
  return one.record.original.partition < other.record.original.partition;
}

export class LogOrder {
  readonly #context: Context;
  /** By topic and partition. */
  readonly #topics = new Map<string, Map<number, Queue>>();
  /** Only a record that has to wait for a later `put` is measured, and only once. */
  readonly #sizes = new WeakMap<SinkRecord, number>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Drops all records, and begins again with these partitions. */
  reset(partitions: readonly TopicPartition[]): void {
    const queues = [...this.#topics.values()].flatMap((some) => [...some.values()]);
    const wasPaused = ({ partition, topic }: TopicPartition) => this.#topics.get(topic)?.get(partition)?.isPaused;
    if (queues.some(({ isPaused }) => isPaused)) this.#context.resume(partitions.filter(wasPaused));
    this.#topics.clear();
    for (const partition of partitions) {
      const queue = { partition, waiting: [], first: 0, end: 0, deletion: null, hasUnread: false, isPaused: false };
      const ofTopic = this.#topics.get(partition.topic) ?? new Map<number, Queue>();
      ofTopic.set(partition.partition, queue);
      this.#topics.set(partition.topic, ofTopic);
    }
  }

  /** Whether records of the partition wait for those of another. */
  holds({ partition, topic }: TopicPartition): boolean {
    const queue = this.#topics.get(topic)?.get(partition);
    return queue !== undefined && sizeOf(queue) > 0;
  }

  /**
   * Takes the records of a `put`, and returns those whose turn has come. It ignores records that it has had. In a topic
   * with several partitions, it first asks which of them have unread records, because these might come first.
   */
  async next(records: readonly SinkRecord[]): Promise<PositionedRecord[]> {
    for (const record of records) this.#add(record);
    const topicsWithRecords = [...this.#topics.values()]
      .map((queues) => [...queues.values()])
      .filter((queues) => queues.some((queue) => sizeOf(queue) > 0));
    await this.#findUnread(topicsWithRecords.filter((queues) => queues.length > 1).flat());
    const ready: PositionedRecord[] = [];
    for (const queues of topicsWithRecords) {
      merge(queues, ready);
      for (const queue of queues) this.#trimQueue(queue);
    }
    return ready;
  }

  /**
   * Appends a record to its partition's queue, unless the queue has had it. A tombstone has no position in the
   * database's log, so it takes that of the deletion ("d") before it. A truncate ("t") carries the `gaps`, the warnings
   * about lost records that it makes obsolete.
   */
  #add(record: SinkRecord): void {
    const { offset, partition, topic } = record.original;
    const queues = this.#topics.get(topic);
    const queue = queues?.get(partition);
    assert(queues !== undefined && queue !== undefined, "records come only from the partitions that the task has");
    if (offset < queue.end) return;
    const position = record.value === null ? queue.deletion : positionOf(record.value);
    const operation = operationOf(record.value);
    queue.deletion = operation === "d" ? position : null;
    queue.end = offset + 1;
    if (operation === "r" && resyncRowCountOf(record) !== null)
      queue.waiting.push({ record, position, isLastRow: true });
    else if (operation !== "t") queue.waiting.push({ record, position });
    else queue.waiting.push({ record, position, gaps: gapsRepairedBy(record, this.#context.notices, queues.size) });
  }

  /**
   * Asks the worker which of the partitions have more to read. If that fails while the task is stopping, all are
   * assumed to have more, which holds the waiting records back instead of risking a wrong order.
   */
  async #findUnread(queues: readonly Queue[]): Promise<void> {
    const { signal, worker } = this.#context;
    if (queues.length === 0 || worker?.hasUnread === undefined) return;
    const answers = await worker.hasUnread(queues.map(({ partition }) => partition)).catch((error: unknown) => {
      if (!signal.aborted) throw error;
      return queues.map(() => true);
    });
    for (const [at, queue] of queues.entries()) queue.hasUnread = answers[at]!;
  }

  /** Frees the records that were handed on, and pauses or resumes the partition by how much still waits. */
  #trimQueue(queue: Queue): void {
    if (queue.first > 0) {
      queue.waiting = queue.waiting.slice(queue.first);
      queue.first = 0;
    }
    const isFull = sizeOf(queue) >= waitingMax || this.#bytesOf(queue) >= waitingBytesMax;
    if (isFull === queue.isPaused) return;
    queue.isPaused = isFull;
    if (isFull) this.#context.pause([queue.partition]);
    else this.#context.resume([queue.partition]);
  }

  #bytesOf({ waiting }: Queue): number {
    let bytes = 0;
    for (const { record } of waiting) {
      const size = this.#sizes.get(record) ?? valueBytesOf(record);
      this.#sizes.set(record, size);
      bytes += size;
    }
    return bytes;
  }
}

/**
 * Moves the waiting records of one topic's partitions to `ready`, in the order of the database's log. It stops when a
 * partition has none waiting but has unread ones, because these might come first.
 */
function merge(queues: readonly Queue[], ready: PositionedRecord[]): void {
  // Only queues with a waiting record are in the heap.
  const heads = new BinaryHeap<Queue>((one, other) => isBefore(one.waiting[one.first]!, other.waiting[other.first]!));
  for (const queue of queues) {
    if (sizeOf(queue) > 0) heads.push(queue);
    else if (queue.hasUnread) return;
  }
  while (true) {
    const queue = heads.pop();
    if (queue === undefined) return;
    ready.push(queue.waiting[queue.first]!);
    queue.first++;
    if (sizeOf(queue) > 0) heads.push(queue);
    else if (queue.hasUnread) return;
  }
}
