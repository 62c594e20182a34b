// Reads the batches around a moment, and finds where each partition ends then, and what its transactions have written.
//
// The *moment* is the point in time that is restored. A *checkpoint* is a file with which the backup had caught up with
// its source. Everything up to the last checkpoint before the moment is restored, and the batches of the next one are
// judged by their timestamps. A *part* is what one transaction has written to one partition.
import { batchOriginalProducerId, type RecordBatchView } from "@blumfeld/core/model";
import { markerOf } from "../base/index.ts";
import type { ExactCheckpoint, TransactionPart } from "./transaction-cut.ts";

/** The point in time that is restored, and the checkpoints around it. */
export interface Moment {
  readonly atMs: number;
  /** The index of the last checkpoint up to that time; -1 if there is none. */
  readonly checkpointIndex: number;
  /** The times of the checkpoints that are read, which reach up to two beyond `checkpointIndex`. */
  readonly checkpointsMs: readonly number[];
  readonly exact?: ExactCheckpoint | null;
  /** The partitions in which jobs keep their positions. Whoever writes there counts as committing offsets. */
  readonly positionLogs?: ReadonlySet<string>;
  /** Where the partitions begin at the last checkpoint. */
  readonly starts?: ReadonlyMap<string, { readonly startOffset: number }>;
}

/** The allowance for clocks that differ, and for the time between a record's timestamp and its writing. */
const slackMs = 60_000;
/**
 * How far a cut may be moved back to find one between two transactions. It bounds the parts that are kept in memory.
 */
const lookBackMs = 300_000;

interface ScannedPartition {
  /** The end of the batches after the last checkpoint that are known to be before the moment; -1 if there are none. */
  endOffset: number;
  /** Whether a batch was seen that may be after the moment. */
  isInDoubt: boolean;
  /** The time of the latest marker, which is the only time in a log that a broker has set. */
  latestMarkerMs: number;
  /** The transactions that are open in the partition, by their producers' ids. */
  readonly open: Map<number, TransactionPart>;
  /** For each producer in `open`, the offset after its last batch. */
  readonly writtenEnds: Map<number, number>;
}

export class MomentScan {
  readonly #moment: Moment;
  readonly #partitions = new Map<string, ScannedPartition>();
  readonly #committed: TransactionPart[] = [];
  /** Each producer's latest part among those that were committed long before the moment. */
  readonly #settled = new Map<number, TransactionPart>();
  readonly #settledBeforeMs: number;
  readonly #offsetProducers: Set<number>;

  constructor(moment: Moment) {
    this.#moment = moment;
    this.#offsetProducers = new Set(moment.exact?.offsetProducers);
    this.#settledBeforeMs = Math.min(moment.atMs, moment.checkpointsMs.at(-1) ?? moment.atMs) - lookBackMs;
  }

  /** The moment's exact checkpoint, with the producers that were found to store positions. */
  get exact(): ExactCheckpoint | null {
    const { exact } = this.#moment;
    return exact ? { ...exact, offsetProducers: this.#offsetProducers } : null;
  }

  /**
   * The parts of transactions that were found, both committed and open. Aborted ones need no decision. Of those that
   * were committed long before the moment (`#settled`), only each producer's latest is kept, to save memory.
   */
  get parts(): TransactionPart[] {
    return [
      ...this.#settled.values(),
      ...this.#committed,
      ...[...this.#partitions.values()]
        .flatMap(({ open }) => [...open.values()])
        .filter((part) => !this.#isDeleted(part)),
    ];
  }

  /**
   * Whether the source has deleted all records of a part that has no marker yet. It may have deleted the marker too,
   * before the backup could copy it, as Streams does in a repartition topic. Such a part only seems to be open.
   */
  #isDeleted({ partition, producerId }: TransactionPart): boolean {
    const startOffset = this.#moment.starts?.get(partition)?.startOffset ?? 0;
    return this.#partitions.get(partition)!.writtenEnds.get(producerId)! <= startOffset;
  }

  /**
   * Returns where a partition ends at the moment, or -1 if it has no batch between the last checkpoint and the moment.
   */
  endOf(partition: string): number {
    return this.#partitions.get(partition)?.endOffset ?? -1;
  }

  /**
   * Takes one batch of the partition `name`, with the index of the checkpoint that first has it. Call this in the order
   * of each log, for all batches of transactions and all batches of the checkpoint after the moment. It advances the
   * partition's end at the moment, and opens, extends or ends the part of the batch's transaction.
   */
  read(name: string, checkpointIndex: number, batch: RecordBatchView): void {
    const partition = this.#partitions.get(name) ?? {
      endOffset: -1,
      isInDoubt: false,
      latestMarkerMs: 0,
      open: new Map(),
      writtenEnds: new Map(),
    };
    this.#partitions.set(name, partition);
    const marker = markerOf(batch);
    if (marker !== null) partition.latestMarkerMs = Math.max(partition.latestMarkerMs, batch.maxTimestamp);
    const { atMs, checkpointsMs, checkpointIndex: lastCheckpoint } = this.#moment;
    // A restore to the very time of a checkpoint takes no later batch, so that it agrees with that one's group offsets.
    const isMomentAtCheckpoint = checkpointsMs[lastCheckpoint] === atMs;
    if (checkpointIndex === lastCheckpoint + 1 && !isMomentAtCheckpoint)
      this.#extendRestoredRange(partition, batch, marker !== null);
    if (!batch.isTransactional) return;
    const producerId = batchOriginalProducerId(batch.buffer, batch.position);
    if (this.#moment.exact && this.#moment.positionLogs?.has(name)) this.#offsetProducers.add(producerId);
    const { maxTimestamp, producerEpoch: epoch } = batch;
    // With transactions v2, a marker's producer epoch is one higher than that of its transaction's records.
    this.#forgetPurged(partition, producerId, marker === null ? epoch : epoch - 1);
    const part = partition.open.get(producerId);
    if (marker !== null) {
      partition.open.delete(producerId);
      partition.writtenEnds.delete(producerId);
      if (part !== undefined && marker === "commit") this.#commit(part, checkpointIndex, batch, partition);
      return;
    }
    if (batch.isControl || batch.recordCount === 0) return;
    if (part !== undefined) {
      partition.writtenEnds.set(producerId, batch.nextOffset);
      part.lastMs = Math.max(part.lastMs, maxTimestamp);
      return;
    }
    // A part that begins long after the moment cannot belong to a transaction that had ended by then, so it is ignored.
    if (checkpointIndex > lastCheckpoint && partition.latestMarkerMs > atMs + slackMs) return;
    partition.writtenEnds.set(producerId, batch.nextOffset);
    partition.open.set(producerId, {
      producerId,
      epoch,
      partition: name,
      firstOffset: batch.baseOffset,
      firstCheckpoint: checkpointIndex,
      firstMs: maxTimestamp,
      lastMs: maxTimestamp,
      commit: null,
    });
  }

  /**
   * Forgets a producer's open part if the source has deleted it, and the producer has gone on to a later epoch. No
   * transaction spans two epochs, so the part's marker was deleted too.
   */
  #forgetPurged({ open, writtenEnds }: ScannedPartition, producerId: number, laterEpoch: number): void {
    const part = open.get(producerId);
    if (part === undefined || part.epoch >= laterEpoch || !this.#isDeleted(part)) return;
    open.delete(producerId);
    writtenEnds.delete(producerId);
  }

  /**
   * Extends the restored range of a partition to include this batch, if it and all earlier batches are known to have
   * been written before the moment. Once a batch's timestamp does not show that, the partition is in doubt, and the
   * range stops growing. Only a transaction marker can lift the doubt, because its time is set by the broker.
   */
  #extendRestoredRange(
    partition: ScannedPartition,
    { maxTimestamp, nextOffset }: RecordBatchView,
    isMarker: boolean,
  ): void {
    const { atMs, checkpointsMs, checkpointIndex } = this.#moment;
    // A timestamp from long before the last checkpoint is the time of an event, and says nothing about its writing.
    const earliestMs = (checkpointsMs[checkpointIndex] ?? Number.NEGATIVE_INFINITY) - slackMs;
    partition.isInDoubt ||= maxTimestamp > atMs || maxTimestamp < earliestMs;
    // A marker that was written before the moment proves that all earlier batches were too. `latestMarkerMs` includes
    // this marker, so the doubt stays if it or an earlier one is after the moment.
    if (isMarker && partition.latestMarkerMs <= atMs) partition.isInDoubt = false;
    if (!partition.isInDoubt) partition.endOffset = nextOffset;
  }

  /**
   * Ends a part with its commit marker. The part is *due*, so the restore may take it, if the marker is before the
   * moment and the backup is certain to have the whole transaction. It is *settled* if it is also so old that it is
   * restored in any case. Only each producer's latest settled part is kept, to save memory.
   */
  #commit(part: TransactionPart, checkpointIndex: number, marker: RecordBatchView, partition: ScannedPartition): void {
    const { checkpointsMs, checkpointIndex: lastCheckpoint, exact } = this.#moment;
    // What was committed by an exact checkpoint is whole, and needs no decision.
    if (exact && checkpointIndex <= exact.checkpointIndex) return;
    const atMs = marker.maxTimestamp;
    const isBeforeMoment = checkpointIndex <= lastCheckpoint || partition.endOffset > marker.baseOffset;
    // The backup has all records of a transaction if another checkpoint follows, or if the marker was written long
    // before the checkpoint that has it. A backup without any checkpoint is restored only if the user accepts losses.
    const isWhole =
      checkpointIndex + 1 < checkpointsMs.length ||
      checkpointsMs.length === 0 ||
      atMs < (checkpointsMs[checkpointIndex] ?? 0) - slackMs;
    const isDue = isBeforeMoment && isWhole;
    part.commit = {
      offset: marker.baseOffset,
      checkpointIndex,
      atMs,
      epoch: marker.producerEpoch,
      isDue,
      isSettled: isDue && atMs < this.#settledBeforeMs && !this.#offsetProducers.has(part.producerId),
    };
    if (!part.commit.isSettled) this.#committed.push(part);
    else if (atMs >= (this.#settled.get(part.producerId)?.commit?.atMs ?? 0)) this.#settled.set(part.producerId, part);
  }
}
