// The write turn: what happens at the end of each round of the event loop. It writes the new records of each log with one write, moves high watermarks, answers
// produce requests, and then wakes waiting fetches. No record is acknowledged before it is written. If a log directory is slow, it is written on the thread
// pool, and only requests for that directory wait.
import { type Clock, type Disk, DiskError, type Logger, type Timers } from "@blumfeld/core/base";
import { PartitionLog } from "@blumfeld/core/log";
import { ErrorCode } from "@blumfeld/core/protocol";
import { LimitedLog } from "../base/limited-log.ts";
import { EarlyWrites } from "./early-writes.ts";
import type { Partition } from "./partition.ts";
import { WritePace } from "./write-pace.ts";

export interface WriteTurnParts {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Called after a partition's high watermark has moved, and before its appends are answered. */
  readonly onHighWatermark: (partition: Partition) => void;
}

/** The logs that are written and timed together. They fit into the CPU's cache. */
const groupSizeMax = 64;

export class WriteTurn {
  private readonly parts: WriteTurnParts;
  private dirty: Partition[] = [];
  /** Partitions that were written early, and whose waiting fetches are woken only at the end of the round. */
  private unfinished: Partition[] = [];
  private readonly earlyWrites = new EarlyWrites();
  private isQueued = false;
  private readonly paces = new Map<string, WritePace>();
  /** The partitions whose writes or flushes run on the thread pool, and when the last step of each has begun. */
  private readonly inFlightSince = new Map<{ readonly partition: Partition }, number>();
  /** Limits the log lines about failed writes: while a disk is full, every produce request fails, and each would log a line. */
  private readonly failures: LimitedLog;
  private idleWaiters: (() => void)[] = [];

  constructor(parts: WriteTurnParts) {
    this.parts = parts;
    this.failures = new LimitedLog(parts.logger, parts.clock);
  }

  paceOf(directory: string): WritePace {
    let pace = this.paces.get(directory);
    if (pace === undefined) {
      const onChange = (isSlow: boolean, writeMs: number): void => {
        this.parts.logger.onDirectoryPace?.(directory, isSlow);
        this.parts.logger.warn(
          { directory, writeMs: Math.round(writeMs) },
          isSlow
            ? "writes to this directory are slow: the broker writes through the thread pool"
            : "writes to this directory are fast again",
        );
      };
      pace = new WritePace({ clock: this.parts.clock, disk: this.parts.disk, onChange });
      pace.checkCongestion();
      this.paces.set(directory, pace);
    }
    return pace;
  }

  /** Whether writes to any directory have recently had to wait, so that background work should. */
  get isStalling(): boolean {
    return [...this.paces.values()].some((pace) => pace.isStalling);
  }

  onAppend(partition: Partition): void {
    this.earlyWrites.onAppend(partition);
    this.markDirty(partition);
  }

  markDirty(partition: Partition): void {
    if (partition.isDirty) return;
    partition.isDirty = true;
    this.dirty.push(partition);
    if (this.isQueued) return;
    this.isQueued = true;
    this.parts.timers.atTurnEnd(this.runQueued);
  }

  private readonly runQueued = (): void => {
    this.isQueued = false;
    this.earlyWrites.onRoundEnd();
    this.runNow();
  };

  /**
   * Writes the appended records now, and not only at the end of this round of the event loop. Needed by a request that must see what earlier requests on the
   * same connection have appended.
   */
  runNow(): void {
    if (this.dirty.length === 0 && this.unfinished.length === 0) return;
    const written = this.unfinished;
    this.unfinished = [];
    this.writeDirty(written);
    this.finish(written);
  }

  /** Call this before a produce request is handled. Writes the appended records now if waiting would not pay. */
  runEarly(): void {
    if (!this.earlyWrites.isDue(this.dirty.length)) return;
    const written: Partition[] = [];
    this.writeDirty(written);
    const unwatched: Partition[] = [];
    // A fetch that is woken now would return fewer records.
    for (const partition of written) (partition.hasWaitingFetches ? this.unfinished : unwatched).push(partition);
    this.finish(unwatched);
  }

  /** Adds to `written` the partitions whose write has neither failed nor continues on the thread pool. */
  private writeDirty(written: Partition[]): void {
    const { dirty } = this;
    this.dirty = [];
    // After a pause, the disk may be congested although no write has found that out.
    for (const pace of this.paces.values()) pace.checkCongestion();
    const groups = new Map<WritePace, Partition[]>();
    for (const partition of dirty) {
      partition.isDirty = false;
      const pace = this.paceOnLoop(partition, written);
      if (pace === null) continue;
      const group = groups.get(pace);
      if (group === undefined) groups.set(pace, [partition]);
      else if (group.push(partition) === groupSizeMax) this.writeGroup(group.splice(0), pace, written);
    }
    for (const [pace, group] of groups) this.writeGroup(group, pace, written);
  }

  /** Returns the pace of the partition's directory if the event loop must write it. Otherwise does what it needs. */
  private paceOnLoop(partition: Partition, written: Partition[]): WritePace | null {
    const { log } = partition;
    if (log === null) return null;
    if (partition.isWriting) {
      // The records may lie in the memory of a received frame, which is used again after this round of the event loop.
      log.copyPending();
      return null;
    }
    if (!log.hasPending && !log.awaitsCommit) {
      written.push(partition);
      return null;
    }
    const pace = this.paceOf(log.directory);
    if (pace.state === "fast" || partition.isCommitting) return pace;
    void this.writeAsync(partition, pace);
    return null;
  }

  private writeGroup(group: readonly Partition[], pace: WritePace, written: Partition[]): void {
    const logs: PartitionLog[] = [];
    for (const { log } of group) if (log !== null) logs.push(log);
    const start = pace.begin();
    if (logs.length > 1) PartitionLog.writeBytesOf(logs);
    for (const partition of group) if (this.write(partition)) written.push(partition);
    pace.end(start);
  }

  /** Writes what is queued for the partition. Returns false if a flush continues on the thread pool, or if the write failed. */
  private write(partition: Partition): boolean {
    const { log } = partition;
    // Answering for an earlier partition's failure may have changed this one.
    if (log === null || partition.isWriting) return false;
    try {
      log.writePending();
    } catch (error) {
      this.fail(partition, error);
      return false;
    }
    if (!log.awaitsCommit) return true;
    // If a flush is running already, `commitAsync` flushes again after it, and that flush includes this write.
    if (!partition.isCommitting) void this.commitAsync(partition);
    return false;
  }

  /**
   * Flushes the partition's log, if its records wait for that: one flush for all that was written to the log in this round of the event loop.
   * Records that are written during a flush share the next one.
   */
  private async commitAsync(partition: Partition): Promise<void> {
    partition.isCommitting = true;
    await this.inFlight(partition, async (beginStep) => {
      for (let log = partition.log; log?.awaitsCommit === true; log = partition.log) {
        beginStep();
        await this.commit(log);
        this.finish([partition]);
      }
    });
    partition.isCommitting = false;
  }

  private async commit(log: PartitionLog): Promise<void> {
    const { recoveryPoint } = log;
    await log.commitAsync();
    // If the flush has not moved the recovery point, the log was closed or truncated during the flush. The written records will never be flushed, so the flush
    // counts as failed.
    if (log.awaitsCommit && log.recoveryPoint === recoveryPoint) throw new DiskError("EIO", log.path, "commit");
  }

  private async writeAsync(partition: Partition, pace: WritePace): Promise<void> {
    partition.isWriting = true;
    await this.inFlight(partition, async (beginStep) => {
      for (let log = partition.log; log !== null && (log.hasPending || log.awaitsCommit); log = partition.log) {
        beginStep();
        log.copyPending();
        await pace.timeAsync(() => log.writePendingAsync());
        if (log.awaitsCommit) await this.commit(log);
        this.finish([partition]);
      }
    });
    partition.isWriting = false;
  }

  private async inFlight(partition: Partition, work: (beginStep: () => void) => Promise<void>): Promise<void> {
    const flight = { partition };
    try {
      await work(() => this.inFlightSince.set(flight, this.parts.clock.monotonicMs()));
    } catch (error) {
      this.fail(partition, error);
    } finally {
      this.inFlightSince.delete(flight);
      if (this.inFlightSince.size === 0) for (const waiter of this.idleWaiters.splice(0)) waiter();
    }
  }

  /** How long the oldest unfinished write or flush of this log directory has been running. */
  waitedMs(directory: string): number {
    const nowMs = this.parts.clock.monotonicMs();
    let waitedMs = 0;
    for (const [{ partition }, sinceMs] of this.inFlightSince)
      if (partition.log?.directory === directory) waitedMs = Math.max(waitedMs, nowMs - sinceMs);
    return waitedMs;
  }

  private finish(written: readonly Partition[]): void {
    const moved: Partition[] = [];
    for (const partition of written) {
      partition.advanceHighWatermark();
      if (partition.takeChanges()) moved.push(partition);
    }
    for (const partition of moved) this.parts.onHighWatermark(partition);
    for (const partition of written) partition.answerAppends();
    for (const partition of moved) partition.wakeFetches();
    // Followers are woken last, so that one response to a follower carries the appends of all logs in this round of the event loop.
    for (const partition of written) partition.wakeFollowers();
  }

  private fail(partition: Partition, error: unknown): void {
    if (!(error instanceof DiskError)) throw error;
    const fields = { partition: partition.name, code: error.code };
    // Without a log, the partition was removed during the write, or its directory has reported the failure.
    if (partition.log !== null)
      this.failures.error(`${error.code} ${partition.name}`, fields, () => `append failed: ${error.message}`);
    partition.failAppends(ErrorCode.KAFKA_STORAGE_ERROR, partition.log?.logEndOffset);
  }

  /** Writes what is queued, and waits for running writes on the thread pool. */
  async drain(): Promise<void> {
    this.runNow();
    if (this.inFlightSince.size > 0) await new Promise<void>((resolve) => this.idleWaiters.push(resolve));
  }
}
