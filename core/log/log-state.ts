// The state of a partition's log, and the steps that several operations share: finding and deleting segments, writing producer snapshots and replaying batches
// after them. Internal to core/log; other packages use PartitionLog.

import { type Disk, DiskError, expiryNowMs, type Uuid } from "../base/index.ts";
import { batchBaseOffset, batchIsControl, batchProducerId, type Offset, type TopicPartition } from "../model/index.ts";
import type { LogEnvironment } from "./base/environment.ts";
import { type LogConfig, segmentMsMax } from "./base/log-config.ts";
import type { LogSpace } from "./base/log-space.ts";
import type { HeldRemovals } from "./cleaner/removal-gate.ts";
import { encodeLeaderEpochs, type LeaderEpochEntry } from "./files/checkpoint-files.ts";
import { fileSuffix, offsetFileName, partitionFile } from "./files/file-names.ts";
import { ReplacedFile } from "./files/replaced-file.ts";
import { KnownDamage } from "./health/known-damage.ts";
import { LeaderEpochCache } from "./leader-epoch-cache.ts";
import { PastRemovals } from "./past-removals.ts";
import { decodeSnapshot, encodeSnapshot, producerSnapshotBytesMax } from "./producers/producer-snapshot.ts";
import { isExpired, ProducerState } from "./producers/producer-state.ts";
import { WaitingFloor } from "./retention/waiting-floor.ts";
import { type AbortedEntry, encodeAborted } from "./segment/aborted-entries.ts";
import { isSuperfluous, soundSpans } from "./segment/holes.ts";
import { Segment } from "./segment/segment.ts";
import { HeaderWalk } from "./segment/segment-reader.ts";

export interface LogPlace {
  readonly topicPartition: TopicPartition;
  /** The path of the log directory that holds the partition. */
  readonly directory: string;
  /** The path of the partition's own folder in the log directory. */
  readonly folder: string;
}

export class LogState {
  // The fields that each append reads come first, so that they share few lines of the CPU's cache (decision 0079).
  readonly environment: LogEnvironment;
  readonly directory: string;
  readonly space: LogSpace;
  config: LogConfig;
  /** The last segment, to which records are appended. The setter of `segments` keeps it. */
  active!: Segment;
  epochs = new LeaderEpochCache();
  readonly producers = new ProducerState();
  logStartOffset = 0 as Offset;
  logEndOffset = 0 as Offset;
  writtenEndOffset = 0 as Offset;
  highWatermark = 0 as Offset;
  recoveryPoint = 0 as Offset;
  /** Until the device has everything below `syncEndOffset`, records from `syncStartOffset` on wait for it. */
  private syncStartOffset = 0;
  private syncEndOffset = 0;
  /**
   * True if the recovery point in the checkpoint file is higher than this log's. The file must then be rewritten before new records are written: after a crash,
   * a start would otherwise assume that these records are on the device.
   */
  isRecoveryPointLowered = false;
  /** The segment that was truncated without a sync. It must be synced before new records are written, else a power failure may bring its old end back. */
  truncateSegment: Segment | null = null;
  /**
   * The active segment is rolled this much earlier than segment.ms says. This is a random part of segment.jitter.ms, drawn for each segment so that many
   * partitions do not roll at the same time.
   */
  rollJitterMs = 0;
  /** True once a file of this log could not be written or read, or once the log directory has failed. Nothing is appended to the log any more. */
  isOffline = false;
  /** True after a full device was logged, until a write succeeds. In the meantime the same error is not logged again. */
  isFullReported = false;

  private allSegments: readonly Segment[] = [];
  readonly topicPartition: TopicPartition;
  folder: string;
  topicId: Uuid | null = null;
  /** The leader epochs that the file on disk has; null if that is unknown. */
  savedEpochs: readonly LeaderEpochEntry[] | null = [];
  /** Whether the leader-epoch file may have been written without a sync. It is written again once the log has records. */
  areEpochsUnsynced = false;
  /** Null until the leader-epoch file is first written on the thread pool. */
  private epochsFile: ReplacedFile | null = null;
  /** Offsets of the producer snapshots on disk, ascending. */
  snapshots: number[] = [];
  /**
   * The offset of the last producer snapshot or, if there is none, the log start offset. A snapshot at this offset or below would contain nothing new, so none
   * is written there.
   */
  snapshotFloor = 0;
  /** The local segments up to this offset are in remote storage too (KIP-405). Local retention deletes only these. */
  tieredEndOffset = 0 as Offset;
  /** Asks remote storage for the oldest local segments, of about so many bytes. Resolves with the end of those it has. */
  confirmTiered: ((bytes: number) => Promise<number>) | null = null;
  /** The log is compacted below this offset; null if it was never compacted, or must be compacted again from its start. */
  cleanedOffset: Offset | null = null;
  /** What the last compaction has kept for other replicas; null if nothing. */
  heldRemovals: HeldRemovals | null = null;
  readonly removals: PastRemovals = new PastRemovals(this);
  readonly waitingFloor = new WaitingFloor(this);
  readonly damage = new KnownDamage(this);
  /** True if a gap in the offsets can only be damage. */
  isGapless = false;
  /** The leader epochs below this offset come from a file that nothing vouches for. */
  epochsTrustedFrom = 0;
  /** Whether that file has turned out to be wrong. It then proves nothing that an epoch is not in it. */
  hasMendedEpochs = false;
  /** The end of the latest appended batch that follows a gap, as those from a compacted log do. */
  endBehindGap = -1;
  private confirmedEnd = -1;
  /**
   * Rises whenever the log is truncated, moved or closed. Asynchronous work on the log's files remembers this number when it begins, and begins again if the
   * number has changed in the meantime.
   */
  reshapeCount = 0;
  /** Rises whenever the log is truncated. */
  truncateCount = 0;
  /** True if the folder is new and the log directory has not been synced since the folder was created. A power failure could then remove the folder. */
  isFolderNew = false;
  /** True if files were created or removed since the folder was last synced. */
  isFolderDirty = false;
  /** Rises with each such change. A sync on the thread pool covers only the changes before it began. */
  folderChangeCount = 0;

  constructor(environment: LogEnvironment, place: LogPlace, config: LogConfig) {
    this.environment = environment;
    this.topicPartition = place.topicPartition;
    this.directory = place.directory;
    this.space = environment.spaceOf(place.directory);
    this.folder = place.folder;
    this.config = config;
    this.drawJitter();
  }

  /** The log's segments, sorted by base offset; never empty once the log is loaded. */
  get segments(): readonly Segment[] {
    return this.allSegments;
  }

  set segments(segments: readonly Segment[]) {
    this.allSegments = segments;
    this.active = segments.at(-1)!;
  }

  /**
   * Whether old segments are copied to remote storage (remote.storage.enable). The log may then start before its first local segment. The segments of a
   * compacted topic are never copied.
   */
  get isTiered(): boolean {
    const { cleanupPolicy, remoteStorageEnable } = this.config;
    return remoteStorageEnable && !cleanupPolicy.compact;
  }

  /** Records from the log start offset up to this offset are in remote storage only. */
  get localLogStartOffset(): Offset {
    return Math.max(this.logStartOffset, this.segments[0]!.baseOffset) as Offset;
  }

  private noteFolderChange(): void {
    this.isFolderDirty = true;
    this.folderChangeCount++;
  }

  drawJitter(): void {
    const bound = Math.min(this.config.segmentJitterMs, segmentMsMax(this.config));
    this.rollJitterMs = bound <= 0 ? 0 : this.environment.random.uint32() % bound;
  }

  addSegment(baseOffset: Offset): Segment {
    const segment = new Segment(this.environment, this.folder, baseOffset, null);
    this.segments = [...this.segments, segment];
    this.noteFolderChange();
    this.drawJitter();
    return segment;
  }

  /** The index in `segments` of the segment whose range includes `offset`; -1 if `offset` is before the first segment. */
  segmentIndexFor(offset: number): number {
    const { segments } = this;
    // Most reads are in the active segment, so it is tried first.
    if (segments[segments.length - 1]!.baseOffset <= offset) return segments.length - 1;
    let low = 0;
    let high = segments.length - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (segments[middle]!.baseOffset <= offset) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  /** Where the segment at `index` ends: at the next one's base offset, or at the end of the written records. */
  segmentEnd(index: number): number {
    return this.segments[index + 1]?.baseOffset ?? this.writtenEndOffset;
  }

  get unflushedMessages(): number {
    return this.writtenEndOffset - this.recoveryPoint;
  }

  /** The segments with records below `upTo` that may not be on the device. */
  unflushedSegments(upTo: number): Segment[] {
    const { truncateSegment, recoveryPoint, segments } = this;
    return segments.filter((segment, index) => {
      const end = segments[index + 1]?.baseOffset ?? Number.POSITIVE_INFINITY;
      const isUnflushed = segment === truncateSegment || (segment.baseOffset < upTo && end > recoveryPoint);
      return isUnflushed && segment.isOnDisk;
    });
  }

  /** The end of the records in the file, without those that have to be on the device first. */
  get settledEndOffset(): Offset {
    const { recoveryPoint, writtenEndOffset } = this;
    if (this.environment.isGroupCommit) return Math.min(writtenEndOffset, recoveryPoint) as Offset;
    if (recoveryPoint >= this.syncEndOffset) return writtenEndOffset;
    return Math.min(writtenEndOffset, Math.max(recoveryPoint, this.syncStartOffset)) as Offset;
  }

  /** Makes the records from `firstOffset` on, which were just appended, wait for the device. */
  requireSync(firstOffset: Offset): void {
    if (!this.environment.syncsOnlyReplica) return;
    if (this.recoveryPoint >= this.syncEndOffset) this.syncStartOffset = firstOffset;
    this.syncEndOffset = this.logEndOffset;
  }

  /** Call this when the segments have been truncated to `offset`. */
  endAt(offset: Offset): void {
    // The recovery point falls below, which must not make synced records wait again.
    const isWaiting = this.recoveryPoint < this.syncEndOffset && this.syncStartOffset < offset;
    this.syncEndOffset = isWaiting ? Math.min(this.syncEndOffset, offset) : 0;
    this.logEndOffset = this.writtenEndOffset = offset;
    // The truncation is not on the device yet, so after a power failure the segment may have its old end again. Lower the recovery point to the beginning of
    // the segment, so that recovery then checks all of it.
    const flushed = Math.min(this.recoveryPoint, offset, this.active.baseOffset) as Offset;
    if (flushed < this.recoveryPoint) this.isRecoveryPointLowered = true;
    this.recoveryPoint = flushed;
    this.highWatermark = Math.min(this.highWatermark, offset) as Offset;
    this.tieredEndOffset = Math.min(this.tieredEndOffset, offset) as Offset;
    this.reshapeCount++;
    this.truncateCount++;
    this.heldRemovals = null;
    // After the truncation, the active segment gets new records, which are not compacted yet. So the log counts as compacted only up to the beginning of this
    // segment.
    if (this.cleanedOffset !== null)
      this.cleanedOffset = Math.min(this.cleanedOffset, this.active.baseOffset) as Offset;
  }

  /** If the log ends with a hole, begins a new segment: only its name can tell where the hole ends. */
  rollBehindHole(): void {
    const { active, logEndOffset } = this;
    const hole = active.holes.at(-1);
    if (hole?.endOffset !== logEndOffset || logEndOffset === active.baseOffset) return;
    active.trim();
    active.indexes.close();
    void this.addSegment(logEndOffset).log;
  }

  /** Syncs the truncated segment. Throws DiskError if the disk fails. */
  syncTruncation(): void {
    const { truncateSegment, segments } = this;
    if (truncateSegment === null) return;
    if (segments.includes(truncateSegment) && truncateSegment.isOnDisk) truncateSegment.log.sync();
    this.truncateSegment = null;
  }

  /** Removes the segments and their snapshots from the log. Their files are removed after file.delete.delay.ms. */
  deleteSegments(segments: readonly Segment[]): void {
    if (segments.length === 0) return;
    this.segments = this.segments.filter((segment) => !segments.includes(segment));
    const paths: string[] = [];
    for (const segment of segments) {
      paths.push(...segment.renameDeleted());
      const snapshot = this.snapshots.indexOf(segment.baseOffset);
      if (snapshot >= 0) paths.push(this.renameSnapshotDeleted(this.snapshots.splice(snapshot, 1)[0]!));
    }
    this.noteFolderChange();
    this.removeAfterDelay(paths, segments);
    this.damage.review();
  }

  /** After file.delete.delay.ms, removes the files and closes their descriptors. The device frees the space of a removed file only when the file is closed. */
  removeAfterDelay(paths: readonly string[], segments: readonly Segment[]): void {
    this.environment.removeAfterDelay(paths, this.config.fileDeleteDelayMs, () => {
      for (const segment of segments) segment.release();
    });
  }

  /**
   * Removes the segments and their files at once, because their offsets will be written again. The newest goes first, so
   * that a crash leaves no gap. The removal is on the device when this returns: if a power failure brought them back
   * after the caller has truncated the segment before them, recovery would take that segment for a complete one.
   */
  dropSegments(segments: readonly Segment[]): void {
    const { disk } = this.environment;
    const hadRecords = this.segments.some(({ sizeBytes }) => sizeBytes > 0);
    this.segments = this.segments.filter((segment) => !segments.includes(segment));
    this.reshapeCount++;
    for (const segment of segments.toReversed()) {
      const paths = segment.filePaths();
      segment.release();
      segment.indexes.forget();
      for (const path of paths) disk.removeFile(path);
    }
    this.noteFolderChange();
    if (hadRecords && segments.length > 0) disk.syncDirectory(this.folder);
  }

  /** Writes a snapshot of the producers, unless there is one at this offset or later. */
  writeSnapshot(
    bytes: Buffer = encodeSnapshot(this.producers.entries()),
    offset: number = this.producers.endOffset,
  ): void {
    if (offset <= this.snapshotFloor) return;
    writePlainFile(this.environment.disk, this.snapshotPath(offset), bytes);
    this.noteSnapshot(offset);
  }

  /** Writes a producer snapshot, which confirms the log's end to the next start, and spares it reading the same batches again. */
  leaveSnapshot(): void {
    try {
      this.writeSnapshot();
    } catch (error) {
      // A full disk must not prevent the log from being used.
      if (!(error instanceof DiskError)) throw error;
      this.environment.logger.warn({ folder: this.folder, code: error.code }, "no producer snapshot could be written");
    }
  }

  /** Call this when the log ends behind a real gap, which a start would otherwise take for a flipped bit. */
  confirmEnd(): void {
    const earlier = this.confirmedEnd;
    this.leaveSnapshot();
    this.confirmedEnd = this.logEndOffset;
    if (earlier <= this.active.baseOffset || earlier >= this.logEndOffset) return;
    try {
      this.removeSnapshot(earlier);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.environment.logger.warn({ folder: this.folder, code: error.code }, "an old producer snapshot stays");
    }
  }

  /** Call this when the snapshot's file has been written. */
  noteSnapshot(offset: number): void {
    if (!this.snapshots.includes(offset)) this.snapshots.push(offset);
    this.snapshots.sort((one, other) => one - other);
    this.snapshotFloor = Math.max(this.snapshotFloor, offset);
    this.noteFolderChange();
  }

  removeSnapshot(offset: number): void {
    const index = this.snapshots.indexOf(offset);
    if (index < 0) return;
    this.snapshots.splice(index, 1);
    const path = this.snapshotPath(offset);
    if (this.environment.disk.status(path) !== null) this.environment.disk.removeFile(path);
    this.snapshotFloor = this.snapshots.at(-1) ?? this.logStartOffset;
  }

  /**
   * Removes the producer snapshots that earlier restarts have left at other offsets than the base offset of a segment. Keeps the latest of them if it is in the
   * active segment.
   */
  removeStraySnapshots(): void {
    const bases = new Set<number>(this.segments.map((segment) => segment.baseOffset));
    const strays = this.snapshots.filter((offset) => !bases.has(offset));
    const latest = strays.at(-1);
    for (const offset of strays) {
      if (offset !== latest || this.active.baseOffset > offset) this.removeSnapshot(offset);
    }
  }

  /**
   * Restores the producers' state as of offset `upTo`, from the latest snapshot at or before it and the batches after that. `afterCleanStop` is true if the
   * last shutdown was clean. A log without any snapshot then had no producers, so no batch is read.
   */
  rebuildProducers(upTo: Offset, afterCleanStop: boolean): void {
    if (afterCleanStop && this.snapshots.length === 0) {
      this.producers.load([], upTo);
      this.snapshotFloor = this.logStartOffset;
      return;
    }
    for (const offset of [...this.snapshots]) {
      if (offset > upTo || offset <= this.logStartOffset) this.removeSnapshot(offset);
    }
    this.loadLatestSnapshot();
    if (this.producers.endOffset < upTo) this.replayProducers(this.producers.endOffset, upTo);
    this.producers.endOffset = upTo;
    this.producers.settle(this.producers.changeCount);
  }

  /** Once no hole is left, replays the batches from the blind spot on, and builds their transaction indexes again. No append may be queued. */
  clearBlindSpot(): void {
    const { damage, logEndOffset, logStartOffset, producers, segments } = this;
    const from = damage.blindSpot?.offset;
    if (from === undefined || segments.some(({ holes }) => holes.some((hole) => !isSuperfluous(hole, logStartOffset))))
      return;
    for (const offset of this.snapshots.filter((one) => one > from)) this.removeSnapshot(offset);
    this.loadLatestSnapshot();
    const found: AbortedEntry[] = [];
    this.replayProducers(producers.endOffset, logEndOffset, found);
    producers.endOffset = logEndOffset;
    producers.settle(producers.changeCount);
    producers.onHighWatermark(this.highWatermark);
    for (const [index, { baseOffset, indexes, isOnDisk }] of segments.entries()) {
      if (baseOffset < from || !isOnDisk) continue;
      const own = found.filter(({ lastOffset }) => this.segmentIndexFor(lastOffset) === index);
      indexes.replace({ ...indexes.inspect().image, aborted: encodeAborted(own) });
    }
    damage.blindSpot = null;
  }

  /**
   * Updates the producers' state with the batches from offset `from` to `upTo`. On the way, writes a snapshot at the base offset of each of the log's last two
   * segments. With `aborted`, which collects the aborted transactions, it writes one for every segment.
   */
  private replayProducers(from: number, upTo: number, aborted?: AbortedEntry[]): void {
    const first = Math.max(this.segmentIndexFor(from), 0);
    for (let index = first; index < this.segments.length; index++) {
      const segment = this.segments[index]!;
      if (segment.baseOffset >= upTo) break;
      if (
        (aborted !== undefined || index >= this.segments.length - 2) &&
        segment.baseOffset > this.producers.endOffset
      ) {
        this.producers.endOffset = segment.baseOffset;
        this.producers.settle(this.producers.changeCount);
        this.writeSnapshot();
      }
      this.replaySegment(segment, from, upTo, aborted);
    }
  }

  private replaySegment(segment: Segment, from: number, upTo: number, aborted?: AbortedEntry[]): void {
    if (!segment.isOnDisk) return;
    const start = segment.writtenBytes === 0 ? 0 : segment.positionFor(from);
    for (const [index, { endPosition, position }] of soundSpans(segment.holes, segment.writtenBytes).entries()) {
      const walk = new HeaderWalk(segment.log, Math.max(start, position), endPosition);
      while (walk.next()) {
        if (walk.baseOffset >= upTo) return;
        if (walk.lastOffset < from || batchProducerId(walk.piece, walk.at) < 0) continue;
        const entry = this.replayBatch(segment, walk);
        if (entry !== null) aborted?.push(entry);
      }
      const hole = segment.holes[index];
      if (hole !== undefined && !isSuperfluous(hole, from)) this.damage.noteBlindSpot(segment);
      if (walk.damagedAt >= 0) this.damage.suspect(segment);
    }
  }

  private replayBatch(segment: Segment, walk: HeaderWalk): AbortedEntry | null {
    if (!batchIsControl(walk.piece, walk.at)) return this.noteProducer(walk.piece, walk.at);
    const whole = Buffer.allocUnsafe(walk.sizeBytes);
    return segment.log.read(whole, walk.position) === whole.length ? this.noteProducer(whole, 0) : null;
  }

  /** Updates the state of the producers with a batch that is already in the log. The batch cannot be refused, because the leader accepted it. */
  noteProducer(buffer: Buffer, position: number): ReturnType<ProducerState["commit"]> {
    const verdict = this.producers.check(buffer, position, { origin: "replication" });
    if (verdict.kind !== "new") return null;
    const aborted = this.producers.commit(verdict);
    this.producers.endOffset = Math.max(this.producers.endOffset, batchBaseOffset(buffer, position) + 1);
    return aborted;
  }

  /** Loads the latest snapshot that can be read. Without one, the producers are rebuilt from the log start offset. */
  private loadLatestSnapshot(): void {
    for (;;) {
      const offset = this.snapshots.at(-1);
      if (offset === undefined) break;
      const { disk } = this.environment;
      const path = this.snapshotPath(offset);
      const entries = disk.status(path) === null ? null : decodeSnapshot(disk.readFile(path, producerSnapshotBytesMax));
      if (entries === null) {
        this.environment.logger.warn(
          { path: this.snapshotPath(offset) },
          "a producer snapshot is damaged and is removed",
        );
        this.removeSnapshot(offset);
        continue;
      }
      const nowMs = expiryNowMs(this.environment.clock);
      const live = entries.filter((entry) => !isExpired(entry, nowMs, this.environment.producerIdExpirationMs));
      this.producers.load(live, offset);
      this.snapshotFloor = offset;
      return;
    }
    this.producers.load([], this.logStartOffset);
    this.snapshotFloor = this.logStartOffset;
  }

  /** Whether any segment has a file. During a roll, the older segments have one, but the active segment has none yet. */
  get hasSegmentOnDisk(): boolean {
    return this.segments.some((segment) => segment.isOnDisk);
  }

  /** Writes the leader-epoch file if its entries have changed. */
  writeEpochs(): void {
    if (this.epochsFile?.overtake() === true) this.forgetSavedEpochs();
    const entries = this.unsavedEpochs();
    if (entries === null) return;
    const { disk } = this.environment;
    // As long as the log has no records, nothing depends on the leader-epoch file, so it needs no sync: ten thousand idle partitions would otherwise wait for
    // the device ten thousand times.
    if (this.hasSegmentOnDisk) {
      disk.writeFileAtomic(this.epochsPath, encodeLeaderEpochs(entries));
      // `writeFileAtomic` has already synced the folder, so it needs no further sync.
      this.isFolderDirty = false;
    } else {
      writePlainFile(disk, this.epochsPath, encodeLeaderEpochs(entries));
    }
    this.noteSavedEpochs(entries);
    this.areEpochsUnsynced = !this.hasSegmentOnDisk;
  }

  /**
   * Writes the leader-epoch file like `writeEpochs`, but on the thread pool, and does not sync the folder. Gives up if the log is reshaped or
   * `writeEpochs` is called in the meantime.
   */
  async writeEpochsAsync(): Promise<void> {
    const entries = this.unsavedEpochs();
    if (entries === null) return;
    if (!this.hasSegmentOnDisk) return this.writeEpochs();
    const { epochsPath, reshapeCount } = this;
    const { disk, random } = this.environment;
    // Before the write has ended, this log may be deleted and another one created at the same path.
    this.epochsFile ??= new ReplacedFile(disk, random.uint32().toString(16));
    const isWanted = (): boolean => this.reshapeCount === reshapeCount;
    if (!(await this.epochsFile.replaceAsync(epochsPath, encodeLeaderEpochs(entries), isWanted))) {
      this.savedEpochs = null;
      return;
    }
    this.noteFolderChange();
    this.noteSavedEpochs(entries);
    this.areEpochsUnsynced = false;
  }

  /** The leader epochs to write to the leader-epoch file; null if the file already has them. */
  private unsavedEpochs(): readonly LeaderEpochEntry[] | null {
    const { epochs, savedEpochs: saved } = this;
    if (this.areEpochsUnsynced && this.hasSegmentOnDisk) return epochs.entries;
    if (!epochs.isDirty) return null;
    if (saved === null || !isSame(epochs.entries, saved)) return epochs.entries;
    epochs.isDirty = false;
    return null;
  }

  private forgetSavedEpochs(): void {
    this.savedEpochs = null;
    this.epochs.isDirty = true;
  }

  private noteSavedEpochs(entries: readonly LeaderEpochEntry[]): void {
    this.savedEpochs = entries;
    this.epochs.isDirty = this.epochs.entries !== entries;
  }

  private get epochsPath(): string {
    return `${this.folder}/${partitionFile.leaderEpochs}`;
  }

  snapshotPath(offset: number): string {
    return `${this.folder}/${offsetFileName(offset, fileSuffix.producerSnapshot)}`;
  }

  renameSnapshotDeleted(offset: number): string {
    const path = this.snapshotPath(offset);
    const target = path + fileSuffix.deleted;
    if (this.environment.disk.status(path) !== null) this.environment.disk.rename(path, target);
    return target;
  }
}

function isSame(one: readonly LeaderEpochEntry[], other: readonly LeaderEpochEntry[]): boolean {
  if (one === other) return true;
  if (one.length !== other.length) return false;
  return one.every(
    ({ epoch, startOffset }, at) => epoch === other[at]!.epoch && startOffset === other[at]!.startOffset,
  );
}

/** Writes a small file without syncing it. Only for files whose loss would be noticed and would do no harm. */
export function writePlainFile(disk: Disk, path: string, bytes: Buffer): void {
  const file = disk.open(path, "append");
  try {
    if (bytes.length > 0) file.write([bytes], 0);
    if (file.sizeBytes() > bytes.length) file.truncate(bytes.length);
  } finally {
    file.close();
  }
}
