// Flushes a partition's log to the device: its segments, the files beside them, and their directory entries. Then raises the recovery point.
import { DiskError } from "../../base/index.ts";
import type { Offset } from "../../model/index.ts";
import { isFull } from "../base/environment.ts";
import type { LogState } from "../log-state.ts";

export class LogFlush {
  private readonly state: LogState;
  private lastMs: number;
  /** The active segment and its size when the last background flush began. */
  private begun = { baseOffset: -1, sizeBytes: 0 };

  constructor(state: LogState) {
    this.state = state;
    this.lastMs = state.environment.clock.wallMs();
  }

  /** Whether a flush is due: flush.ms has passed since the last one or `flushBytes` were written, and there are records that are not on the device. */
  isDue(nowMs: number): boolean {
    const { writtenEndOffset, recoveryPoint, config } = this.state;
    if (writtenEndOffset <= recoveryPoint) return false;
    const { baseOffset, sizeBytes } = this.state.active;
    const grownBytes = sizeBytes - (baseOffset === this.begun.baseOffset ? this.begun.sizeBytes : 0);
    return nowMs - this.lastMs >= config.flushMs || grownBytes >= config.flushBytes;
  }

  /** Flushes the log. When this returns, all written records below `upTo` are on the device. Throws DiskError if the disk fails. */
  now(upTo: Offset): void {
    const { state } = this;
    const target = Math.min(upTo, state.writtenEndOffset) as Offset;
    try {
      if (target > state.recoveryPoint || state.truncateSegment !== null) {
        for (const segment of state.unflushedSegments(target)) {
          segment.log.sync();
          this.syncIndexes(segment);
        }
        state.truncateSegment = null;
      }
      this.finish(target);
    } catch (error) {
      throw this.failure(error);
    }
  }

  /**
   * Flushes the log like the method `now`, but waits for the device on the thread pool, so that the event loop is not blocked. Records appended in the meantime
   * are left to the next flush.
   */
  async later(upTo: Offset, isClosed: () => boolean): Promise<void> {
    const { state } = this;
    const target = Math.min(upTo, state.writtenEndOffset) as Offset;
    if (target <= state.recoveryPoint && state.truncateSegment === null) return;
    const { reshapeCount, truncateCount } = state;
    if (target === state.writtenEndOffset)
      this.begun = { baseOffset: state.active.baseOffset, sizeBytes: state.active.sizeBytes };
    try {
      for (const segment of state.unflushedSegments(target)) {
        // While files are synced, the segment may be truncated, deleted or compacted. Its offsets may then belong to other records, so the flush begins again.
        const isChanged = (): boolean => state.truncateCount !== truncateCount || !state.segments.includes(segment);
        if (isChanged()) return this.later(upTo, isClosed);
        await segment.log.syncAsync();
        if (isClosed()) return;
        if (isChanged()) return this.later(upTo, isClosed);
        if (segment !== state.active) await segment.indexes.syncAsync();
        if (isClosed()) return;
        if (isChanged()) return this.later(upTo, isClosed);
      }
      if (this.hasMetadataToSync(target)) await this.syncMetadata(target, isClosed);
      if (isClosed()) return;
      if (state.truncateCount !== truncateCount) return this.later(upTo, isClosed);
      if (state.reshapeCount === reshapeCount) state.truncateSegment = null;
      this.finish(target);
    } catch (error) {
      // Syncing a file fails if the log was closed in the meantime. Then the device is not at fault, and the log's directory stays online.
      throw isClosed() ? error : this.failure(error);
    }
  }

  /**
   * The flush of a clean shutdown, on the thread pool. After it, the next start need not check the log. The caller syncs the log directory itself. Throws
   * DiskError if the disk fails.
   */
  async last(): Promise<void> {
    const { state } = this;
    const target = state.writtenEndOffset;
    try {
      if (target > state.recoveryPoint) {
        for (const segment of state.unflushedSegments(target)) {
          await segment.log.syncAsync();
          if (segment !== state.active) await segment.indexes.syncAsync();
        }
      }
      this.writeLastFiles();
      for (const segment of state.segments) await segment.indexes.syncAborted();
      await state.writeEpochsAsync();
      if (state.isFolderDirty && state.hasSegmentOnDisk) {
        await state.environment.disk.syncDirectoryAsync(state.folder);
        state.isFolderDirty = false;
      }
      state.recoveryPoint = Math.max(state.recoveryPoint, target) as Offset;
    } catch (error) {
      throw this.failure(error);
    }
  }

  /** Writes the indexes that have changed, and a producer snapshot at the log's end. */
  writeLastFiles(): void {
    const { state } = this;
    for (const segment of state.segments) {
      if (!segment.isOnDisk || (segment !== state.active && !segment.indexes.needsWrite)) continue;
      if (segment === state.active) segment.closeTimeIndex();
      segment.indexes.write();
    }
    if (state.writtenEndOffset > state.snapshotFloor) state.writeSnapshot();
  }

  /**
   * Writes the segment's index entries to the device, unless it is the active segment. This must happen before the recovery point rises: a start does not
   * rebuild indexes below the recovery point, so entries that are missing there would stay missing.
   */
  private syncIndexes(segment: LogState["segments"][number]): void {
    if (segment !== this.state.active) segment.indexes.sync();
  }

  private hasMetadataToSync(target: Offset): boolean {
    const { epochs, isFolderDirty, isFolderNew, recoveryPoint } = this.state;
    return isFolderNew || isFolderDirty || (epochs.isDirty && target > recoveryPoint);
  }

  /** Does the work of `finish` on the thread pool. `finish` then blocks only for what has changed in the meantime. */
  private async syncMetadata(target: Offset, isClosed: () => boolean): Promise<void> {
    const { state } = this;
    const { disk } = state.environment;
    if (target > state.recoveryPoint) await state.writeEpochsAsync();
    if (isClosed() || !state.hasSegmentOnDisk) return;
    if (state.isFolderNew) {
      await disk.syncDirectoryAsync(state.directory);
      state.isFolderNew = false;
    }
    if (isClosed() || !state.isFolderDirty) return;
    const { folder, folderChangeCount } = state;
    try {
      await disk.syncDirectoryAsync(folder);
    } catch (error) {
      // The folder may have been renamed before the thread pool opened it. `finish` syncs it under its new name.
      if (state.folder !== folder) return;
      throw error;
    }
    if (state.folderChangeCount === folderChangeCount) state.isFolderDirty = false;
  }

  private finish(target: Offset): void {
    const { state } = this;
    if (target > state.recoveryPoint) state.writeEpochs();
    if (state.isFolderNew && state.hasSegmentOnDisk) {
      state.environment.disk.syncDirectory(state.directory);
      state.isFolderNew = false;
    }
    if (state.isFolderDirty && state.hasSegmentOnDisk) {
      state.environment.disk.syncDirectory(state.folder);
      state.isFolderDirty = false;
    }
    state.recoveryPoint = Math.max(state.recoveryPoint, target) as Offset;
    this.lastMs = state.environment.clock.wallMs();
  }

  /**
   * After a failed sync, the log acknowledges nothing more, and its directory goes offline. Trying again would not help: the operating system may have dropped
   * the data from its memory, and would then report success although the data is lost. Only one error is tolerated: the device is full while an index or a
   * checkpoint is written.
   */
  private failure(error: unknown): unknown {
    const { state } = this;
    if (!(error instanceof DiskError) || state.isOffline) return error;
    if (isFull(error) && error.operation !== "sync") return error;
    state.isOffline = true;
    state.environment.onStorageFailure(state.directory, error);
    return error;
  }
}
