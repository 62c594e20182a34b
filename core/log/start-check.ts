// Compares a log's files at a start with what is known about them, by names and sizes, and finds the holes of the segments
// that differ. Only those are read.
import { batchAt, batchHeaderBytes, batchMagic, type Offset, storedSizeAt } from "../model/index.ts";
import { encodePartitionMetadata } from "./files/checkpoint-files.ts";
import { damageFileName, fileNameOffset, fileSuffix, offsetFileName, partitionFile } from "./files/file-names.ts";
import { differsInOneBit } from "./files/sealed-file.ts";
import { EpochCheck } from "./health/epoch-check.ts";
import { IndexCheck } from "./health/index-check.ts";
import {
  abortedChecksum,
  exceedsInventory,
  type LogInventory,
  shortSegments,
  withShortAborted,
} from "./health/log-inventory.ts";
import { mergeAborted, snapshotEntries, TransactionCheck } from "./health/transaction-check.ts";
import { LeaderEpochCache } from "./leader-epoch-cache.ts";
import type { LoadOptions } from "./log-loader.ts";
import { type LogState, writePlainFile } from "./log-state.ts";
import { decodeAborted, encodeAborted } from "./segment/aborted-entries.ts";
import type { OffsetGap } from "./segment/batch-order.ts";
import { endsInZeros, flippedBatchSize, hasWrongLength, isOneBit, sectorEndOf } from "./segment/flipped-bit.ts";
import type { ByteSpan, DamagedRange, Hole } from "./segment/holes.ts";
import { Segment } from "./segment/segment.ts";
import { offsetEntryBytes, timeEntryBytes } from "./segment/segment-indexes.ts";
import { HeaderWalk, type Reading } from "./segment/segment-reader.ts";
import { surveySegment } from "./segment/segment-survey.ts";

const pieceBytes = 64 * 1024;
/** Batch headers have shorter runs of zeros. */
const zeroRun = Buffer.alloc(20);

export class StartCheck {
  /** The options of the load, corrected by the inventory. */
  options: LoadOptions;
  /** Why the log has less than its clean stop had left; null if it has all. */
  shortfall: string | null = null;
  /** Where the log ended at its clean stop; null if nothing vouches for that. */
  endOffset: Offset | null = null;
  /** Segments that probably have holes. */
  readonly suspects = new Set<Segment>();
  /** Segments whose transaction index is wrong, or may be lost. */
  readonly misindexed: Segment[] = [];
  /** Segments whose transaction index has shrunk, by damage or by compaction. */
  readonly shortIndexed: ReadonlySet<Segment> = new Set();
  /** Empty segments in the place of unsynced ones that are missing. Recovery truncates the log at the first. */
  readonly lostUnsynced = new Set<Segment>();
  private readonly state: LogState;
  private readonly names: ReadonlySet<string>;
  private readonly shortened = new Set<Segment>();
  /** The indexes that reach beyond their segments, as the start has found them. */
  private readonly longIndexes = new Map<Segment, IndexCheck>();
  private readonly recalled: readonly DamagedRange[];

  /** `names`: the folder's files before the start has removed any. `orphans`: the indexes without a segment. */
  constructor(state: LogState, options: LoadOptions, names: ReadonlySet<string>, orphans: readonly string[]) {
    this.state = state;
    this.options = options;
    this.names = names;
    this.recalled = names.has(damageFileName) ? state.damage.recall() : [];
    const { inventory } = options;
    const isApplicable = inventory !== undefined && this.isSameTopic(inventory) && !exceedsInventory(state, inventory);
    if (isApplicable && inventory.stop !== undefined) this.compareWithStop(inventory, inventory.stop);
    else if (inventory?.stop === undefined) this.compareAfterCrash(isApplicable ? inventory : null, orphans);
    else {
      this.shortfall = "its files are not those that the last stop left";
      this.options = { ...options, hadCleanShutdown: false };
    }
    if (inventory !== undefined && inventory.stop === undefined && this.isSameTopic(inventory))
      this.shortIndexed = new Set(withShortAborted(state, inventory));
    for (const { endOffset, startOffset } of this.recalled) {
      const index = state.segments.findLastIndex(({ baseOffset }) => baseOffset <= startOffset);
      if (index < 0) continue;
      this.suspects.add(state.segments[index]!);
      if (endOffset === (state.segments[index + 1]?.baseOffset ?? this.endOffset))
        this.shortened.add(state.segments[index]!);
    }
  }

  /** The quorum judges the metadata log. */
  private get keepsUnsyncedDamage(): boolean {
    return !this.state.isGapless && this.options.truncatesAtDamage !== true;
  }

  /**
   * Whether compaction can explain gaps in the offsets that the recovery reads. Without a recovery point it reads the
   * whole log, which may have been compacted under an earlier cleanup policy.
   */
  get mayBeCompacted(): boolean {
    const { config, isGapless } = this.state;
    return !isGapless && (this.options.recoveryPoint === 0 || config.cleanupPolicy.compact);
  }

  get syncedOffset(): number {
    return this.options.syncedOffset ?? this.options.recoveryPoint;
  }

  /**
   * Gives the segment its holes, up to the first that a power failure explains. Recovery truncates the log there. `isUnsure`
   * is false if the whole segment was on the device.
   */
  *findHoles(segment: Segment, end: number, isUnsure: boolean): Reading<void> {
    const { baseOffset, log: file, writtenBytes: sizeBytes } = segment;
    const { isGapless } = this.state;
    const endOffset = (Number.isFinite(end) ? end : (this.endOffset ?? end)) as Offset;
    const epochs = new EpochCheck(this.state);
    const subject = { file, sizeBytes, baseOffset, endOffset, isGapless };
    const indexes = this.longIndexes.get(segment);
    const { holes, nextOffset } = yield* surveySegment(subject, (head, position) => {
      epochs.visit(head, position);
      indexes?.visit(head, position);
    });
    if (indexes?.namesLostBatch(sizeBytes, nextOffset, endOffset)) this.shortened.add(segment);
    epochs.mendBatches(segment, this.options.recoveryPoint);
    const isShortened = this.shortened.has(segment);
    if (nextOffset < endOffset && holes.at(-1)?.endOffset !== endOffset && (isShortened || isGapless))
      holes.push({
        startOffset: nextOffset as Offset,
        endOffset,
        cause: "missing",
        position: sizeBytes,
        endPosition: sizeBytes,
      });
    const doubtful = holes.filter(
      (hole) => !Number.isFinite(hole.endOffset) || (isUnsure && !this.isDamage(segment, hole)),
    );
    // One trace of a power failure explains all holes in what was not synced.
    const isDecay = doubtful.every((hole) => isDecayed(segment, hole));
    // The saved high watermark is some seconds old, so records above it may be committed too.
    const isProven = (hole: Hole): boolean =>
      this.keepsUnsyncedDamage &&
      hole.cause === "checksum" &&
      Number.isFinite(hole.endOffset) &&
      !coversSector(segment, hole);
    const isKept = (hole: Hole): boolean =>
      hole.startOffset < hole.endOffset && (hole.endOffset <= this.options.highWatermark || isProven(hole));
    const torn = holes.findIndex((hole) => doubtful.includes(hole) && !(isDecay && isKept(hole)));
    segment.holes = torn < 0 ? holes : holes.slice(0, torn);
  }

  /** No successor contradicts the offset of a log's last batch, so the checkpoints must judge a gap before it. */
  isLastGapWrong(gap: OffsetGap, endOffset: number): boolean {
    const { cleanedOffset, highWatermark, recoveryPoint } = this.options;
    const { cleanupPolicy, follows } = this.state.config;
    if (follows !== "") return false;
    const changedBits = BigInt(gap.endOffset) ^ BigInt(gap.nextOffset);
    const isConfirmed =
      Math.max(highWatermark, recoveryPoint) >= endOffset || this.has(endOffset, fileSuffix.producerSnapshot);
    // Compaction spares the active segment, so a real gap there was copied, and its append has left a snapshot.
    if (isOneBit(changedBits) && !isConfirmed) return true;
    const gaplessEnd = (endOffset - (gap.endOffset - gap.nextOffset)) as Offset;
    return !cleanupPolicy.compact && cleanedOffset === undefined && [recoveryPoint, highWatermark].includes(gaplessEnd);
  }

  /**
   * Adds the entries that the transaction index of a synced segment lacks. Returns false if that takes a recovery, which
   * is the last resort because it discards all later producer snapshots.
   */
  *completeAborted(segment: Segment, endOffset: Offset): Reading<boolean> {
    const { state } = this;
    const { baseOffset, indexes, log: file, writtenBytes: sizeBytes } = segment;
    const producers = snapshotEntries(state, baseOffset) ?? (segment === state.segments[0] ? [] : null);
    if (producers === null || this.suspects.has(segment)) return false;
    const { image } = indexes.inspect();
    const stored = decodeAborted(image.aborted);
    const transactions = new TransactionCheck(stored, producers, baseOffset);
    const subject = { file, sizeBytes, baseOffset, endOffset, isGapless: state.isGapless };
    const { holes } = yield* surveySegment(subject, (head) => transactions.visit(head));
    if (holes.length > 0) return false;
    const markers = new Set(stored.map(({ lastOffset }) => lastOffset));
    const missing = transactions.derived.filter(({ lastOffset }) => !markers.has(lastOffset));
    indexes.replace({ ...image, aborted: encodeAborted(mergeAborted(stored, missing)) });
    if (!transactions.isPlausible) state.damage.noteRebuilt(segment.pathOf(fileSuffix.transactionIndex));
    return true;
  }

  /** The size of the batch at that place if one flipped bit explains its damage, or null. */
  flippedSize(segment: Segment, position: number, offset: number): number | null {
    return this.keepsUnsyncedDamage ? flippedBatchSize(segment.log, position, offset) : null;
  }

  /** Whether the damaged batch at that place has its full length, and no trace of a power failure. */
  isDecayedAt(segment: Segment, position: number): boolean {
    if (!this.keepsUnsyncedDamage) return false;
    const header = Buffer.alloc(batchHeaderBytes);
    const sizeBytes = storedSizeAt(header, 0, segment.log.read(header, position));
    // A batch with a wrong magic byte has no length to go by.
    const isReadable = sizeBytes > 0 && header[batchAt.magic]! <= batchMagic;
    const endPosition = position + (isReadable ? sizeBytes : batchHeaderBytes);
    if (endPosition > segment.writtenBytes) return hasWrongLength(segment.log, position);
    return isDecayed(segment, { position, endPosition });
  }

  private isDamage(segment: Segment, hole: Hole): boolean {
    const { endOffset, startOffset } = hole;
    if (this.recalled.some((range) => range.startOffset < endOffset && range.endOffset >= endOffset)) return true;
    if (startOffset === endOffset) return false;
    if (this.shortened.has(segment) || endOffset <= this.syncedOffset) return true;
    return this.flippedSize(segment, hole.position, startOffset) === hole.endPosition - hole.position;
  }

  private isSameTopic({ topicId }: LogInventory): boolean {
    const found = this.state.topicId;
    return found === null || found === topicId || differsInOneBit(Buffer.from(found), Buffer.from(topicId ?? ""));
  }

  private compareWithStop(inventory: LogInventory, stop: NonNullable<LogInventory["stop"]>): void {
    const { state } = this;
    const { endOffset, topicId } = inventory;
    const { cleanedOffset, epochs, highWatermark, logStartOffset } = stop;
    this.endOffset = endOffset;
    this.options = {
      ...this.options,
      recoveryPoint: endOffset,
      logStartOffset,
      highWatermark,
      // Operators delete the cleaner's checkpoint to have everything compacted again.
      cleanedOffset: this.options.cleanedOffset === undefined ? undefined : (cleanedOffset ?? undefined),
    };
    if (topicId !== null && state.topicId !== topicId) {
      writePlainFile(
        state.environment.disk,
        `${state.folder}/${partitionFile.metadata}`,
        encodePartitionMetadata(topicId),
      );
      state.topicId = topicId;
      state.damage.noteRebuilt(`${state.folder}/${partitionFile.metadata}`);
    }
    if (JSON.stringify(state.savedEpochs) !== JSON.stringify(epochs)) {
      state.epochs = new LeaderEpochCache(epochs);
      state.epochs.isDirty = true;
      state.damage.noteRebuilt(`${state.folder}/${partitionFile.leaderEpochs}`);
    }
    const short = shortSegments(state, inventory, logStartOffset, endOffset);
    this.segmentAt(inventory.segments.at(-1)![0]);
    this.noteShortened(short);
    if (short.length > 0)
      this.shortfall = `${offsetFileName(short[0]!, fileSuffix.log)} is missing or has lost its end`;
    for (const [baseOffset, , checksum] of inventory.segments) {
      const segment = state.segments[state.segmentIndexFor(baseOffset)];
      if (segment?.baseOffset !== baseOffset || abortedChecksum(state, segment) === checksum) continue;
      this.misindexed.push(segment);
      state.damage.noteRebuilt(segment.pathOf(fileSuffix.transactionIndex));
    }
  }

  /** The inventory is older than the crash. Retention may have taken segments from the start since, and truncation from the end. */
  private compareAfterCrash(inventory: LogInventory | null, orphans: readonly string[]): void {
    const { cleanedOffset = 0, highWatermark, logStartOffset, recoveryPoint } = this.options;
    const { config, segments } = this.state;
    const upTo = segments.findLast(
      ({ baseOffset }) => baseOffset <= Math.max(recoveryPoint, highWatermark),
    )?.baseOffset;
    if (upTo === undefined) return;
    if (config.cleanupPolicy.compact && !this.options.hadCleanShutdown)
      for (const [index, next] of segments.slice(1).entries())
        if (next.baseOffset <= recoveryPoint) this.compareWithIndexes(segments[index]!);
    const from = Math.max(segments[0]!.baseOffset, logStartOffset, cleanedOffset);
    if (inventory !== null && !config.cleanupPolicy.compact)
      this.noteShortened(
        shortSegments(this.state, inventory, from, upTo).filter((offset) => !this.isBeingDeleted(offset)),
      );
    // Indexes may also be left over from a segment whose offsets its predecessor has now.
    const isUncovered = (offset: Offset): boolean =>
      (segments.findLast(({ baseOffset }) => baseOffset < offset)?.readNextOffset() ?? 0) <= offset;
    if ([...this.names].some((name) => name.endsWith(fileSuffix.swap))) return;
    const lost = orphans
      .filter((name) => name.endsWith(fileSuffix.offsetIndex))
      .map((name) => fileNameOffset(name)!)
      .filter((offset) => this.has(offset, fileSuffix.timeIndex) && !this.isBeingDeleted(offset));
    this.noteShortened(lost.filter((offset) => offset < upTo && upTo > logStartOffset && isUncovered(offset)));
    if (this.options.hadCleanShutdown || !this.mayBeCompacted) return;
    // A power failure explains the loss of a later segment, but its gap must not pass for compaction's.
    const isUnsynced = (offset: Offset): boolean =>
      offset >= Math.max(upTo, from) && offset < segments.at(-1)!.baseOffset;
    for (const offset of lost.filter(isUnsynced).filter(isUncovered)) this.lostUnsynced.add(this.segmentAt(offset));
  }

  /** Compaction outdates an inventory, but replaces a segment together with its indexes. Reads only the last headers. */
  private compareWithIndexes(segment: Segment): void {
    const { baseOffset, writtenBytes } = segment;
    const { image } = segment.indexes.inspect();
    const { offsets, times } = image;
    const position = offsets.length < offsetEntryBytes ? 0 : offsets.readUInt32BE(offsets.length - 4);
    const timeOffset = times.length < timeEntryBytes ? 0 : times.readInt32BE(times.length - 4);
    const walk = new HeaderWalk(segment.log, Math.min(position, writtenBytes), writtenBytes);
    while (walk.next()) if (walk.lastOffset >= baseOffset + timeOffset) return;
    this.longIndexes.set(segment, new IndexCheck(image, baseOffset));
    this.suspects.add(segment);
  }

  /** A crash may keep only some of retention's renames. A segment that has replaced another has its index beside the deleted one. */
  private isBeingDeleted(offset: number): boolean {
    const { deleted, log, offsetIndex } = fileSuffix;
    return (
      this.has(offset, log + deleted) && !(this.has(offset, offsetIndex) && this.has(offset, offsetIndex + deleted))
    );
  }

  private has(offset: number, suffix: string): boolean {
    return this.names.has(offsetFileName(offset, suffix));
  }

  private noteShortened(baseOffsets: readonly Offset[]): void {
    for (const segment of baseOffsets.map((baseOffset) => this.segmentAt(baseOffset))) {
      this.shortened.add(segment);
      this.suspects.add(segment);
    }
  }

  /** A missing segment gets an empty file, which holds its place. */
  private segmentAt(baseOffset: Offset): Segment {
    const { state } = this;
    const { environment, folder, segments } = state;
    const next = segments.find((segment) => segment.baseOffset >= baseOffset);
    if (next?.baseOffset === baseOffset) return next;
    const has = (suffix: string): boolean => this.has(baseOffset, suffix);
    const segment = new Segment(environment, folder, baseOffset, {
      sizeBytes: 0,
      modifiedMs: next?.modifiedMs ?? environment.clock.wallMs(),
      hasIndexes: has(fileSuffix.offsetIndex) && has(fileSuffix.timeIndex),
      hasAborted: has(fileSuffix.transactionIndex),
    });
    void segment.log;
    if (this.endOffset === null && !has(fileSuffix.offsetIndex)) this.misindexed.push(segment);
    state.segments = segments.toSpliced(next === undefined ? segments.length : segments.indexOf(next), 0, segment);
    return segment;
  }
}

/** On some file systems, a power failure leaves a whole sector with the bytes of a deleted file. */
function coversSector({ writtenBytes }: Segment, { endPosition, position }: ByteSpan): boolean {
  const start = position === 0 ? 0 : sectorEndOf(position - 1);
  return start < endPosition && Math.min(sectorEndOf(start), writtenBytes) <= endPosition;
}

/**
 * Whether the hole's bytes were written and have changed since. Committed records need not have been synced, and a power
 * failure leaves a file too short, or runs of zeros.
 */
function isDecayed({ log, writtenBytes }: Segment, { endPosition, position }: ByteSpan): boolean {
  const bytes = Buffer.alloc(batchHeaderBytes);
  log.read(bytes, position);
  if (endPosition === writtenBytes && position + storedSizeAt(bytes, 0) !== endPosition) return false;
  // A sector or a write may have lost only its last few bytes. A sound batch ends in one zero if it has no headers.
  if (endsInZeros(log, Math.max(position, endPosition - 2), endPosition)) return false;
  for (let end = sectorEndOf(position); end < endPosition; end = sectorEndOf(end))
    if (endsInZeros(log, end - 1, end)) return false;
  const piece = Buffer.alloc(pieceBytes + zeroRun.length);
  for (let start = position; start < endPosition; start += pieceBytes) {
    const count = log.read(piece.subarray(0, endPosition - start), start);
    if (piece.subarray(0, count).includes(zeroRun)) return false;
  }
  return true;
}
