// Checks the files of the metadata folder while the node runs: all of them in the background or on request, and each
// range before it is sent to another node.
import { DiskError, mebibyte, sleep, type TimerHandle } from "../../base/index.ts";
import { fileSuffix, offsetFileName } from "../../log/index.ts";
import type { Offset } from "../../model/index.ts";
import type { SnapshotId } from "../base/metadata-quorum.ts";
import { snapshotFileName } from "../base/snapshot-id.ts";
import type { QuorumCore } from "../quorum-core.ts";
import { commitMarkName, readCommitMark } from "../storage/commit-mark.ts";
import { quorumStateName, readQuorumState } from "../storage/quorum-state.ts";
import { removeExpired } from "./kept-files.ts";
import { isSnapshotSoundAsync } from "./snapshot-check.ts";
import { readFromDevice, wholeBatches } from "./sound-batches.ts";

const pieceBytes = mebibyte / 4;
/** Metadata batches are tiny, so a byte of them costs far more to check than a byte of a partition. */
const bytesPerSecondMax = mebibyte;

type Pace = (bytes: number) => Promise<void>;
const unpaced: Pace = () => Promise.resolve();

/** Other errors, such as too many open files, say nothing about the bytes. */
function isUnreadable(error: unknown): boolean {
  return error instanceof DiskError && ["EBADMSG", "EIO", "ENOENT"].includes(error.code);
}

export class MetadataScrubber {
  private readonly core: QuorumCore;
  private readonly stopping = new AbortController();
  private timer: TimerHandle | null = null;

  constructor(core: QuorumCore) {
    this.core = core;
  }

  /** The start has just checked what the node depends on, so the first pass follows after an interval. */
  schedule(): void {
    const { logger, scrubbing, timers } = this.core.options;
    if (scrubbing === undefined || !this.core.isRunning) return;
    this.timer = timers.after(scrubbing().intervalMs, () => {
      const rate = Math.min(scrubbing().bytesPerSecond, bytesPerSecondMax);
      if (rate === 0) return this.schedule();
      void this.check((bytes) => sleep(timers, (1000 * bytes) / rate, this.stopping.signal))
        .catch((error: unknown) => {
          if (this.core.isRunning) logger.warn({ error: String(error) }, "cannot check the files of the metadata");
        })
        .then(() => this.schedule());
    });
  }

  stop(): void {
    this.timer?.cancel();
    this.stopping.abort();
  }

  /** Checks all files once. Resolves when the repairs have begun. */
  async check(pace = unpaced): Promise<void> {
    const { core } = this;
    await this.checkLog(pace);
    for (const id of core.keeper.ids) if (core.isRunning) await this.checkSnapshot(id, pace);
    if (!core.isRunning) return;
    this.checkSmallFiles();
    if (core.healer.isWhole) await removeExpired(core.options, core.log.path);
  }

  /** Returns whether the snapshot is sound. */
  async checkSnapshot(id: SnapshotId, pace = unpaced): Promise<boolean> {
    const { healer, keeper, log, options } = this.core;
    const path = `${log.path}/${snapshotFileName(id)}`;
    try {
      if (await isSnapshotSoundAsync(options.disk, path, pace)) return true;
    } catch (error) {
      if (!isUnreadable(error)) throw error;
    }
    // Retention may have removed it in the meantime.
    if (keeper.has(id)) healer.onDamagedSnapshot(path, id);
    return false;
  }

  /** Reads the sound batches from `offset` on from their file. If that offset itself is damaged, begins the repair. */
  async read(
    offset: number,
    bytesMax: number,
    isUncached = false,
  ): Promise<{ readonly bytes: Buffer; readonly endOffset: number }> {
    const { core } = this;
    const { log, truncationCount } = core;
    const isWritten = offset < log.writtenEndOffset;
    const bytes = await this.bytesAt(offset, bytesMax, isUncached);
    let endOffset = offset;
    let sizeBytes = 0;
    for (const { baseOffset, epoch, lastOffset, view } of wholeBatches(bytes)) {
      // A reader may begin inside a batch.
      const isNext = sizeBytes === 0 ? baseOffset <= offset && offset <= lastOffset : baseOffset === endOffset;
      if (!isNext || epoch !== log.epochForOffset(lastOffset as Offset)) break;
      endOffset = lastOffset + 1;
      sizeBytes += view.sizeBytes;
    }
    const isStillThere = offset >= log.logStartOffset && core.truncationCount === truncationCount;
    if (sizeBytes === 0 && isWritten && isStillThere) core.healer.onDamagedLog(this.segmentPath(offset), offset);
    return { bytes: bytes.subarray(0, sizeBytes), endOffset };
  }

  /** Reads recently written bytes from the page cache, and older ones through the thread pool. */
  private async bytesAt(offset: number, bytesMax: number, isUncached: boolean): Promise<Buffer> {
    const { log } = this.core;
    try {
      const slice = log.read(offset as Offset, { bytesMax, upTo: log.logEndOffset, minOneBatch: true });
      if (slice.kind !== "slice") return Buffer.alloc(0);
      const { file, isRecent, position } = slice;
      const bytes = Buffer.allocUnsafeSlow(slice.sizeBytes);
      if (isUncached) return bytes.subarray(0, await readFromDevice(file, bytes, position));
      return bytes.subarray(0, isRecent ? file.read(bytes, position) : await file.readAsync(bytes, position));
    } catch (error) {
      if (!isUnreadable(error) && offset >= log.logStartOffset) throw error;
      return Buffer.alloc(0);
    }
  }

  private segmentPath(offset: number): string {
    const { path, segmentBaseOffsets } = this.core.log;
    return `${path}/${offsetFileName(segmentBaseOffsets.findLast((base) => base <= offset)!, fileSuffix.log)}`;
  }

  /** Ends at the first damage, because its repair replaces the whole log. */
  private async checkLog(pace: Pace): Promise<void> {
    const { core } = this;
    const { log } = core;
    const end = Math.min(core.feed.nextOffset, log.writtenEndOffset);
    for (let offset: number = log.logStartOffset; offset < end && core.isRunning;) {
      // A removed file can still be read as long as it is open.
      const path = this.segmentPath(offset);
      if (core.options.disk.status(path) === null) return core.healer.onDamagedLog(path, offset);
      const { bytes, endOffset } = await this.read(offset, pieceBytes, true);
      if (bytes.length === 0) return;
      await pace(bytes.length);
      offset = Math.max(endOffset, log.logStartOffset);
    }
  }

  private checkSmallFiles(): void {
    const { core } = this;
    const { healer, log, memory, options, stateWriter } = core;
    const found = readQuorumState(options.disk, log.path);
    const isStateSound = found.kind === "read" && found.state.leaderEpoch === core.epoch;
    if (!isStateSound && core.epoch > 0 && stateWriter.unfinished === null)
      healer.rewrite(`${log.path}/${quorumStateName}`, () => core.persistAgain());
    if (memory.hasWritten && typeof readCommitMark(options.disk, log.path) === "string")
      healer.rewrite(`${log.path}/${commitMarkName}`, () => memory.store());
  }
}
