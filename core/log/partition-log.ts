// One partition's log. Appends change memory only: `writePending`, called once in each round of the event loop, writes the batches to the file, and until then
// nobody may read or acknowledge them. The log owns the appended bytes until they are written. It decodes records only for a search by timestamp or if the
// topic's settings demand it, and opens a file only when it needs it.

import { assert, DiskError, type Uuid } from "../base/index.ts";
import { isBrokerStateTopic, type LeaderEpoch, type Offset, type TopicPartition } from "../model/index.ts";
import { ErrorCode } from "../protocol/index.ts";
import { refusal } from "./append/append-validation.ts";
import { LogAppender } from "./append/log-append.ts";
import { LogFlush } from "./append/log-flush.ts";
import { noteFailure, PendingWrites } from "./append/pending-writes.ts";
import type { LogConfig } from "./base/log-config.ts";
import type {
  AbortedTransaction,
  ActiveProducer,
  AppendOptions,
  AppendOutcome,
  DeleteRecordsOutcome,
  EpochEndOffset,
  LogSlice,
  ReadOptions,
  ReadOutcome,
  SegmentDeletion,
  TimestampedOffset,
} from "./base/outcomes.ts";
import { encodePartitionMetadata, type LeaderEpochEntry } from "./files/checkpoint-files.ts";
import { partitionFile } from "./files/file-names.ts";
import { replayBlindSpot } from "./health/blind-spot.ts";
import { checkSuspect } from "./health/segment-check.ts";
import type { LogState } from "./log-state.ts";
import { decodeSnapshot } from "./producers/producer-snapshot.ts";
import { activeProducersOf } from "./producers/producer-state.ts";
import { abortedTransactions, checkTruncation, isSliceCommitted, readLog, sliceEndOffset } from "./read/log-read.ts";
import { runLater, runNow, searchMaxTimestamp, searchTimestamp } from "./read/log-search.ts";
import { deleteOldSegments, evictSegment, type RetentionActions, totalBytes } from "./retention/log-retention.ts";
import type { DamagedRange } from "./segment/holes.ts";
import type { EarlierLog } from "./tiered-log.ts";

const noBytes = Buffer.alloc(0);

export class PartitionLog {
  readonly waitingFloor: LogState["waitingFloor"];
  private readonly state: LogState;
  private readonly pending: PendingWrites;
  private readonly appender: LogAppender;
  private readonly flusher: LogFlush;
  private readonly hasBrokerState: boolean;
  /** True once the log is closed or released: none of its files is read or written any more. */
  isClosed = false;

  /** `state` must come from `createLog` or `LogLoader`, which have read or created the log's files. */
  constructor(state: LogState) {
    this.state = state;
    this.waitingFloor = state.waitingFloor;
    this.pending = new PendingWrites(state);
    this.pending.flushAsync = (upTo) => this.flushAsync(upTo);
    this.appender = new LogAppender(state, this.pending);
    this.flusher = new LogFlush(state);
    state.damage.suspect = (segment) => void this.suspect(segment.baseOffset);
    this.hasBrokerState = isBrokerStateTopic(state.topicPartition.topic);
  }

  get topicPartition(): TopicPartition {
    return this.state.topicPartition;
  }
  /** The log directory (an entry of log.dirs) that holds the log. */
  get directory(): string {
    return this.state.directory;
  }
  /** The path of the folder with the partition's files. */
  get path(): string {
    return this.state.folder;
  }
  get topicId(): Uuid | null {
    return this.state.topicId;
  }
  get config(): LogConfig {
    return this.state.config;
  }
  get logStartOffset(): Offset {
    return this.state.logStartOffset;
  }
  /** Whether old segments are in remote storage (KIP-405). */
  get isTiered(): boolean {
    return this.state.isTiered;
  }
  /** Records from `logStartOffset` up to this offset are in remote storage only. */
  get localLogStartOffset(): Offset {
    return this.state.localLogStartOffset;
  }
  /** The offset of the next record. Some of the records below it may still be in memory, and not in the file. */
  get logEndOffset(): Offset {
    return this.state.logEndOffset;
  }
  /** The records below this offset may be acknowledged and read: they are in the file, or on the device if they need that. */
  get writtenEndOffset(): Offset {
    return this.state.settledEndOffset;
  }
  get highWatermark(): Offset {
    return this.state.highWatermark;
  }
  /** All records below this offset are on the device. */
  get recoveryPoint(): Offset {
    return this.state.recoveryPoint;
  }
  /** The latest leader epoch that the log knows; -1 if it knows none. */
  get latestLeaderEpoch(): LeaderEpoch {
    return this.state.epochs.latestEpoch;
  }
  get leaderEpochs(): readonly LeaderEpochEntry[] {
    return this.state.epochs.entries;
  }
  get sizeBytes(): number {
    return totalBytes(this.state);
  }
  get segmentCount(): number {
    return this.state.segments.length;
  }
  /** The base offset of the oldest local segment, at or before the log start offset. */
  get firstSegmentOffset(): Offset {
    return this.state.segments[0]!.baseOffset;
  }
  /** The base offsets of all local segments, oldest first. */
  get segmentBaseOffsets(): readonly Offset[] {
    return this.state.segments.map((segment) => segment.baseOffset);
  }
  /** True once a file of the log could not be read or written, or the log directory has failed. The log then takes no more appends. */
  get isOffline(): boolean {
    return this.state.isOffline;
  }
  get hasPending(): boolean {
    return !this.pending.isEmpty;
  }
  /** True if records wait for the device, with group commit or after `requireSync`. `commitAsync` flushes them. */
  get awaitsCommit(): boolean {
    return this.state.settledEndOffset < this.state.writtenEndOffset;
  }
  /** True while a `writePendingAsync` is in progress. Truncating or closing the log must wait for it. */
  get isWriting(): boolean {
    return this.pending.isInFlight;
  }

  /** The log's internal state, for the cleaner and other parts of core/log that work directly on the log's files. */
  get forCleaner(): LogState {
    return this.state;
  }
  /** The offset below which the log is compacted; null if unknown. */
  get cleanedOffset(): Offset | null {
    return this.state.cleanedOffset;
  }

  /** The tombstones and transaction markers that the last compaction has kept for other replicas; null if none. */
  get heldRemovals(): LogState["heldRemovals"] {
    return this.state.heldRemovals;
  }

  /** The ranges that this replica cannot read, in order. Each lies within one segment. */
  get damage(): readonly DamagedRange[] {
    return this.state.damage.ranges;
  }

  /** Checks the segment that holds `offset` now. When this resolves, `damage` has what was found. */
  suspect(offset: number): Promise<void> {
    return checkSuspect(this, offset);
  }

  /** Whether the roll that has closed the segment is still to be written. */
  isClosing(segment: LogState["active"]): boolean {
    return this.pending.isClosing(segment);
  }

  /** Call this when remote storage has all records up to `offset`. Local retention may then delete these. */
  noteTiered(offset: Offset, confirm: LogState["confirmTiered"] = null): void {
    this.state.confirmTiered = confirm;
    this.state.tieredEndOffset = Math.min(offset, this.state.logEndOffset) as Offset;
  }

  /** Consumers with isolation.level=read_committed can read only below this offset. */
  get lastStableOffset(): Offset {
    const { damage, highWatermark, logStartOffset, producers } = this.state;
    const unstable = damage.blindSpot?.unstableOffset ?? producers.firstUnstableOffset;
    if (unstable < 0 || unstable >= highWatermark) return highWatermark;
    return Math.max(unstable, logStartOffset) as Offset;
  }

  /**
   * Raises the high watermark to `offset`, but not above the end of the written records. It never goes down, and is never below the log start offset. Returns
   * the resulting value.
   */
  setHighWatermark(offset: Offset): Offset {
    const { state } = this;
    const bounded = Math.max(Math.min(offset, this.writtenEndOffset), state.logStartOffset) as Offset;
    if (bounded > state.highWatermark) {
      state.highWatermark = bounded;
      state.producers.onHighWatermark(bounded);
    }
    return state.highWatermark;
  }

  /** Writes the id to `partition.metadata`. Throws DiskError if the disk fails. */
  setTopicId(topicId: Uuid): void {
    const { state } = this;
    if (state.topicId === topicId) return;
    state.environment.disk.writeFileAtomic(
      `${state.folder}/${partitionFile.metadata}`,
      encodePartitionMetadata(topicId),
    );
    state.topicId = topicId;
  }

  /**
   * Checks the batches, assigns offsets and queues the bytes for the next write. As a leader, changes `bytes` in place. The log owns `bytes` until they are
   * written. Do not acknowledge an "appended" outcome before `writePending` has returned.
   */
  append(bytes: Buffer, how: AppendOptions): AppendOutcome {
    if (this.state.isOffline || this.isClosed) return refusal(ErrorCode.KAFKA_STORAGE_ERROR, "the log is offline");
    if (!this.hasRoomFor(bytes.length, how)) {
      const message = this.state.space.describeShortage();
      return refusal(ErrorCode.KAFKA_STORAGE_ERROR, message, { clientMessage: message });
    }
    try {
      return this.appender.append(bytes, how);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      noteFailure(this.state, error);
      return refusal(ErrorCode.KAFKA_STORAGE_ERROR, error.message);
    }
  }

  /** Makes the records from `firstOffset` on, which were just appended, count as written only once they are on the device. */
  requireSync(firstOffset: Offset): void {
    this.state.requireSync(firstOffset);
  }

  /** Writes the queued batches, with one system call for each segment. If it throws DiskError, none of them is in the log any more. */
  writePending(): void {
    this.attemptWrite(() => this.pending.write());
    if (this.state.unflushedMessages >= this.state.config.flushMessages) this.flush();
  }

  /** Copies the queued batches. Call this if their memory will be used again before they are written. */
  copyPending(): void {
    this.pending.copy();
  }

  /** Makes the system calls for the `writePending` of many logs in one go. That must follow for each of them, and reports any error. */
  static writeBytesOf(logs: readonly PartitionLog[]): void {
    PendingWrites.writeBytesOf(logs.map((log) => log.pending));
  }

  /**
   * Like `writePendingAsync`, for a caller that cannot take back its appends. Resolves with false if the device is full: all
   * batches then stay queued for the next call.
   */
  writePendingAsyncOrKeep(): Promise<boolean> {
    return this.pending.writeAsyncOrKeep();
  }

  /** Like `writePending`, but on the thread pool. */
  async writePendingAsync(): Promise<void> {
    try {
      await this.pending.writeAsync();
    } catch (error) {
      this.appender.recent?.clear();
      throw error;
    }
    if (this.state.unflushedMessages >= this.state.config.flushMessages) await this.flushAsync();
  }

  /** Flushes all written records with one sync. If the disk fails, rejects with DiskError, and the log is then offline. */
  commitAsync(): Promise<void> {
    return this.flushAsync();
  }

  /** Finds the records from `from` on and returns their byte range in a segment's file. Copies nothing. Throws DiskError if a batch header cannot be read. */
  read(from: Offset, options: ReadOptions): ReadOutcome {
    return readLog(this.state, this.appender.recent, from, options);
  }

  /** The offset after the last complete batch of a slice that `read` has just returned. Reads a few batch headers. Throws DiskError if the disk fails. */
  endOffsetOf(slice: LogSlice): Offset {
    return sliceEndOffset(this.state, slice) as Offset;
  }

  /**
   * Whether all records of a slice that `read` has just returned are below the high watermark. The bytes of such a slice never change, except after an unclean
   * election. May read a few batch headers.
   */
  isCommitted(slice: LogSlice): boolean {
    return isSliceCommitted(this.state, this.appender.recent, slice);
  }

  abortedTransactions(from: Offset, upTo: Offset): AbortedTransaction[] {
    return abortedTransactions(this.state, from, upTo);
  }

  /** The first record with this timestamp or a later one; null if there is none. */
  offsetForTimestamp(timestamp: number): TimestampedOffset | null {
    return runNow(searchTimestamp(this.state, timestamp));
  }

  offsetForTimestampAsync(timestamp: number): Promise<TimestampedOffset | null> {
    return runLater(searchTimestamp(this.state, timestamp));
  }

  /** The first record with the latest timestamp; null if no record has a timestamp. */
  maxTimestampOffset(): TimestampedOffset | null {
    return runNow(searchMaxTimestamp(this.state));
  }

  maxTimestampOffsetAsync(): Promise<TimestampedOffset | null> {
    return runLater(searchMaxTimestamp(this.state));
  }

  /** Stores that the leader epoch `epoch` begins at `startOffset`, which is usually the log's end. */
  assignLeaderEpoch(epoch: number, startOffset: Offset): void {
    this.state.epochs.assign(epoch, startOffset);
  }

  /** The epoch in which the record at `offset` was written; -1 if unknown. */
  epochForOffset(offset: Offset): LeaderEpoch {
    return this.state.epochs.epochForOffset(offset);
  }

  endOffsetForEpoch(epoch: number): EpochEndOffset {
    return this.state.epochs.endOffsetFor(epoch, this.state.logEndOffset);
  }

  /** The records below this offset were copied from another log, whose leader epochs were different ones; 0 if there are none. */
  get copiedEndOffset(): Offset {
    const { config, epochs, logEndOffset } = this.state;
    if (config.follows !== "") return logEndOffset;
    if (config.promotedLeaderEpoch < 0) return 0 as Offset;
    return epochs.entries.find(({ epoch }) => epoch >= config.promotedLeaderEpoch)?.startOffset ?? logEndOffset;
  }

  /** Truncates the log to `offset`. Returns whether there were records to remove. Throws DiskError if the disk fails. */
  truncateTo(offset: Offset): boolean {
    const { state } = this;
    this.writeBeforeChange();
    if (offset >= state.logEndOffset) {
      // There are no records to remove. But a leader epoch may have begun at the log's end without having a record yet. Remove it, because the leader's log may
      // have another epoch there.
      state.epochs.truncateFromEnd(offset);
      return false;
    }
    if (state.segments[0]!.baseOffset > offset) {
      const { logStartOffset } = state;
      const epochs = state.epochs.entriesBefore(offset);
      const isInRemote = state.isTiered && logStartOffset < offset;
      this.truncateFullyAndStartAt(offset, isInRemote ? { logStartOffset, epochs, producers: null } : null);
      return true;
    }
    const { active } = state;
    checkTruncation(state, offset);
    state.dropSegments(state.segments.filter((segment) => segment.baseOffset > offset));
    state.active.truncate(offset);
    state.truncateSegment = state.active;
    if (state.active !== active) state.active.indexes.reopen();
    state.endAt(offset);
    state.epochs.truncateFromEnd(offset);
    state.logStartOffset = Math.min(state.logStartOffset, offset) as Offset;
    state.rollBehindHole();
    state.rebuildProducers(offset, false);
    state.damage.review();
    state.writeEpochs();
    state.active.indexes.shortenFiles();
    return true;
  }

  /**
   * Deletes all records; the empty log continues at `offset`. If remote storage has earlier records (`earlier`), the log start offset, leader epochs and
   * producers are taken from there. Throws DiskError if the disk fails.
   */
  truncateFullyAndStartAt(offset: Offset, earlier: EarlierLog | null = null): void {
    const { state } = this;
    this.writeBeforeChange();
    state.dropSegments(state.segments);
    // Reading the `log` property creates the file, whose name tells a restart where the log continues.
    void state.addSegment(offset).log;
    for (const snapshot of [...state.snapshots]) state.removeSnapshot(snapshot);
    state.epochs.clear();
    for (const { epoch, startOffset } of earlier?.epochs ?? []) state.epochs.assign(epoch, startOffset);
    state.logStartOffset = earlier === null ? offset : (Math.min(earlier.logStartOffset, offset) as Offset);
    state.endAt(offset);
    state.highWatermark = offset;
    state.tieredEndOffset = offset;
    state.producers.load(decodeSnapshot(earlier?.producers ?? noBytes) ?? [], offset);
    state.snapshotFloor = state.logStartOffset;
    if (earlier?.producers != null) state.writeSnapshot(earlier.producers, offset);
    state.snapshotFloor = offset;
    state.damage.blindSpot = null;
    state.damage.review();
    state.writeEpochs();
  }

  /** Implements DeleteRecords: records below `offset` (-1: below the high watermark) can no longer be read. Retention deletes their segments. */
  deleteRecordsBefore(offset: Offset): DeleteRecordsOutcome {
    const { state } = this;
    if (!state.config.cleanupPolicy.delete) return { kind: "policy-violation" };
    const target = (offset === -1 ? state.highWatermark : offset) as Offset;
    if (target < 0 || target > state.highWatermark) return { kind: "out-of-range" };
    this.raiseLogStartOffset(target);
    return { kind: "deleted", logStartOffset: state.logStartOffset };
  }

  /** Raises the log start offset to `offset`, if that is higher. A follower also adopts its leader's log start offset this way. */
  raiseLogStartOffset(offset: Offset): void {
    const { state } = this;
    if (offset <= state.logStartOffset) return;
    assert(offset <= state.logEndOffset, `a log that ends at ${state.logEndOffset} cannot begin at ${offset}`);
    state.logStartOffset = offset;
    state.highWatermark = Math.max(state.highWatermark, Math.min(offset, state.writtenEndOffset)) as Offset;
    state.epochs.truncateFromStart(offset);
    state.producers.onLogStartOffset(offset);
    state.damage.review();
  }

  /** Begins a new segment, unless the active one is empty. Touches the disk only with the next write. */
  roll(): void {
    this.appender.roll();
  }

  /** Applies the retention settings. Throws DiskError if the disk fails. */
  deleteOldSegments(nowMs: number): SegmentDeletion[] {
    const deletions = deleteOldSegments(this.state, nowMs, this.retentionActions());
    if (this.damage.length === 0 && !this.hasPending && !this.isWriting) replayBlindSpot(this.state);
    return deletions;
  }

  /** Deletes the oldest local segment if it is in remote storage; otherwise returns null. Throws DiskError if the disk fails. */
  evictSegment(): SegmentDeletion | null {
    return evictSegment(this.state, this.retentionActions());
  }

  /** Writes and flushes the log. When this returns, all records below `upTo` (default: all records) are on the device. Throws DiskError if the disk fails. */
  flush(upTo: Offset = this.state.logEndOffset): void {
    if (!this.pending.isInFlight) this.writePendingOnly();
    this.flusher.now(upTo);
  }

  /** Like `flush`, but on the thread pool. Records appended in the meantime are left to the next flush. */
  async flushAsync(upTo: Offset = this.state.logEndOffset): Promise<void> {
    if (!this.isClosed) await this.flusher.later(upTo, () => this.isClosed);
  }

  /** Whether a truncation may not have reached the device yet. The next write first syncs the truncated file, unless a flush has done so. */
  get isTruncationUnsynced(): boolean {
    return this.state.truncateSegment !== null;
  }

  /** Whether flush.ms has passed since the last flush and there is something to flush. */
  isFlushDue(nowMs: number): boolean {
    return this.flusher.isDue(nowMs);
  }

  /** Writes the leader-epoch file if its entries have changed. Throws DiskError if the disk fails. */
  writeEpochs(): void {
    this.state.writeEpochs();
  }

  updateConfig(config: LogConfig): void {
    const { state } = this;
    // A copy may end behind a real gap, which a start would take for a flipped bit.
    if (state.config.follows !== config.follows && state.writtenEndOffset === state.logEndOffset) state.leaveSnapshot();
    state.config = config;
    // While remote storage is off, the copies of segments there may be deleted. So no segment counts as copied any more, even if remote storage is turned on
    // again later.
    if (!state.isTiered) state.tieredEndOffset = 0 as Offset;
    state.drawJitter();
  }

  activeProducers(): ActiveProducer[] {
    return activeProducersOf(this.state.producers);
  }

  /** Whether the log knows this producer in this epoch. If so, it checks the sequences of the producer's next batch. */
  knowsProducer(producerId: number, producerEpoch: number): boolean {
    return this.state.producers.knows(producerId, producerEpoch);
  }

  hasOngoingTransaction(producerId: number, producerEpoch: number): boolean {
    return this.state.producers.hasOngoingTransaction(producerId, producerEpoch);
  }

  /** Forgets producers that have been idle longer than producer.id.expiration.ms. Returns how many. */
  expireProducers(nowMs: number): number {
    const { producers, environment } = this.state;
    return this.pending.isEmpty ? producers.expire(nowMs, environment.producerIdExpirationMs) : 0;
  }

  /** Flushes, writes a producer snapshot at the log's end, and closes the files. Idempotent. Throws DiskError if the disk fails. */
  close(): void {
    if (this.isClosed) return;
    const { state } = this;
    assert(!this.pending.isInFlight, "a log cannot be closed during a write");
    if (!state.isOffline) {
      this.writePendingOnly();
      state.active.trim();
      this.flush();
      this.flusher.writeLastFiles();
      state.writeEpochs();
    }
    this.release();
  }

  /**
   * Like `close`, but syncs the records on the thread pool, and skips files that have not changed since they were opened or flushed. Nothing else may use the
   * log in the meantime. The caller syncs the log directory itself.
   */
  async closeAsync(): Promise<void> {
    const { state } = this;
    while (this.hasPending) await this.writePendingAsync();
    if (this.isClosed) return;
    if (!state.isOffline) {
      state.active.trim();
      await this.flusher.last();
    }
    this.close();
  }

  /** True if the log directory must be synced, because otherwise a power failure could remove the log's new folder. */
  get isFolderNew(): boolean {
    return this.state.isFolderNew;
  }

  /** Call this when the log directory has been synced after this partition's folder was created in it. */
  onDirectorySynced(): void {
    this.state.isFolderNew = false;
  }

  /** Closes files and frees memory without writing anything, for a folder that will be removed or a directory that has failed. */
  release(): void {
    this.isClosed = true;
    this.pending.isReleased = true;
    this.state.reshapeCount++;
    for (const segment of this.state.segments) {
      segment.release();
      segment.indexes.forget();
    }
  }

  /** Call this when the directory has failed: nothing is appended or written any more. */
  goOffline(): void {
    this.state.isOffline = true;
    this.release();
  }

  /** Renames the log's folder; its files are opened again there. Throws DiskError if the disk fails. */
  renameFolder(folder: string): void {
    const { state } = this;
    state.reshapeCount++;
    for (const segment of state.segments) segment.release();
    state.environment.disk.rename(state.folder, folder);
    state.folder = folder;
    for (const segment of state.segments) segment.moveTo(folder);
  }

  private hasRoomFor(bytes: number, { origin }: AppendOptions): boolean {
    const { config, space } = this.state;
    if (this.hasBrokerState || origin === "coordinator") return space.admits("coordinator", bytes);
    if (origin === "replication") return space.admits("replica", bytes);
    if (origin === "copy") return space.admits("producer", bytes);
    // A larger batch is refused anyway, and must not make the directory refuse all producers.
    return space.admits("producer", Math.min(bytes, config.messageBytesMax));
  }

  private retentionActions(): RetentionActions {
    return {
      roll: () => {
        this.roll();
        this.writePending();
      },
      raiseLogStartOffset: (offset) => this.raiseLogStartOffset(offset),
      isClosing: (segment) => this.pending.isClosing(segment),
    };
  }

  private attemptWrite(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.appender.recent?.clear();
      throw error;
    }
  }

  private writePendingOnly(): void {
    if (!this.pending.isEmpty) this.attemptWrite(() => this.pending.write());
  }

  private writeBeforeChange(): void {
    assert(!this.pending.isInFlight, "a log cannot be truncated during a write");
    this.writePendingOnly();
    this.appender.recent?.clear();
  }
}
