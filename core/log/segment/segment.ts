// One segment of a log: the file with the batches from its base offset on, and its indexes. Finds batches by offset; makes no decisions about the log. Opens
// its file on first use. Queued bytes that are not written yet count in `sizeBytes` only.

import type { DiskFile } from "../../base/index.ts";
import type { Offset } from "../../model/index.ts";
import { batchMaxTimestamp } from "../../model/index.ts";
import type { LogEnvironment } from "../base/environment.ts";
import { type LogConfig, segmentMsMax } from "../base/log-config.ts";
import { fileSuffix, offsetFileName } from "../files/file-names.ts";
import type { ReplacedFile } from "../files/replaced-file.ts";
import { DamagedSegment } from "./damaged-segment.ts";
import { type Hole, noHoles } from "./holes.ts";
import { fitsBatches, rebuildOffsets } from "./offset-index-check.ts";
import { SegmentIndexes } from "./segment-indexes.ts";
import { HeaderWalk } from "./segment-reader.ts";

/** Index files store positions, and offsets relative to the base offset, as int32. This limits the offsets and the size of a segment. */
export const relativeOffsetMax = 0x7fff_ffff;
export const segmentBytesMax = 0x7fff_ffff;

/** What is known about a segment's files at start-up. */
export interface SegmentFiles {
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  readonly hasIndexes: boolean;
  readonly hasAborted: boolean;
}

export interface BatchPlace {
  readonly position: number;
  readonly sizeBytes: number;
  readonly baseOffset: number;
  readonly lastOffset: number;
}

/** The values of a segment that an append changes. They are kept before a write, so that `restore` can bring them back if the write fails. */
export interface SegmentMark {
  readonly sizeBytes: number;
  readonly bytesSinceIndexEntry: number;
  readonly maxTimestamp: number;
  readonly maxTimestampOffset: number;
}

const timestampUnread = Number.NEGATIVE_INFINITY;

export class Segment {
  // The fields that each append reads come first, so that they share few lines of the CPU's cache.
  readonly baseOffset: Offset;
  readonly indexes: SegmentIndexes;
  /** The segment's size. Includes bytes that are queued but not written yet. */
  sizeBytes: number;
  writtenBytes: number;
  modifiedMs: number;
  private file: DiskFile | null = null;
  private bytesSinceIndexEntry = 0;
  /** Where the last batch begins; -1 if only the file knows that. */
  private lastPosition = -1;
  private lastOffset = -1;
  /**
   * True if the segment has not changed since the process started. Its time index then already ends with the latest timestamp, and `closeTimeIndex` has nothing
   * to add.
   */
  private isUntouched: boolean;
  /** The latest timestamp of a batch; -1 if no batch has one. Read from the files when it is first needed. */
  private maxTimestampRead: number;
  private maxTimestampOffsetRead: number;
  private firstTimestampRead: number;

  /** When the segment was created. Rolling by time uses it if no batch has a timestamp. */
  createdMs: number;
  /** This process has written the segment's bytes from this position on. The latest of them are therefore in the page cache. */
  recentFrom: number;
  private readonly environment: LogEnvironment;
  private prefix: string;
  /** The suffix after the files' own names: `.cleaned` and `.swap` during a replacement, `.deleted` after removal from the log, else empty. */
  private suffix: string;
  private isFileMade: boolean;
  private isPreallocated = false;
  /** What creates the file on the thread pool; null if nothing does. */
  private creator: ReplacedFile | null = null;
  /** The damage that a check has found, in the order of the file. */
  holes = noHoles;
  /** Whether this process has written or checked all of the segment. */
  isChecked: boolean;

  constructor(
    environment: LogEnvironment,
    folder: string,
    baseOffset: Offset,
    files: SegmentFiles | null,
    suffix: "" | typeof fileSuffix.cleaned | typeof fileSuffix.repaired = "",
  ) {
    this.environment = environment;
    this.suffix = suffix;
    this.baseOffset = baseOffset;
    this.prefix = `${folder}/${offsetFileName(baseOffset, "")}`;
    this.sizeBytes = this.writtenBytes = this.recentFrom = files?.sizeBytes ?? 0;
    this.createdMs = environment.clock.wallMs();
    this.modifiedMs = files?.modifiedMs ?? this.createdMs;
    this.isFileMade = files !== null;
    this.isUntouched = files !== null;
    this.isChecked = files === null;
    const isEmpty = this.sizeBytes === 0;
    this.maxTimestampRead = isEmpty ? -1 : timestampUnread;
    this.maxTimestampOffsetRead = baseOffset;
    this.firstTimestampRead = isEmpty ? -1 : timestampUnread;
    this.indexes = new SegmentIndexes(environment, this.prefix, baseOffset, {
      isMade: files?.hasIndexes ?? false,
      hasAborted: files?.hasAborted ?? false,
      suffix,
    });
  }

  /** The file with the batches, created if missing. */
  get log(): DiskFile {
    if (this.file !== null) return this.file;
    // Otherwise an empty file could take the place of the one that is opened here.
    this.creator?.overtake();
    // A deleted segment's file must not be created again.
    const mode = this.suffix === fileSuffix.deleted ? "read" : "append";
    this.file = this.environment.disk.open(this.prefix + fileSuffix.log + this.suffix, mode);
    this.isFileMade = true;
    return this.file;
  }

  /**
   * Creates the file on the thread pool, so that `log` only has to open it. The file gets its name by a rename: by the
   * time that a thread is free, the folder's path may belong to a new log.
   */
  async createAsync(creator: ReplacedFile, isWanted: () => boolean): Promise<void> {
    if (this.isFileMade) return;
    this.creator = creator;
    try {
      await creator.replaceAsync(this.prefix + fileSuffix.log + this.suffix, Buffer.alloc(0), isWanted);
    } finally {
      this.creator = null;
    }
  }

  /** The file with the batches, if it is open. */
  get openedLog(): DiskFile | null {
    return this.file;
  }

  get isOnDisk(): boolean {
    return this.isFileMade;
  }

  /** The latest timestamp in the segment; -1 if no batch has a timestamp. `maxTimestampOffset` is the last offset of the first batch with this timestamp. */
  get maxTimestamp(): number {
    if (this.maxTimestampRead === timestampUnread) this.readMaxTimestamp();
    return this.maxTimestampRead;
  }

  get maxTimestampOffset(): number {
    if (this.maxTimestampRead === timestampUnread) this.readMaxTimestamp();
    return this.maxTimestampOffsetRead;
  }

  /** The latest timestamp, for retention by time. If no batch has a timestamp, the time when the file was last changed. */
  get largestTimestamp(): number {
    return this.maxTimestamp >= 0 ? this.maxTimestamp : this.modifiedMs;
  }

  /** The max timestamp of the first batch. Rolling by time counts from it. */
  get firstTimestamp(): number {
    if (this.firstTimestampRead === timestampUnread) {
      const walk = new HeaderWalk(this.log, 0, this.writtenBytes);
      this.firstTimestampRead = walk.next() ? batchMaxTimestamp(walk.piece, walk.at) : -1;
    }
    return this.firstTimestampRead;
  }

  /** Allocates the file at full length (the `preallocate` setting), so that appends never change its size. */
  preallocate(bytes: number): void {
    if (this.isPreallocated || this.writtenBytes > 0) return;
    this.log.truncate(bytes);
    this.isPreallocated = true;
  }

  /** Truncates the unused part of a preallocated file. */
  trim(): void {
    if (!this.isPreallocated) return;
    this.log.truncate(this.writtenBytes);
    this.isPreallocated = false;
  }

  /**
   * Call this when a batch was queued at the segment's end. Updates the segment's size and latest timestamp, and its indexes when they are due for an entry.
   */
  noteBatch(sizeBytes: number, lastOffset: number, maxTimestamp: number, indexIntervalBytes: number): void {
    this.isUntouched = false;
    if (this.sizeBytes === 0) this.firstTimestampRead = maxTimestamp;
    if (maxTimestamp > this.maxTimestamp) {
      this.maxTimestampRead = maxTimestamp;
      this.maxTimestampOffsetRead = lastOffset;
    }
    if (this.bytesSinceIndexEntry > indexIntervalBytes) {
      this.indexes.addOffset(lastOffset, this.sizeBytes);
      this.indexes.addTime(this.maxTimestampRead, this.maxTimestampOffsetRead);
      this.bytesSinceIndexEntry = 0;
    }
    this.lastPosition = this.sizeBytes;
    this.lastOffset = lastOffset;
    this.sizeBytes += sizeBytes;
    this.bytesSinceIndexEntry += sizeBytes;
  }

  mark(): SegmentMark {
    return {
      sizeBytes: this.sizeBytes,
      bytesSinceIndexEntry: this.bytesSinceIndexEntry,
      maxTimestamp: this.maxTimestampRead,
      maxTimestampOffset: this.maxTimestampOffsetRead,
    };
  }

  /**
   * Restores the values that the segment had when `mark` was taken and it ended at `endOffset`, because later appends could not be written. Does not truncate
   * the file. If it contains bytes of these appends, either the caller truncates it, or the next write overwrites them.
   */
  restore(mark: SegmentMark, endOffset: number): void {
    this.sizeBytes = mark.sizeBytes;
    this.lastPosition = -1;
    this.indexes.truncate(endOffset);
    this.bytesSinceIndexEntry = mark.bytesSinceIndexEntry;
    this.maxTimestampRead = mark.maxTimestamp;
    this.maxTimestampOffsetRead = mark.maxTimestampOffset;
    if (mark.sizeBytes === 0) this.firstTimestampRead = -1;
    this.writtenBytes = Math.min(this.writtenBytes, mark.sizeBytes);
  }

  /** Whether a batch that ends at `lastOffset` needs a new segment. */
  mustRoll(
    batchBytes: number,
    lastOffset: number,
    maxTimestamp: number,
    nowMs: number,
    jitterMs: number,
    config: LogConfig,
  ): boolean {
    if (this.sizeBytes > Math.min(config.segmentBytes, segmentBytesMax) - batchBytes) return true;
    if (lastOffset - this.baseOffset > relativeOffsetMax) return true;
    if (this.sizeBytes === 0) return false;
    if (this.isUntouched && this.endsDamaged()) return true;
    // A segment that was begun under a fast clock would not roll by time until that date.
    const timestampMax = nowMs + config.messageTimestampAfterMsMax;
    if (this.firstTimestamp > timestampMax) {
      // After a restart, `createdMs` is the time at which the segment was opened.
      if (this.createdMs > timestampMax || nowMs - this.createdMs > segmentMsMax(config)) return true;
    }
    const waitedMs = this.firstTimestamp >= 0 ? maxTimestamp - this.firstTimestamp : nowMs - this.createdMs;
    if (waitedMs > segmentMsMax(config) - jitterMs) return true;
    return this.indexes.isFull(config.segmentIndexBytes);
  }

  /** Whether the segment ends with damaged bytes. If so, the next batch needs a new segment: reads stop at the damage, and would not find a batch after it. */
  private endsDamaged(): boolean {
    const walk = new HeaderWalk(this.log, this.positionFor(Number.MAX_SAFE_INTEGER), this.writtenBytes);
    while (walk.next()) {}
    return walk.damagedAt >= 0;
  }

  /** Adds the segment's max timestamp as the last entry of its time index. It can then be read later without looking at batches. */
  closeTimeIndex(): void {
    if (!this.isUntouched && this.sizeBytes > 0 && this.maxTimestamp >= 0)
      this.indexes.addTime(this.maxTimestamp, this.maxTimestampOffset);
  }

  /** In a compacted log, only an index entry tells a closed segment's lost end from a gap. Adds one unless the time index has it. */
  indexLastBatch({ cleanupPolicy }: LogConfig): void {
    if (!cleanupPolicy.compact || this.sizeBytes === 0 || this.holes.length > 0) return;
    const entry = this.indexes.entryFor(Number.MAX_SAFE_INTEGER) ?? { offset: this.baseOffset, position: 0 };
    if (this.lastPosition < 0 && fitsBatches(this, { ...entry, offset: Number.MAX_SAFE_INTEGER })) {
      const walk = new HeaderWalk(this.log, entry.position, this.writtenBytes);
      while (walk.next()) [this.lastPosition, this.lastOffset] = [walk.position, walk.lastOffset];
    }
    const { lastOffset, lastPosition } = this;
    if (lastPosition > entry.position && lastOffset > Math.max(entry.offset, this.indexes.lastTimeOffset()))
      this.indexes.addOffset(lastOffset, lastPosition);
  }

  /** Returns the position, from the offset index, where a search for `offset` begins. If no batch begins there, the index is wrong and is rebuilt first. */
  positionFor(offset: number): number {
    const entry = this.indexes.entryFor(offset);
    if (this.holes.length > 0) {
      const start = this.holes.findLast(({ endOffset }) => endOffset <= offset)?.endPosition ?? 0;
      const isInSpan = entry !== null && entry.position > start && entry.position < this.soundEnd(offset);
      return isInSpan && fitsBatches(this, entry) ? entry.position : start;
    }
    if (entry === null || entry.position === 0) return 0;
    if (entry.position >= this.writtenBytes && this.sizeBytes > this.writtenBytes) return entry.position;
    if (fitsBatches(this, entry)) return entry.position;
    this.environment.logger.warn({ path: this.log.path }, "an offset index does not match its segment and is rebuilt");
    rebuildOffsets(this);
    this.indexes.hasWrongFile = true;
    return this.indexes.entryFor(offset)?.position ?? 0;
  }

  holeAt(offset: number): Hole | undefined {
    return this.holes.find(({ endOffset, startOffset }) => startOffset <= offset && offset < endOffset);
  }

  /** The position up to which the file can be read from `offset` on. */
  soundEnd(offset: number): number {
    if (this.holes.length === 0) return this.writtenBytes;
    return this.holes.find(({ endOffset }) => endOffset > offset)?.position ?? this.writtenBytes;
  }

  /** Throws DamagedSegment if `offset` is in a hole. */
  refuseHole(offset: number): void {
    const hole = this.holes.length === 0 ? undefined : this.holeAt(offset);
    if (hole !== undefined) throw new DamagedSegment(this.log.path, hole.position, hole.startOffset);
  }

  /** The position of a batch that begins at `position` or earlier, but at most about one index interval earlier. */
  batchStartBefore(position: number): number {
    const entry = this.indexes.entryAtPosition(position);
    return entry === null ? 0 : this.positionFor(entry.offset);
  }

  /** The first written batch that ends at `offset` or later; null if there is none. Throws DamagedSegment if the batch is missing because of damage. */
  find(offset: number): BatchPlace | null {
    if (!this.isFileMade) return null;
    this.refuseHole(offset);
    const position = this.positionFor(offset);
    const place = this.findFrom(position, offset);
    if (position === 0 || (place !== null && place.baseOffset <= offset) || this.holes.length > 0) return place;
    // Offsets are missing. The first batch of the search may have too low an offset, which only its predecessor reveals.
    return this.findFrom(this.batchStartBefore(position - 1), offset);
  }

  private findFrom(start: number, offset: number): BatchPlace | null {
    const walk = new HeaderWalk(this.log, start, this.soundEnd(offset));
    let next: number = this.baseOffset;
    while (walk.next()) {
      const { baseOffset, lastOffset, position, sizeBytes } = walk;
      if (baseOffset < next) this.checkEnd(position, next);
      if (lastOffset >= offset) {
        if (baseOffset > offset && walk.next() && walk.baseOffset <= lastOffset) this.checkEnd(position, next);
        return { position, sizeBytes, baseOffset, lastOffset };
      }
      next = lastOffset + 1;
    }
    this.checkEnd(walk.damagedAt, next, offset);
    return null;
  }

  /**
   * Called when a search has found no record at `offset` or later. `next`: the offset up to which the search has read. Throws DamagedSegment if records are
   * missing. That is so if the search ended at bytes that are not a batch (`damagedAt` is not negative), or if the file is empty but its indexes have entries.
   * (A segment that compaction has emptied has empty indexes.)
   */
  checkEnd(damagedAt: number, next: number, offset: number = next): void {
    const isEmptied = this.sizeBytes === 0 && this.indexes.lastOffset >= offset;
    if (damagedAt < 0 && !isEmptied) return;
    throw new DamagedSegment(this.log.path, damagedAt < 0 ? this.writtenBytes : damagedAt, next);
  }

  /** One past the last offset in the file; the base offset if there is no batch. */
  readNextOffset(): number {
    let next: number = this.holes.at(-1)?.endOffset ?? this.baseOffset;
    if (this.writtenBytes === 0) return next;
    const walk = new HeaderWalk(this.log, this.positionFor(Number.MAX_SAFE_INTEGER), this.writtenBytes);
    while (walk.next()) next = walk.lastOffset + 1;
    return next;
  }

  /**
   * The position from which the file must be truncated to remove the records from `offset` on; null if nothing is to be removed. Throws DamagedSegment if
   * records before `offset` are missing, unless their hole is known.
   */
  truncatedPosition(offset: number): number | null {
    try {
      return this.find(offset)?.position ?? null;
    } catch (error) {
      if (error instanceof DamagedSegment && (error.offset === offset || this.holeAt(offset) !== undefined))
        return error.position;
      throw error;
    }
  }

  /** Truncates the segment to `offset`. Returns how many bytes were removed. */
  truncate(offset: number): number {
    const position = this.truncatedPosition(offset);
    this.indexes.truncate(offset);
    const cut = this.holeAt(offset);
    const before = this.holes.filter(({ endOffset, startOffset }) => startOffset < offset && endOffset <= offset);
    if (cut !== undefined) this.indexes.truncate(cut.startOffset);
    if (cut !== undefined && cut.startOffset < offset)
      before.push({ ...cut, endOffset: offset as Offset, endPosition: cut.position });
    this.holes = before;
    return position === null ? 0 : this.truncateBytes(position);
  }

  truncateBytes(sizeBytes: number): number {
    this.isUntouched = false;
    const truncate = this.writtenBytes - sizeBytes;
    this.log.truncate(sizeBytes);
    this.lastPosition = -1;
    this.isPreallocated = false;
    this.sizeBytes = this.writtenBytes = sizeBytes;
    this.recentFrom = Math.min(this.recentFrom, sizeBytes);
    this.bytesSinceIndexEntry = 0;
    this.maxTimestampRead = sizeBytes === 0 ? -1 : timestampUnread;
    this.firstTimestampRead = sizeBytes === 0 ? -1 : this.firstTimestampRead;
    if (sizeBytes === 0) this.createdMs = this.environment.clock.wallMs();
    return truncate;
  }

  /** Discards the entries of the indexes. The caller then reads the segment's batches again and passes each to `noteBatch`, which adds new entries. */
  beginRebuild(): void {
    this.isUntouched = false;
    this.indexes.reset();
    this.lastPosition = -1;
    this.bytesSinceIndexEntry = 0;
    this.maxTimestampRead = -1;
    this.maxTimestampOffsetRead = this.baseOffset;
    this.firstTimestampRead = -1;
    this.sizeBytes = 0;
  }

  /** Call this when the time index has been replaced. */
  forgetTimestamps(): void {
    this.maxTimestampRead = timestampUnread;
  }

  pathOf(suffix: string): string {
    return this.prefix + suffix + this.suffix;
  }

  filePaths(): string[] {
    const { disk } = this.environment;
    return [fileSuffix.log, fileSuffix.offsetIndex, fileSuffix.timeIndex, fileSuffix.transactionIndex]
      .map((suffix) => this.prefix + suffix + this.suffix)
      .filter((path) => disk.status(path) !== null);
  }

  /** Renames all files to `.deleted`. A reader that has the log file open can continue. Returns the new paths. */
  renameDeleted(): string[] {
    const renamed = this.changeSuffix(fileSuffix.deleted);
    this.indexes.forget();
    return renamed;
  }

  /**
   * Renames all files, the one with the batches first. After a crash in between, the files that still have the old suffix tell the next start that the renaming
   * was not complete.
   */
  changeSuffix(suffix: string): string[] {
    const { disk } = this.environment;
    const logPath = this.prefix + fileSuffix.log + this.suffix;
    const renamed: string[] = [];
    for (const path of this.filePaths()) {
      const target = path.slice(0, path.length - this.suffix.length) + suffix;
      if (path === logPath && this.file !== null) this.file.renameTo(target);
      else disk.rename(path, target);
      renamed.push(target);
    }
    this.suffix = suffix;
    this.indexes.changeSuffix(suffix);
    return renamed;
  }

  /** Closes the segment's log file. The next use opens it again. */
  release(): void {
    this.file?.close();
    this.file = null;
  }

  /** Call this when the log's folder has been renamed. */
  moveTo(folder: string): void {
    this.release();
    this.prefix = `${folder}/${offsetFileName(this.baseOffset, "")}`;
    this.indexes.moveTo(this.prefix);
  }

  /** Finds the latest timestamp: takes the last entry of the time index, then looks at the batches after it. */
  private readMaxTimestamp(): void {
    let maxTimestamp = this.indexes.lastTimestamp();
    let maxTimestampOffset = this.indexes.lastTimeOffset();
    const walk = new HeaderWalk(this.log, this.positionFor(maxTimestampOffset), this.soundEnd(maxTimestampOffset));
    while (walk.next()) {
      const timestamp = batchMaxTimestamp(walk.piece, walk.at);
      if (timestamp <= maxTimestamp) continue;
      maxTimestamp = timestamp;
      maxTimestampOffset = walk.lastOffset;
    }
    this.maxTimestampRead = maxTimestamp;
    this.maxTimestampOffsetRead = maxTimestampOffset;
  }
}
