// Serves fetches of records that are only in remote storage (KIP-405). A fetch gets the bytes that are in memory, without waiting. For the rest, this class
// starts a read and the fetch waits. When the bytes have arrived, the partition wakes the fetch. It also reads ahead.
import { RecentMap, type Timers } from "@blumfeld/core/base";
import { DamagedSegment, type LogSlice, type PartitionLog, type ReadOptions } from "@blumfeld/core/log";
import { decodeProducerSnapshotEntries } from "@blumfeld/core/log/inspect";
import { type Offset, type ProducerId, RecordBatchBuilder } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import {
  type AbortedRange,
  abortedWithin,
  findBatch,
  indexOf,
  type RemoteBatch,
  type RemoteNeed,
  type RemoteSearch,
  type RemoteSegment,
  type RemoteSegments,
  remoteKey,
  remotePieceBytes,
  skippedEnd,
} from "@blumfeld/core/tiering";
import type { Partition } from "../partition/partition.ts";
import type { RemoteReadOutcome } from "../partition/partition-remote.ts";
import { type RemoteFiles, thinnedIntervalBytes } from "./remote-files.ts";
import type { RemoteLogMetadata } from "./remote-log-metadata.ts";

/** How many downloads are made in advance, before any fetch needs them. */
const rangesAhead = 2;
/** The search for a partition's next batch begins at an entry of the index, which may be this far back. */
const searchedBackBytes = 2 * thinnedIntervalBytes;
const foundBatchesMax = 4096;
/**
 * A fetch may have to wait for the metadata of remote segments, or for room in the queue of remote reads. No event says when this wait is over, so the fetch is
 * woken after this time and tries again.
 */
const lookAgainMs = 50;

export interface RemoteReadsParts {
  readonly files: RemoteFiles;
  readonly metadata: RemoteLogMetadata;
  readonly timers: Timers;
  readonly onFailure: (partition: Partition, error: unknown) => void;
}

export class RemoteReads {
  private readonly parts: RemoteReadsParts;
  private readonly wokenLater = new Set<Partition>();
  /**
   * The pieces that wake their partition when they arrive. A woken fetch asks for all its partitions again, so without
   * this, each arrival would double the number of wake-ups.
   */
  private readonly waking = new Set<string>();
  /** A fetch that has to wait asks for its offset again. By then the earlier records, at which the search began, may be evicted. */
  private readonly foundBatches = new RecentMap<string, RemoteBatch>(foundBatchesMax);

  constructor(parts: RemoteReadsParts) {
    this.parts = parts;
  }

  /** Reads records that are only in remote storage. `isReadCommitted`: the response must list the aborted transactions. */
  read(partition: Partition, from: Offset, options: ReadOptions, isReadCommitted: boolean): RemoteReadOutcome {
    const log = partition.log!;
    const remote = this.parts.metadata.segmentsOf(partition.topicId, partition.index);
    if (remote === null) return this.wakeLater(partition);
    const place = remote.find(from, log.leaderEpochs);
    // No segment in remote storage has this offset any more: the leader is about to raise the log start offset.
    if (place === null) return ErrorCode.OFFSET_OUT_OF_RANGE;
    if (place.segment.isSkipped === true) return this.readAfterGap(partition, remote, from, options, isReadCommitted);
    const upTo = Math.min(place.endOffset, options.upTo);
    const search = this.parts.files.runNow(
      this.locate(place.segment, remote, log, { from, upTo, options, isReadCommitted }),
    );
    if ("found" in search) return search.found ?? ErrorCode.OFFSET_OUT_OF_RANGE;
    if (search.missing === "failed") return ErrorCode.KAFKA_STORAGE_ERROR;
    return this.readAsync(partition, search.missing);
  }

  /** Returns the records after skipped segments, so that consumers see a gap in the offsets, as after compaction. */
  private readAfterGap(
    partition: Partition,
    remote: RemoteSegments,
    from: Offset,
    options: ReadOptions,
    isReadCommitted: boolean,
  ): RemoteReadOutcome {
    const log = partition.log!;
    const next = Math.min(skippedEnd(remote, from, log.leaderEpochs), log.localLogStartOffset) as Offset;
    if (next >= options.upTo) return emptyBatch(from, options.upTo);
    const outcome = log.read(next, options);
    if (outcome.kind === "tiered") return this.read(partition, next, options, isReadCommitted);
    return outcome.kind === "slice" ? outcome : emptyBatch(from, next);
  }

  private *locate(
    segment: RemoteSegment,
    remote: RemoteSegments,
    log: PartitionLog,
    wanted: { from: Offset; upTo: number; options: ReadOptions; isReadCommitted: boolean },
  ): RemoteSearch<LogSlice | null> {
    const { from, isReadCommitted, options, upTo } = wanted;
    const first = yield* this.batchWith(segment, from);
    if (first === null || first.baseOffset >= upTo) return null;
    const last = upTo >= segment.endOffset ? null : yield* this.batchWith(segment, upTo);
    const end = last?.position ?? segment.sizeBytes;
    const room = options.minOneBatch ? Math.max(options.bytesMax, first.sizeBytes) : options.bytesMax;
    const { records } = this.parts.files;
    records.pass(segment, first.position - searchedBackBytes);
    const pieces: Buffer[] = [];
    const firstPiece = Math.floor(first.position / remotePieceBytes);
    let readEnd = first.position;
    for (let piece = firstPiece; readEnd < Math.min(first.position + room, end); piece++) {
      const need: RemoteNeed = { segment, suffix: ".log", piece };
      // The first batch of the result must be complete, so the pieces of the segment that contain it are downloaded if necessary. Later pieces are added only
      // if they are already in memory.
      const isNeeded = piece * remotePieceBytes < first.position + first.sizeBytes;
      const ready = isNeeded ? yield need : this.parts.files.peek(need);
      if (!Buffer.isBuffer(ready)) break;
      pieces.push(ready);
      readEnd = piece * remotePieceBytes + ready.length;
      if (ready.length < remotePieceBytes) break;
    }
    this.readAhead(segment, firstPiece + Math.max(0, pieces.length - 1), remote, log);
    const aborted = isReadCommitted ? yield* abortedOf(segment, remote, log, from) : [];
    const sizeBytes = Math.min(room, end - first.position, readEnd - first.position);
    // The next fetch goes to another segment.
    if (first.position + sizeBytes === end) records.pass(segment, end);
    return {
      kind: "slice",
      file: fileOf(remoteKey(segment, ".log"), pieces, firstPiece * remotePieceBytes),
      position: first.position,
      sizeBytes,
      firstBatchOffset: first.baseOffset,
      isFirstBatchWhole: sizeBytes >= first.sizeBytes,
      isRecent: true,
      abortedTransactions: (start, stop) => aborted.filter((one) => one.firstOffset < stop && one.lastOffset >= start),
    };
  }

  private *batchWith(segment: RemoteSegment, offset: number): RemoteSearch<RemoteBatch | null> {
    const key = `${segment.id}:${offset}`;
    const batch = this.foundBatches.get(key) ?? (yield* findBatch(segment, offset));
    if (batch !== null) this.foundBatches.set(key, batch);
    return batch;
  }

  /** Reads what follows `piece`, also in the next segments. A failure is reported when a fetch needs that part. */
  private readAhead(segment: RemoteSegment, piece: number, remote: RemoteSegments, log: PartitionLog): void {
    const { files } = this.parts;
    let left = files.records.readAhead(segment, piece, rangesAhead);
    for (let last = segment; left > 0 && last.endOffset < log.localLogStartOffset;) {
      const next = remote.find(last.endOffset, log.leaderEpochs)?.segment;
      if (next === undefined || next.isSkipped === true || files.queue.waitingCount > 0) return;
      const index: RemoteNeed = { segment: next, suffix: ".index", piece: 0 };
      if (files.peek(index) === null) files.load(index).catch(() => undefined);
      left = files.records.readAhead(next, -1, left);
      last = next;
    }
  }

  private readAsync(partition: Partition, need: RemoteNeed): "later" {
    const { files, onFailure } = this.parts;
    const key = `${need.segment.id}${need.suffix}${need.piece}`;
    if (this.waking.has(key)) return "later";
    if (files.queue.isFull) return this.wakeLater(partition);
    this.waking.add(key);
    const wake = (): void => {
      this.waking.delete(key);
      partition.wakeFetches();
    };
    files.load(need).then(wake, (error: unknown) => {
      onFailure(partition, error);
      wake();
    });
    return "later";
  }

  private wakeLater(partition: Partition): "later" {
    if (this.wokenLater.has(partition)) return "later";
    this.wokenLater.add(partition);
    this.parts.timers.after(lookAgainMs, () => {
      this.wokenLater.delete(partition);
      partition.wakeFetches();
    });
    return "later";
  }
}

/**
 * Finds aborted transactions. An abort marker may be in a later segment than the aborted records. So the search continues in later segments, until the index of
 * one of them says that all transactions have been found.
 */
function* abortedOf(
  segment: RemoteSegment,
  remote: RemoteSegments,
  log: PartitionLog,
  from: Offset,
): RemoteSearch<AbortedRange[]> {
  const upTo = segment.endOffset;
  const found: AbortedRange[] = [];
  let next: RemoteSegment | undefined = remote.hasAborted ? segment : undefined;
  let intact = segment;
  while (next !== undefined) {
    if (next.isSkipped !== true) intact = next;
    else if (next.hasAborted) return [...found, ...(yield* openAtEndOf(intact))];
    if (next.hasAborted) {
      const { isComplete, transactions } = abortedWithin(yield* indexOf(next, ".txnindex"), from, upTo);
      found.push(...transactions);
      if (isComplete) return found;
    }
    next = remote.find(next.endOffset, log.leaderEpochs)?.segment;
  }
  // A segment that is both local and remote lists its aborted transactions in both places: duplicates are left out.
  for (const one of log.abortedTransactions(from, upTo))
    if (!found.some(({ firstOffset, producerId }) => firstOffset === one.firstOffset && producerId === one.producerId))
      found.push({ ...one, lastOffset: Number.POSITIVE_INFINITY });
  return found;
}

/**
 * The transactions that are open at a segment's end, as if they were aborted. How they ended is lost with the skipped
 * segment after it, and aborted records must never pass for committed ones.
 */
function* openAtEndOf(segment: RemoteSegment): RemoteSearch<AbortedRange[]> {
  const producers = decodeProducerSnapshotEntries(yield* indexOf(segment, ".snapshot"));
  if (producers === null) throw new DamagedSegment(remoteKey(segment, ".snapshot"), 0, segment.startOffset);
  return producers
    .filter(({ transactionFirstOffset }) => transactionFirstOffset >= 0)
    .map(({ producerId, transactionFirstOffset }) => ({
      producerId: producerId as ProducerId,
      firstOffset: transactionFirstOffset as Offset,
      lastOffset: Number.POSITIVE_INFINITY,
    }));
}

/** A batch without records, which moves a consumer to `end` although no record follows yet. */
function emptyBatch(from: Offset, end: number): LogSlice {
  const lastOffsetDelta = Math.min(end - from, 2 ** 31) - 1;
  const batch = new RecordBatchBuilder({ bytesInitial: 0 }).build({ baseOffset: from, lastOffsetDelta });
  return {
    kind: "slice",
    file: fileOf("skipped records", [batch], 0),
    position: 0,
    sizeBytes: batch.length,
    firstBatchOffset: from,
    isFirstBatchWhole: true,
    isRecent: true,
    abortedTransactions: () => [],
  };
}

/** Presents consecutive pieces of a segment as a file. The first piece begins at position `start` of the segment. */
function fileOf(path: string, pieces: readonly Buffer[], start: number): LogSlice["file"] {
  const read = (target: Uint8Array, position: number): number => {
    let written = 0;
    let at = start;
    for (const piece of pieces) {
      const skip = Math.max(0, position + written - at);
      if (skip < piece.length && written < target.length)
        written += piece.copy(target, written, skip, skip + target.length - written);
      at += piece.length;
    }
    return written;
  };
  return { path, read, readAsync: (target, position) => Promise.resolve(read(target, position)) };
}
