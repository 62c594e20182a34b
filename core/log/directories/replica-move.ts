// Moves a replica to another log directory (KIP-113) while it is in use: copies its records to a new log in the other directory, in the folder
// `<topic>-<partition>.<32 hex>-future`. When the new log has caught up, it takes the old log's place in two steps: the old folder is renamed so that it will
// be deleted, and then the new folder gets the replica's usual name. No other code runs in between.
//
// After a crash during the copy, the replica is still in its old directory, and the next start begins the move again. After a crash between the two renames,
// only the `-future` folder is left, and becomes the replica.

import {
  type Clock,
  type Disk,
  DiskError,
  isRenameRefused,
  type Logger,
  mebibyte,
  sleep,
  type Timers,
} from "../../base/index.ts";
import type { TopicPartition } from "../../model/index.ts";
import { CleanerPace } from "../cleaner/pace.ts";
import { checkSegment } from "../health/segment-check.ts";
import { LogChanged } from "../health/segment-pass.ts";
import { soundBytes } from "../health/sound-bytes.ts";
import type { LogState } from "../log-state.ts";
import type { PartitionLog } from "../partition-log.ts";
import { DamagedSegment } from "../segment/damaged-segment.ts";
import { earlierLogOf } from "../tiered-log.ts";
import { awaitsRepair, type LogTrouble } from "./storage-health.ts";

/** How many bytes of the replica are copied at a time. */
export const moveBytesMax = mebibyte;
/** How long the move waits before it copies again, if the original log was written to after everything had been copied. */
const retryMs = 5;
/** If the old folder cannot be renamed because a file in it is open, the move tries again for about a minute. */
const refusalRetryMs = 100;
const refusalCountMax = 600;

export interface ReplicaMoveParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly bytesPerSecond: () => number;
  /** Replaces the old log by the new one, synchronously. Throws DiskError if the disk fails. */
  readonly swap: (move: ReplicaMove) => void;
  /** Gives up the move and removes the new log's folder. */
  readonly drop: (move: ReplicaMove) => void;
}

export class ReplicaMove {
  readonly topicPartition: TopicPartition;
  readonly current: PartitionLog;
  readonly future: PartitionLog;
  /** Why the move was given up; null unless it has failed. */
  failure: LogTrouble | null = null;
  private readonly parts: ReplicaMoveParts;
  private readonly pace: CleanerPace;
  private refusalCount = 0;
  private doubtedOffset = -1;
  /** The segments of the original that begin below this offset have been checked. */
  private checkedOffset = 0;
  private isCancelled = false;
  private reshapeCount: number;
  private running: Promise<void> | null = null;

  constructor(parts: ReplicaMoveParts, current: PartitionLog, future: PartitionLog) {
    this.parts = parts;
    this.current = current;
    this.future = future;
    this.topicPartition = current.topicPartition;
    this.pace = new CleanerPace(parts.clock, parts.timers, parts.bytesPerSecond);
    this.reshapeCount = stateOf(current).reshapeCount;
  }

  /** How many records are still to be copied. */
  get lag(): number {
    return Math.max(this.current.logEndOffset - this.future.logEndOffset, 0);
  }

  /** Copies the replica to the other directory. Resolves when the move is complete or given up. */
  start(): Promise<void> {
    this.running ??= this.run();
    return this.running;
  }

  /** Gives up the move. Resolves when the move does not use any file any more. */
  async cancel(): Promise<void> {
    this.isCancelled = true;
    this.pace.stop();
    await this.running;
  }

  private async run(): Promise<void> {
    const { logger } = this.parts;
    const { topic, partition } = this.topicPartition;
    try {
      while (!this.isOver) {
        if (await this.copyChecked()) continue;
        // The copy must be on the device before the original is deleted.
        await this.future.flushAsync();
        if (this.isOver) break;
        if (this.isCaughtUp && this.trySwap()) {
          logger.info(
            { topic, partition, directory: this.future.directory },
            "the replica was moved to another directory",
          );
          return;
        }
        await this.wait(this.refusalCount === 0 ? retryMs : refusalRetryMs);
      }
      if (this.future.isOffline) this.fail("the target directory is offline");
      this.parts.drop(this);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.error({ topic, partition, code: error.code }, `the replica could not be moved: ${error.message}`);
      this.fail(this.current.damage.length > 0 ? awaitsRepair : error.message);
      this.parts.drop(this);
    }
  }

  private fail(reason: string): void {
    if (!this.isCancelled)
      this.failure = { topicPartition: this.topicPartition, directory: this.future.directory, reason };
  }

  /** Like `copyStep`, but has damage checked. Throws DamagedSegment if the original needs a repair. */
  private async copyChecked(): Promise<boolean> {
    const { current, future } = this;
    const state = stateOf(current);
    for (const { startOffset } of current.damage)
      state.segments[state.segmentIndexFor(startOffset)]!.refuseHole(startOffset);
    try {
      return await this.copyStep();
    } catch (error) {
      if (!(error instanceof DamagedSegment)) throw error;
      await current.suspect(Math.max(error.offset, future.logEndOffset));
      // The check may have mended the place by itself, but must not be asked for ever.
      if (current.damage.length === 0 && this.doubtedOffset === error.offset) throw error;
      this.doubtedOffset = error.offset;
      return true;
    }
  }

  private trySwap(): boolean {
    try {
      this.parts.swap(this);
      return true;
    } catch (error) {
      if (!isRenameRefused(error) || ++this.refusalCount > refusalCountMax) throw error;
      // The attempt has only closed the original's files, so the copy still matches.
      this.reshapeCount = stateOf(this.current).reshapeCount;
      return false;
    }
  }

  private get isOver(): boolean {
    return this.isCancelled || this.current.isOffline || this.future.isOffline || this.current.isClosed;
  }

  private get isCaughtUp(): boolean {
    const { current, future } = this;
    if (current.hasPending || current.isWriting || current.awaitsCommit || current.damage.length > 0) return false;
    if (this.reshapeCount !== stateOf(current).reshapeCount) return false;
    if (current.logEndOffset === future.logEndOffset) return true;
    // If the original was truncated inside a batch, its log end offset is higher than the end of its last batch. Then the end offsets of the original and the
    // copy differ, although there is nothing left to copy. So this code looks whether there is anything to read.
    const options = { bytesMax: 1, upTo: current.logEndOffset, minOneBatch: true };
    return current.read(future.logEndOffset, options).kind === "empty";
  }

  /** Copies the next records to the new log. Returns false if there is currently nothing to copy. */
  private async copyStep(): Promise<boolean> {
    const { current, future } = this;
    const { reshapeCount } = stateOf(current);
    if (reshapeCount !== this.reshapeCount || future.logEndOffset < current.localLogStartOffset) {
      // The original was truncated, so the copied records may no longer match; or retention has deleted records that were not copied yet. In both cases the
      // copy begins again.
      this.reshapeCount = reshapeCount;
      future.truncateFullyAndStartAt(current.localLogStartOffset, earlierLogOf(current));
    }
    const options = { bytesMax: moveBytesMax, upTo: current.writtenEndOffset, minOneBatch: true };
    const outcome = current.read(future.logEndOffset, options);
    if (outcome.kind !== "slice") return false;
    // The original will be deleted. Only a check tells a lost end of a segment from a gap, and finds a wrong leader epoch.
    if (this.checkedOffset <= outcome.firstBatchOffset) {
      const { nextOffset } = await checkSegment(current, this.checkedOffset, async () => {
        if (this.isOver) throw new LogChanged();
      });
      this.checkedOffset = nextOffset ?? Number.POSITIVE_INFINITY;
      return true;
    }
    const bytes = Buffer.allocUnsafeSlow(outcome.sizeBytes);
    const count = await outcome.file.readAsync(bytes, outcome.position);
    if (this.isOver || reshapeCount !== stateOf(current).reshapeCount) return true;
    const how = { origin: "replication", leaderEpoch: -1, nowMs: this.parts.clock.wallMs() } as const;
    const sound = bytes.subarray(0, soundBytes(current, outcome, bytes.subarray(0, count)));
    if (sound.length === 0) throw new DamagedSegment(outcome.file.path, outcome.position, outcome.firstBatchOffset);
    const appended = future.append(sound, how);
    if (appended.kind === "refused") throw new DiskError("EIO", current.path, `copy (${appended.message})`);
    await future.writePendingAsync();
    await this.pace.spend(count);
    if (this.pace.isSliceOver) await this.pace.turn();
    return true;
  }

  private wait(delayMs: number): Promise<void> {
    return sleep(this.parts.timers, delayMs);
  }
}

/** Gives the new log everything that the old log has besides its records, which have already been copied: offsets, topic id and leader epochs. */
export function takeOver(current: PartitionLog, future: PartitionLog): void {
  const from = stateOf(current);
  const to = stateOf(future);
  to.logEndOffset = to.writtenEndOffset = from.logEndOffset;
  to.producers.endOffset = from.logEndOffset;
  future.raiseLogStartOffset(current.logStartOffset);
  to.topicId = from.topicId;
  to.epochs.restore(from.epochs.entries);
  to.cleanedOffset = null;
  to.removals.raiseTo(from.removals.endOffset);
  future.setHighWatermark(current.highWatermark);
  future.writeEpochs();
}

function stateOf(log: PartitionLog): LogState {
  return log.forCleaner;
}
