// Copies batches from a cluster's partitions to a sink, which is a standby or a backup. Before it continues a copy in a
// new leader epoch of the source, it compares the copy's last batch with the source's.
//
// A *cursor* tracks the copy of one partition, and cursor.ts has its states. A *slice* is the batches that continue one copy.
import { KafkaError } from "@blumfeld/client";
import { groupBy, mebibyte, rareBranch, sum } from "@blumfeld/core/base";
import { DecompressionProblem, storedBatch } from "@blumfeld/core/compression";
import {
  batchBaseOffset,
  batchOriginalProducerId,
  type RecordBatchView,
  storedDamage,
  wholeSizeAt,
} from "@blumfeld/core/model";
import {
  type Cluster,
  contradicts,
  type Fetched,
  type Fingerprint,
  fingerprintOf,
  keyOf,
  markerOf,
} from "../base/index.ts";
import type { Cursor } from "./cursor.ts";

/** Batches that continue a copy. Without any, the copy's end moves over offsets that the source has deleted. */
export interface Slice {
  readonly cursor: Cursor;
  readonly batches: readonly Buffer[];
  readonly endOffset: number;
  readonly lastBatch: Fingerprint | null;
  readonly hasTransactions: boolean;
  readonly hasCommits: boolean;
}

export interface CopySink {
  /** Stores the slices, and moves their cursors. A cursor that it cannot move gets a failure. */
  append(slices: readonly Slice[]): Promise<void>;
  /**
   * The source has deleted the offsets from the copy's end up to its log start offset. The copy continues when this has
   * resolved.
   */
  onGap(cursor: Cursor): Promise<void>;
}

/** While one request's batches are stored, the next request is already under way. */
const lanesPerLeader = 2;
/** A copy that was complete this recently has little to fetch, and a second lane would only double its requests. */
const keepingUpMs = 500;
const partitionsPerFetch = 500;
const partitionBytesMax = 4 * mebibyte;
/** Enough for the last batch of most partitions. A larger one is read when its partition is the first of a request. */
const comparedBytesMax = 16 * 1024;
const convertedBytesMax = 256 * mebibyte;
/**
 * Kafka counts producer ids up from 0, but some other servers draw them at random. An id above this bound is such a
 * random one, with which no counted id will collide.
 */
const countedProducerIdMax = 2 ** 48;

export class LogCopier {
  /** The highest producer id in the copied batches. */
  producerIdMax = -1;
  copiedBytes = 0;
  readonly #source: Cluster;
  readonly #sink: CopySink;
  /** When each partition was last served, as a count of all servings. */
  readonly #turns = new WeakMap<Cursor, number>();
  #turn = 0;

  constructor(source: Cluster, sink: CopySink) {
    this.#source = source;
    this.#sink = sink;
  }

  /**
   * Reads the high watermarks of the source's partitions into the cursors. The log start offsets are read too: for all
   * with `withStarts`, and otherwise for those that must be compared. Returns the cursors whose leaders have responded,
   * and notes the error in the others.
   */
  async readEnds(cursors: readonly Cursor[], withStarts: boolean): Promise<Cursor[]> {
    const source = this.#source;
    const askedMs = source.clock.wallMs();
    const needingStart = cursors.filter(({ agreedEpoch }) => withStarts || agreedEpoch === null);
    const [starts, ends] = await Promise.all([source.offsets(needingStart, "start"), source.offsets(cursors, "end")]);
    const reached: Cursor[] = [];
    for (const cursor of cursors) {
      const start = starts.get(cursor) ?? cursor.sourceStart;
      const end = ends.get(cursor) ?? -1;
      for (const outcome of [start, end])
        if (outcome instanceof KafkaError) cursor.fail(outcome, source.clock.monotonicMs());
      if (start instanceof KafkaError || end instanceof KafkaError) continue;
      // The two offsets are read at different moments, so the start may have passed this end.
      cursor.sourceStart = Math.min(start, end);
      cursor.sourceEnd = end;
      cursor.sourceEndMs = askedMs;
      reached.push(cursor);
    }
    return reached;
  }

  /**
   * Copies up to the ends that `readEnds` has read. Starts no further request after `untilMs` on the monotonic clock.
   */
  async copy(cursors: readonly Cursor[], untilMs: number): Promise<void> {
    const { clock, topics } = this.#source;
    const nowMs = clock.monotonicMs();
    const ready = cursors.filter(
      (cursor) => topics.get(cursor.topic)?.id === cursor.topicId && cursor.checkEnds(nowMs),
    );
    await this.#skipDeleted(ready);
    const due = this.#prepareFetches(ready);
    // Those that have waited longest go first, so that a long backlog starves nobody.
    due.sort((one, other) => (this.#turns.get(one) ?? 0) - (this.#turns.get(other) ?? 0));
    const queues = [...groupBy(due, (cursor) => this.#source.leaderOf(cursor).leaderId).values()];
    // A leader with a backlog gets several fetch loops, so that one fetches while another stores.
    const lanes = queues.flatMap((queue) => {
      const laneCount = queue.every(isKeepingUp) ? 1 : lanesPerLeader;
      return Array.from({ length: laneCount }, () => this.#runLane(queue, laneCount, untilMs));
    });
    // No lane may still be running when the caller goes on.
    const outcomes = await Promise.allSettled(lanes);
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
    for (const cursor of ready) {
      // The first copy has begun, so from now on it is a loss if the source deletes records that are not copied.
      if (cursor.endOffset >= cursor.sourceStart) cursor.isNew = false;
      if (cursor.agreedEpoch === this.#source.leaderOf(cursor).leaderEpoch) cursor.noteProgress();
    }
  }

  /**
   * Handles the partitions that are empty in the source because it has deleted all their records. No batch will come to
   * move such a copy forward, so a slice without batches moves its end to the source's.
   */
  async #skipDeleted(cursors: readonly Cursor[]): Promise<void> {
    const emptied = cursors.filter(
      ({ endOffset, sourceEnd, sourceStart }) => sourceStart === sourceEnd && sourceEnd > endOffset,
    );
    await this.#append(emptied.map(gapSlice));
  }

  /**
   * Gives the slices to the sink. Before that, it reports each gap where the source has deleted records that were not
   * copied.
   */
  async #append(slices: readonly Slice[]): Promise<void> {
    for (const { batches, cursor } of slices) {
      const firstOffset = batches[0] === undefined ? cursor.sourceEnd : batchBaseOffset(batches[0], 0);
      // Offsets are lost if both the first batch and the source's log begin after the copy's end. A gap inside the log
      // comes from compaction.
      const isLost = Math.min(firstOffset, cursor.sourceStart) > cursor.endOffset;
      // What the source had deleted before a partition's first copy is not a loss.
      if (isLost && !cursor.isNew) await this.#sink.onGap(cursor);
    }
    if (slices.length > 0) await this.#sink.append(slices);
  }

  /**
   * Returns the cursors that need a fetch, because they are behind or have to be compared with the source. A copy that
   * has nothing to compare is marked as agreeing with the source's present epoch.
   */
  #prepareFetches(cursors: readonly Cursor[]): Cursor[] {
    const due: Cursor[] = [];
    for (const cursor of cursors) {
      if (cursor.state === "unlocated") continue;
      const { leaderEpoch } = this.#source.leaderOf(cursor);
      const hasNothingToCompare = cursor.lastBatch === null || cursor.endOffset <= cursor.sourceStart;
      if (hasNothingToCompare) cursor.agree(leaderEpoch);
      if (cursor.agreedEpoch !== leaderEpoch || cursor.behindCount > 0) due.push(cursor);
    }
    return due;
  }

  /** Returns where to fetch for a cursor. If the copy has to be compared first, the fetch begins in its last batch. */
  #positionOf(cursor: Cursor) {
    const { agreedEpoch, endOffset, partition, sourceEnd, sourceStart, topic, topicId } = cursor;
    const mustCompare = agreedEpoch !== this.#source.leaderOf(cursor).leaderEpoch && endOffset > sourceStart;
    const offset = mustCompare ? endOffset - 1 : Math.max(endOffset, sourceStart);
    // A copy that is not behind fetches only to compare one batch, so it asks for little.
    const bytesMax = endOffset < sourceEnd ? partitionBytesMax : comparedBytesMax;
    return { cursor, mustCompare, topic, topicId, partition, offset, bytesMax };
  }

  /**
   * One lane: fetches and stores for the partitions of one leader until the queue is empty or the time is over. The
   * leader's lanes share the queue, and a partition that is still behind goes back into it.
   */
  async #runLane(queue: Cursor[], laneCount: number, untilMs: number): Promise<void> {
    const source = this.#source;
    while (queue.length > 0 && source.clock.monotonicMs() < untilMs) {
      // A lane takes only its share of the queue, so that the other lanes have work too.
      const taken = queue.splice(0, Math.min(partitionsPerFetch, Math.ceil(queue.length / laneCount)));
      const results = await source.fetch(taken.map((cursor) => this.#positionOf(cursor)));
      const slices: Slice[] = [];
      const served: Cursor[] = [];
      const unserved: Cursor[] = [];
      for (const [{ cursor, mustCompare }, fetched] of results) {
        if (fetched instanceof KafkaError) this.#fail(cursor, fetched);
        // The response had no room for a whole batch of this partition.
        else if (wholeSizeAt(fetched.records, 0) < 0) unserved.push(cursor);
        else {
          // `#turns` records the order of service, so that the next round begins with those that waited longest.
          this.#turn++;
          this.#turns.set(cursor, this.#turn);
          const slice = this.#sliceOf(cursor, fetched, mustCompare);
          if (slice !== null) slices.push(slice);
          if (slice !== null || mustCompare) served.push(cursor);
        }
      }
      await this.#append(slices);
      // Partitions that got no batch go to the front of the queue. The exception is the first of the request, which
      // gets a batch whenever the source has one, so asking again now would not help.
      queue.unshift(...unserved.filter((cursor) => cursor !== taken[0]));
      queue.push(...this.#prepareFetches(served.filter(({ agreedEpoch }) => agreedEpoch !== null)));
    }
  }

  /** Notes a failed fetch in the cursor. In any case the copy is compared with the source before it continues. */
  #fail(cursor: Cursor, error: KafkaError): void {
    // The source has deleted or truncated records since its offsets were read. The next round finds out which.
    if (error.code === "OFFSET_OUT_OF_RANGE") cursor.doubt();
    else cursor.fail(error, this.#source.clock.monotonicMs());
  }

  /**
   * Returns the fetched batches that continue the copy, up to the source's end as it was read, or null if there are
   * none. It also notes in the cursor whether the source agrees with the copy or has diverged. `mustCompare` says that
   * the fetch began in the copy's last batch, which must then match the first fetched one.
   */
  #sliceOf(cursor: Cursor, { leaderEpoch, records }: Fetched, mustCompare: boolean): Slice | null {
    const { batches, damage } = wholeBatches(records);
    const [first] = batches;
    if (first === undefined) {
      const message = `${keyOf(cursor)} has a damaged batch at offset ${cursor.endOffset} in the source: ${damage}`;
      this.#fail(cursor, new KafkaError({ code: "CORRUPT_MESSAGE", message, retriable: false }));
      return null;
    }
    // The copy ends between two batches, so a batch across its end is not the one that was copied.
    const isStraddled = first.baseOffset < cursor.endOffset && first.nextOffset > cursor.endOffset;
    if (mustCompare) rareBranch("sim-standby", "a copy is compared with its source");
    const lastCopied = mustCompare ? cursor.lastBatch : null;
    if (isStraddled || (lastCopied !== null && contradicts(lastCopied, fingerprintOf(first), cursor.mayBeCompacted))) {
      cursor.diverge();
      return null;
    }
    cursor.agree(leaderEpoch);
    const newBatches = batches.filter(
      ({ baseOffset, nextOffset }) => nextOffset > cursor.endOffset && baseOffset < cursor.sourceEnd,
    );
    const last = newBatches.at(-1);
    if (last === undefined) {
      // Compaction has removed all that lay between the copy's end and the source's.
      const isGap =
        cursor.endOffset < cursor.sourceEnd && batches.some(({ baseOffset }) => baseOffset >= cursor.sourceEnd);
      if (isGap) noteCompaction(cursor);
      return isGap ? gapSlice(cursor) : null;
    }
    for (const { buffer, position, sizeBytes } of newBatches) {
      // The highest producer id is noted so that the cluster with the copy gives out only higher ones. Huge ids are
      // ignored: other servers choose those at random, and they cannot collide with ids that are counted up.
      const producerId = batchOriginalProducerId(buffer, position);
      if (producerId < countedProducerIdMax) this.producerIdMax = Math.max(this.producerIdMax, producerId);
      this.copiedBytes += sizeBytes;
    }
    const recordCount = sum(newBatches, (batch) => batch.recordCount);
    // Fewer records than offsets show that compaction has removed some, which may have included tombstones.
    if (recordCount < last.nextOffset - cursor.endOffset) noteCompaction(cursor);
    const hasTransactions = newBatches.some(({ isTransactional }) => isTransactional);
    return {
      cursor,
      batches: contiguousBuffers(newBatches),
      endOffset: last.nextOffset,
      lastBatch: fingerprintOf(last),
      hasTransactions,
      hasCommits: hasTransactions && newBatches.some((batch) => markerOf(batch) === "commit"),
    };
  }
}

const isKeepingUp = ({ completeMs, sourceEndMs }: Cursor): boolean =>
  completeMs !== null && sourceEndMs - completeMs <= keepingUpMs;

/**
 * Notes that compaction has removed records before they were copied. That does not count for an empty copy, which has
 * no keys whose tombstones it could miss.
 */
function noteCompaction(cursor: Cursor): void {
  if (cursor.endOffset > 0) cursor.compactedSinceMs ??= cursor.completeMs;
}

/** A slice without batches, which moves the copy's end to the source's. */
const gapSlice = (cursor: Cursor): Slice => ({
  cursor,
  batches: [],
  endOffset: cursor.sourceEnd,
  lastBatch: null,
  hasTransactions: false,
  hasCommits: false,
});

/** The batches up to the first incomplete or damaged one. Messages of the formats before Kafka 0.11 are converted. */
export function wholeBatches(records: Buffer): { batches: RecordBatchView[]; damage: string | null } {
  const batches: RecordBatchView[] = [];
  for (let at = 0; wholeSizeAt(records, at) >= 0; at += wholeSizeAt(records, at)) {
    const batch = storedDamage(records, at) ?? storedBatch(records, at, { outputBytesMax: convertedBytesMax });
    if (typeof batch === "string" || batch instanceof DecompressionProblem) return { batches, damage: String(batch) };
    batches.push(batch);
  }
  return { batches, damage: null };
}

/**
 * Returns the bytes of the batches without copying them, in one buffer for each run of batches that lie side by side.
 */
export function contiguousBuffers(batches: readonly RecordBatchView[]): Buffer[] {
  const runs: { readonly buffer: Buffer; readonly start: number; end: number }[] = [];
  for (const { buffer, position, sizeBytes } of batches) {
    const run = runs.at(-1);
    if (run?.buffer === buffer && run.end === position) run.end += sizeBytes;
    else runs.push({ buffer, start: position, end: position + sizeBytes });
  }
  return runs.map(({ buffer, end, start }) => buffer.subarray(start, end));
}
