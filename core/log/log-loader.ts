// Opens a partition's folder: finishes or undoes an interrupted deletion or compaction, finds the segments, checks and truncates them after an unclean
// shutdown, and restores leader epochs and producers. Reads no segment after a clean shutdown.

import { type DirectoryEntry, sum, type Uuid } from "../base/index.ts";
import {
  batchBaseOffset,
  batchHeaderBytes,
  batchLastOffset,
  batchLeaderEpoch,
  batchMaxTimestamp,
  batchProducerId,
  type Offset,
} from "../model/index.ts";
import type { LogEnvironment } from "./base/environment.ts";
import type { LogConfig } from "./base/log-config.ts";
import {
  checkpointBytesMax,
  decodeLeaderEpochs,
  decodePartitionMetadata,
  encodePartitionMetadata,
  MalformedCheckpoint,
} from "./files/checkpoint-files.ts";
import {
  damageFileName,
  fileNameOffset,
  fileSuffix,
  offsetFileName,
  partitionFile,
  removalsFileName,
} from "./files/file-names.ts";
import { EpochCheck } from "./health/epoch-check.ts";
import { IndexCheck } from "./health/index-check.ts";
import type { LogInventory } from "./health/log-inventory.ts";
import { LeaderEpochCache } from "./leader-epoch-cache.ts";
import { type LogPlace, LogState, writePlainFile } from "./log-state.ts";
import { PartitionLog } from "./partition-log.ts";
import { BatchOrder, type OffsetGap } from "./segment/batch-order.ts";
import { isSuperfluous, soundSpans } from "./segment/holes.ts";
import { relativeOffsetMax, Segment } from "./segment/segment.ts";
import { checkBatches, HeaderWalk, type Reading, readNow, writeAgain } from "./segment/segment-reader.ts";
import { StartCheck } from "./start-check.ts";

export interface LoadOptions {
  readonly hadCleanShutdown: boolean;
  /** The log's recovery point. Like `logStartOffset`, it comes from the log directory's checkpoints, and is 0 if these do not name the partition. */
  readonly recoveryPoint: Offset;
  readonly logStartOffset: Offset;
  readonly highWatermark: Offset;
  /** The offset up to which the log has been compacted, from cleaner-offset-checkpoint; undefined if that file does not name the partition. */
  readonly cleanedOffset?: Offset | undefined;
  /**
   * True with group commit, which acknowledges records only once they are on the device. Recovery then checks the records and writes them to the file a second
   * time. The reason: if a sync failed before the shutdown, the operating system may wrongly treat the records as synced. Without the second write, they might
   * never reach the device.
   */
  readonly isDurable?: boolean;
  /** True for the metadata log, whose offsets have no gaps. If there is a gap all the same, records were lost, and the log is truncated there. */
  readonly isGapless?: boolean;
  /** The records below this offset were on the device, so damage among them is not a torn write. Default: `recoveryPoint`. */
  readonly syncedOffset?: number;
  /** True for an offline repair, which has no peer to fill a damaged range from. */
  readonly truncatesAtDamage?: boolean;
  /** What the previous process has recorded about the log's files. */
  readonly inventory?: LogInventory | undefined;
  /** The entries of the partition's folder, if the caller has listed them already. */
  readonly entries?: readonly DirectoryEntry[] | undefined;
}

/** What recovery after an unclean shutdown checked and truncated, for the log output of the start. */
export interface LoadReport {
  readonly recoveredSegments: number;
  readonly truncatedBytes: number;
}

interface Replay {
  endOffset: number;
  isSuperseded: boolean;
  readonly order: BatchOrder;
  syncedBytes: number;
}

/** Creates the partition's folder. The first segment's file is created by the first append or by `FirstSegmentFiles`. Throws DiskError if the disk fails. */
export function createLog(
  environment: LogEnvironment,
  place: LogPlace,
  config: LogConfig,
  topicId: Uuid | null,
): PartitionLog {
  const state = new LogState(environment, place, config);
  environment.disk.makeDirectory(place.folder);
  state.isFolderNew = true;
  if (topicId !== null) {
    // This file is written without waiting for the device. If a crash leaves it empty, the topic id is written again when the cluster's metadata names the
    // partition.
    const path = `${place.folder}/${partitionFile.metadata}`;
    try {
      writePlainFile(environment.disk, path, encodePartitionMetadata(topicId));
    } catch (error) {
      // With a part of this file, the folder would look like another log's to the next attempt.
      if (environment.disk.status(path) !== null) environment.disk.removeFile(path);
      throw error;
    }
    state.topicId = topicId;
  }
  state.addSegment(0 as Offset);
  return new PartitionLog(state);
}

export interface LogOpened {
  readonly log: PartitionLog;
  readonly report: LoadReport;
  /** Why the log has less than its clean stop had left; null if it has all. */
  readonly shortfall: string | null;
}

/** Opens the folder of a partition and returns its log. Does all reading synchronously. Throws DiskError if the disk fails. */
export function loadLog(
  environment: LogEnvironment,
  place: LogPlace,
  config: LogConfig,
  options: LoadOptions,
): LogOpened {
  return readNow(new LogLoader(environment, place, config, options).load());
}

/**
 * Opens one log in two steps. The constructor looks at the names and sizes of its files, and `load` reads what must be read. Nothing else may touch the folder
 * in the meantime.
 */
export class LogLoader {
  /** How many bytes must be read and checked before the log can be used; 0 after a clean shutdown. */
  readonly uncheckedBytes: number;
  private readonly state: LogState;
  private readonly options: LoadOptions;
  private readonly damaged = new Set<Segment>();
  private readonly check: StartCheck;
  private readonly surveyed = new Set<Segment>();
  private recoveredSegments = 0;
  private truncatedBytes = 0;

  /** Looks at the folder's files, and cleans up after an interrupted deletion or compaction. Throws DiskError if the disk fails. */
  constructor(environment: LogEnvironment, place: LogPlace, config: LogConfig, options: LoadOptions) {
    const state = new LogState(environment, place, config);
    this.state = state;
    this.options = options;
    state.isGapless = options.isGapless === true;
    const entries = options.entries ?? environment.disk.listDirectory(place.folder);
    const listed = new Set(entries.filter((entry) => !entry.isDirectory).map((entry) => entry.name));
    const names = this.putAwayTemporaries(new Set(listed));
    const orphans = this.findFiles(names);
    state.savedEpochs = this.readEpochs(names);
    state.epochs = new LeaderEpochCache(state.savedEpochs ?? []);
    state.areEpochsUnsynced = state.epochs.entries.length > 0 && !state.hasSegmentOnDisk;
    state.topicId = this.readTopicId(names);
    if (names.has(removalsFileName)) state.removals.load();
    state.epochsTrustedFrom = Number.POSITIVE_INFINITY;
    this.check = new StartCheck(state, options, listed, orphans);
    this.options = this.check.options;
    state.logStartOffset = this.options.logStartOffset;
    // An index without its segment is useless, and would be in the way of a new segment with that base offset.
    for (const name of orphans)
      if (!state.segments.some(({ baseOffset }) => baseOffset === fileNameOffset(name)))
        environment.disk.removeFile(`${state.folder}/${name}`);
    for (const segment of state.segments.slice(0, -1)) segment.indexes.markClosed();
    const areEpochsLost = state.savedEpochs === null && this.check.endOffset === null;
    for (const segment of areEpochsLost ? state.segments : this.check.misindexed) this.damaged.add(segment);
    this.uncheckedBytes = sum(
      state.segments.filter(
        (segment, index) =>
          this.damaged.has(segment) ||
          this.check.suspects.has(segment) ||
          this.check.shortIndexed.has(segment) ||
          this.isUnsure(index),
      ),
      ({ sizeBytes }) => sizeBytes,
    );
  }

  /** Reads and checks what is needed, and returns the open log. Call this only once. Throws DiskError if the disk fails. */
  *load(): Reading<LogOpened> {
    const { state, options } = this;
    yield* this.recover();
    const end = this.findEnd();
    state.logEndOffset = state.writtenEndOffset = end;
    state.epochsTrustedFrom = this.check.endOffset === null ? end : 0;
    state.rollBehindHole();
    state.recoveryPoint = options.hadCleanShutdown ? end : (Math.min(options.recoveryPoint, end) as Offset);
    state.isRecoveryPointLowered = options.recoveryPoint > state.recoveryPoint;
    if (!state.isTiered)
      state.logStartOffset = Math.max(options.logStartOffset, state.segments[0]!.baseOffset) as Offset;
    state.epochs.truncateFromEnd(end);
    state.epochs.truncateFromStart(state.logStartOffset);
    state.removeStraySnapshots();
    state.rebuildProducers(
      end,
      options.hadCleanShutdown && this.recoveredSegments === 0 && this.check.endOffset === null,
    );
    if (!options.hadCleanShutdown || this.recoveredSegments > 0) state.leaveSnapshot();
    state.highWatermark = Math.max(Math.min(options.highWatermark, end), state.logStartOffset) as Offset;
    state.producers.onHighWatermark(state.highWatermark);
    state.cleanedOffset = options.cleanedOffset ?? null;
    if (this.truncatedBytes > 0 && state.cleanedOffset !== null)
      state.cleanedOffset = Math.min(state.cleanedOffset, state.active.baseOffset) as Offset;
    // A crash may have come between the last repair and this replay.
    state.clearBlindSpot();
    if (this.surveyed.size > 0) state.damage.publish();
    else state.damage.review();
    const report = { recoveredSegments: this.recoveredSegments, truncatedBytes: this.truncatedBytes };
    return { log: new PartitionLog(state), report, shortfall: this.check.shortfall };
  }

  /** Cleans up after a crash during a deletion or a compaction. Returns the names of the remaining files. */
  private putAwayTemporaries(names: Set<string>): Set<string> {
    const { disk } = this.state.environment;
    const { folder } = this.state;
    const remove = (name: string): void => {
      disk.removeFile(`${folder}/${name}`);
      names.delete(name);
    };
    const swaps: string[] = [];
    let cleanedFrom = Number.POSITIVE_INFINITY;
    for (const name of [...names]) {
      if (name === damageFileName || name === removalsFileName) continue;
      if (name.endsWith(fileSuffix.deleted) || name.endsWith(".tmp")) remove(name);
      else if (name.endsWith(fileSuffix.swap)) swaps.push(name);
      else if (name.endsWith(fileSuffix.cleaned))
        cleanedFrom = Math.min(cleanedFrom, fileNameOffset(name) ?? Number.POSITIVE_INFINITY);
    }
    if (swaps.length > 0) this.finishSwaps(names, swaps, cleanedFrom, remove);
    // These go last. Without them, a start after a further crash would take a part of a replacement for the whole.
    for (const name of [...names]) if (name.endsWith(fileSuffix.cleaned)) remove(name);
    return names;
  }

  /**
   * Completes compactions that a crash has interrupted. The `.swap` files are a complete replacement for the segments whose offsets they cover, and take their
   * place. But if there are also `.cleaned` files, the crash came while the files of the replacement were being renamed, and the replacement is discarded.
   */
  private finishSwaps(
    names: Set<string>,
    swaps: readonly string[],
    cleanedFrom: number,
    remove: (name: string) => void,
  ): void {
    const { disk } = this.state.environment;
    const { folder } = this.state;
    const valid: string[] = [];
    for (const name of swaps) {
      if ((fileNameOffset(name) ?? Number.POSITIVE_INFINITY) >= cleanedFrom) remove(name);
      else valid.push(name);
    }
    for (const swap of valid) {
      if (!swap.endsWith(fileSuffix.log + fileSuffix.swap)) continue;
      const from = fileNameOffset(swap)!;
      // An empty replacement covers no offset, but the indexes of the segment with its name must not outlast that one.
      const end = Math.max(from + 1, this.endOfFile(`${folder}/${swap}`, from));
      for (const name of [...names]) {
        const offset = fileNameOffset(name);
        if (offset === null || name.endsWith(fileSuffix.swap) || !isSegmentFile(name)) continue;
        if (offset >= from && offset < end) remove(name);
      }
    }
    // Sorted, a segment's offset index comes first, so that a later doubt can still remove it.
    for (const name of valid.sort()) {
      const target = name.slice(0, -fileSuffix.swap.length);
      if (names.has(target)) {
        // Two indexes claim one segment, which may be the old one or the new one. The indexes are rebuilt from it.
        const offsetIndex = offsetFileName(fileNameOffset(name)!, fileSuffix.offsetIndex);
        for (const index of [offsetIndex, target, name]) if (names.has(index)) remove(index);
        continue;
      }
      disk.rename(`${folder}/${name}`, `${folder}/${target}`);
      names.delete(name);
      names.add(target);
    }
  }

  private endOfFile(path: string, from: number): number {
    const file = this.state.environment.disk.open(path, "read");
    try {
      let end = from;
      const walk = new HeaderWalk(file, 0, file.sizeBytes());
      while (walk.next()) end = walk.lastOffset + 1;
      return end;
    } finally {
      file.close();
    }
  }

  /** Returns the names of the indexes that have no segment. */
  private findFiles(names: Set<string>): string[] {
    const orphans: string[] = [];
    const { state } = this;
    const { disk } = state.environment;
    const segments: Segment[] = [];
    for (const name of names) {
      const offset = fileNameOffset(name);
      if (offset === null) continue;
      const stem = name.slice(0, name.indexOf("."));
      if (name.endsWith(fileSuffix.producerSnapshot)) {
        state.snapshots.push(offset);
      } else if (name.endsWith(fileSuffix.log)) {
        const status = disk.status(`${state.folder}/${name}`);
        if (status === null) continue;
        const hasIndexes = names.has(stem + fileSuffix.offsetIndex) && names.has(stem + fileSuffix.timeIndex);
        const segment = new Segment(state.environment, state.folder, offset, {
          sizeBytes: status.sizeBytes,
          modifiedMs: status.modifiedMs,
          hasIndexes,
          hasAborted: names.has(stem + fileSuffix.transactionIndex),
        });
        if (!hasIndexes && status.sizeBytes > 0) this.damaged.add(segment);
        segments.push(segment);
      } else if (isSegmentFile(name) && !names.has(stem + fileSuffix.log)) {
        orphans.push(name);
      }
    }
    state.segments = segments.sort((one, other) => one.baseOffset - other.baseOffset);
    state.snapshots.sort((one, other) => one - other);
    return orphans;
  }

  /** Reads the leader-epoch file. Returns null if the file is damaged: the leader epochs are then restored from the batches. */
  private readEpochs(names: Set<string>): LeaderEpochCache["entries"] | null {
    if (!names.has(partitionFile.leaderEpochs)) return [];
    const { state } = this;
    const path = `${state.folder}/${partitionFile.leaderEpochs}`;
    try {
      const entries = decodeLeaderEpochs(state.environment.disk.readFile(path, checkpointBytesMax));
      const wrong = entries.findIndex(
        ({ epoch, startOffset }, index) =>
          index > 0 && (epoch <= entries[index - 1]!.epoch || startOffset < entries[index - 1]!.startOffset),
      );
      if (wrong >= 0)
        throw new MalformedCheckpoint(wrong + 3, `${entries[wrong]!.epoch} ${entries[wrong]!.startOffset}`);
      return entries;
    } catch (error) {
      if (!(error instanceof MalformedCheckpoint)) throw error;
      // After a power failure even a log that was never written to may have a damaged leader-epoch file. The leader epochs are then restored from the batches.
      state.environment.logger.warn({ path }, `the leader epochs are rebuilt from the log: ${error.message}`);
      return null;
    }
  }

  private readTopicId(names: Set<string>): Uuid | null {
    if (!names.has(partitionFile.metadata)) return null;
    const { environment, folder } = this.state;
    return decodePartitionMetadata(environment.disk.readFile(`${folder}/${partitionFile.metadata}`, 1024));
  }

  /** Checks segments that may not be on the device or lack their indexes. Truncates at the first incomplete batch. */
  private *recover(): Reading<void> {
    const { state } = this;
    for (const [index, segment] of state.segments.entries()) {
      if (!this.check.shortIndexed.has(segment) || this.isUnsure(index) || this.damaged.has(segment)) continue;
      if (!(yield* this.check.completeAborted(segment, this.endOf(index) as Offset))) this.damaged.add(segment);
    }
    let lastIndex: number | null = null;
    for (const [index, segment] of [...state.segments].entries()) {
      const end = this.endOf(index);
      const isUnsure = this.isUnsure(index);
      if (this.check.suspects.has(segment)) yield* this.survey(segment, end, isUnsure);
      if (!isUnsure && !this.damaged.has(segment)) continue;
      if (lastIndex !== index - 1) state.rebuildProducers(segment.baseOffset, false);
      lastIndex = index;
      const { truncatedBytes, isDamaged } = yield* this.recoverSegment(segment, end, isUnsure);
      this.recoveredSegments++;
      this.truncatedBytes += truncatedBytes;
      // The later segments are removed only if this segment ends too early and a power failure may have cut off its end (`isUnsure`). If the whole segment had
      // reached the device, something else has damaged it. The later segments may then be intact, so they stay.
      if (!isUnsure || (!isDamaged && !this.isGapBefore(segment, end))) continue;
      // Records after a gap would be out of place, so the later segments are removed.
      const later = state.segments.slice(state.segments.indexOf(segment) + 1);
      for (const lost of later) this.truncatedBytes += lost.sizeBytes;
      state.dropSegments(later);
      break;
    }
  }

  /** Returns the offset at which the range of the segment at `index` ends: the next segment's base offset, or infinity for the last segment. */
  private endOf(index: number): number {
    return this.state.segments[index + 1]?.baseOffset ?? Number.POSITIVE_INFINITY;
  }

  /** Whether the segment has records that may not be on the device. */
  private isUnsure(index: number): boolean {
    return !this.options.hadCleanShutdown && this.endOf(index) > this.options.recoveryPoint;
  }

  /**
   * Whether the segment's end is missing, as after a power failure: its last batch then ends before `end`, where the next segment begins. Compaction leaves
   * such gaps too, so in a log that may have been compacted only a missing file counts. The metadata log is never compacted (`isGapless`).
   */
  private isGapBefore(segment: Segment, end: number): boolean {
    if (segment.holes.at(-1)?.endOffset === end) return false;
    if (this.check.mayBeCompacted) return this.check.lostUnsynced.has(segment);
    return end !== Number.POSITIVE_INFINITY && segment.readNextOffset() < end;
  }

  /**
   * Reads the segment's batches, and rebuilds its indexes, the leader epochs and the producers from them. Truncates the segment before the first damaged batch,
   * and before a batch whose offsets the next segment has too.
   *
   * But damage that no power failure explains becomes a hole. The records behind it stay, because they may be the last sound copy.
   */
  private *recoverSegment(
    segment: Segment,
    end: number,
    isUnsure: boolean,
  ): Reading<{ truncatedBytes: number; isDamaged: boolean }> {
    const { state } = this;
    const fileBytes = segment.writtenBytes;
    const listed = state.epochs.entries;
    const epochs = new EpochCheck(state);
    // Only the old indexes can tell a closed segment's lost end from a gap that compaction has left.
    const indexes =
      segment === state.active ? null : new IndexCheck(segment.indexes.inspect().image, segment.baseOffset);
    const { endOffset, isSuperseded, order, syncedBytes } = yield* this.replay(
      segment,
      end,
      indexes === null ? [epochs] : [epochs, indexes],
    );
    const { gap } = order;
    const isIncomplete =
      segment.sizeBytes < fileBytes || (state.isGapless && segment !== state.active && endOffset < end);
    const isKnown =
      !isUnsure || (gap?.nextOffset ?? endOffset) < Math.max(this.check.syncedOffset, this.options.highWatermark);
    const isFlipped = (): boolean =>
      this.check.flippedSize(segment, segment.sizeBytes, endOffset) !== null ||
      (gap !== null && this.check.flippedSize(segment, gap.position, gap.nextOffset) !== null);
    const isDecayed = isIncomplete && !isSuperseded && this.check.isDecayedAt(segment, segment.sizeBytes);
    const mayHaveHoles = isIncomplete && !isSuperseded && (isKnown || isDecayed || isFlipped());
    if (!this.surveyed.has(segment) && (mayHaveHoles || epochs.mendBatches(segment, this.options.recoveryPoint))) {
      state.epochs.restore(listed);
      yield* this.survey(segment, end, isUnsure);
      state.rebuildProducers(segment.baseOffset, false);
      return yield* this.recoverSegment(segment, end, isUnsure);
    }
    if (
      gap !== null &&
      segment === state.active &&
      gap.position < segment.sizeBytes &&
      segment.find(endOffset - 1)?.position === gap.position
    )
      order.isGapWrong ||= this.check.isLastGapWrong(gap, endOffset);
    const isKept = !isUnsure && !isSuperseded && segment !== state.active;
    if (gap !== null && order.isGapWrong && !isKept) return yield* this.recoverBefore(segment, end, gap, isUnsure);
    if (gap !== null && gap.position < segment.sizeBytes && !state.config.cleanupPolicy.compact)
      state.environment.logger.warn(
        { path: segment.log.path, position: gap.position, offset: gap.nextOffset },
        "offsets are missing here. This is correct only if the topic was compacted at some time; otherwise records are lost",
      );
    if (segment.holes.length === 0) epochs.mendCheckpoint(endOffset);
    const rest = fileBytes - segment.sizeBytes;
    // `truncate` is the number of removed bytes that count as lost. Preallocated bytes that were never written do not count.
    const truncate = isKept || (state.config.preallocate && isZero(segment, fileBytes)) ? 0 : rest;
    if (isDecayed && !isKept) state.damage.truncatedOffset = endOffset;
    if (isKept) segment.sizeBytes = fileBytes;
    else if (rest > 0) segment.log.truncate(segment.sizeBytes);
    segment.writtenBytes = segment.sizeBytes;
    if (this.options.isDurable === true) yield* writeAgain(segment.log, syncedBytes, segment.sizeBytes);
    segment.closeTimeIndex();
    if (segment !== state.active) segment.indexLastBatch(state.config);
    segment.indexes.write();
    if (segment !== state.active) segment.indexes.close();
    state.producers.endOffset = endOffset;
    state.producers.settle(state.producers.changeCount);
    state.leaveSnapshot();
    const isCut = truncate > 0 || indexes?.namesLostBatch(fileBytes, endOffset, end) === true;
    return { truncatedBytes: truncate, isDamaged: isCut && !isSuperseded };
  }

  private *survey(segment: Segment, end: number, isUnsure: boolean): Reading<void> {
    this.surveyed.add(segment);
    yield* this.check.findHoles(segment, end, isUnsure);
  }

  /** Passes the batches around the segment's holes to its indexes, the leader epochs and the producers, up to the first that is damaged or out of place. */
  private *replay(segment: Segment, end: number, checks: readonly (EpochCheck | IndexCheck)[]): Reading<Replay> {
    const { state } = this;
    const { cleanupPolicy, indexIntervalBytes } = state.config;
    const gaps = state.isGapless ? "impossible" : cleanupPolicy.compact ? "usual" : "doubtful";
    const lastHole = segment.holes.at(-1);
    const order = new BatchOrder(lastHole?.endOffset ?? segment.baseOffset, gaps);
    const replay: Replay = { endOffset: segment.baseOffset, isSuperseded: false, order, syncedBytes: 0 };
    const take = (head: Buffer, at: number, sizeBytes: number): boolean => {
      const baseOffset = batchBaseOffset(head, at);
      const lastOffset = batchLastOffset(head, at);
      if (lastOffset - segment.baseOffset > relativeOffsetMax) return false;
      const isSurveyed = segment.sizeBytes < (lastHole?.position ?? 0);
      if (!isSurveyed && !order.belongs(head, at, segment.sizeBytes)) return false;
      if (lastOffset >= Math.min(end, this.check.endOffset ?? end)) {
        // The next segment contains this batch's offsets too. So the log was truncated before this batch and then continued in the next segment, but a crash
        // has undone the truncation. Repeat it now. Behind a gap, the batch's offset may be damaged instead, which a survey finds out.
        replay.isSuperseded =
          baseOffset === replay.endOffset ||
          replay.endOffset === end ||
          (gaps === "usual" && this.surveyed.has(segment));
        return false;
      }
      for (const check of checks) check.visit(head, segment.sizeBytes, at);
      segment.noteBatch(sizeBytes, lastOffset, batchMaxTimestamp(head, at), indexIntervalBytes);
      const epoch = batchLeaderEpoch(head, at);
      if (epoch > state.epochs.latestEpoch) state.epochs.assign(epoch, baseOffset);
      const aborted = batchProducerId(head, at) < 0 ? null : state.noteProducer(head, at);
      if (aborted !== null) segment.indexes.addAborted(aborted);
      replay.endOffset = lastOffset + 1;
      if (replay.endOffset <= this.options.recoveryPoint) replay.syncedBytes = segment.sizeBytes;
      return true;
    };
    segment.beginRebuild();
    for (const [index, { endPosition, position }] of soundSpans(segment.holes, segment.writtenBytes).entries()) {
      yield* checkBatches(segment.log, endPosition, take, position);
      const hole = segment.holes[index];
      if (hole === undefined) break;
      if (!isSuperfluous(hole, state.logStartOffset)) state.damage.noteBlindSpot(segment);
      segment.sizeBytes = hole.endPosition;
      replay.endOffset = hole.endOffset;
    }
    return replay;
  }

  /** Truncates the segment before the misplaced batch at `position`, and recovers it again. */
  private *recoverBefore(
    segment: Segment,
    end: number,
    { nextOffset, position }: OffsetGap,
    isUnsure: boolean,
  ): Reading<{ truncatedBytes: number; isDamaged: boolean }> {
    const { state } = this;
    const truncatedBytes = segment.writtenBytes - position;
    segment.truncateBytes(position);
    state.epochs.truncateFromEnd(nextOffset as Offset);
    state.rebuildProducers(segment.baseOffset, false);
    const before = yield* this.recoverSegment(segment, end, isUnsure);
    return { truncatedBytes: truncatedBytes + before.truncatedBytes, isDamaged: true };
  }

  private findEnd(): Offset {
    const { state, options } = this;
    if (state.segments.length === 0) {
      state.addSegment(options.logStartOffset);
      return options.logStartOffset;
    }
    const { active } = state;
    const known = options.recoveryPoint;
    // After a clean shutdown the recovery point and the last producer snapshot are both at the log's end. If they agree, the end is known without reading
    // batches.
    const isKnown =
      options.hadCleanShutdown &&
      this.recoveredSegments === 0 &&
      known >= active.baseOffset &&
      known === state.snapshots.at(-1);
    const end = this.check.endOffset ?? ((isKnown ? known : active.readNextOffset()) as Offset);
    active.indexes.reopen();
    // The last segment has lost its records: its file is empty, but its indexes are not. Readers recognise the loss by this, so the file must stay empty. New
    // records go into a new segment.
    if (active.sizeBytes === 0 && end > active.baseOffset && active.indexes.lastOffset >= 0) {
      active.indexes.close();
      void state.addSegment(end).log;
    }
    if (end >= options.logStartOffset) return end;
    state.environment.logger.warn(
      { folder: state.folder, logStartOffset: options.logStartOffset, logEndOffset: end },
      "the log ends before its log start offset; it begins again at this offset",
    );
    state.dropSegments(state.segments);
    state.epochs.clear();
    void state.addSegment(options.logStartOffset).log;
    return options.logStartOffset;
  }
}

/** Whether the bytes after the last whole batch are zeros that were preallocated and never written. Reads only as many bytes as a batch header has. */
function isZero(segment: Segment, fileBytes: number): boolean {
  const header = Buffer.alloc(Math.min(batchHeaderBytes, fileBytes - segment.sizeBytes));
  segment.log.read(header, segment.sizeBytes);
  return header.every((byte) => byte === 0);
}

const segmentSuffixes = [fileSuffix.log, fileSuffix.offsetIndex, fileSuffix.timeIndex, fileSuffix.transactionIndex];

function isSegmentFile(name: string): boolean {
  return segmentSuffixes.some((suffix) => name.endsWith(suffix));
}
