// Writes and syncs the metadata log on the thread pool, one step at a time, each for everything that was appended before
// it began. Knows up to which offset the log is durable. The log may be truncated only in `whenIdle`: a write in flight
// would bring removed records back, and a sync in flight would count records as durable that were written after it.
import type { Timers } from "../base/index.ts";
import type { QuorumLog } from "./base/quorum-log.ts";

/** How long to wait before writing to a full disk again. */
export const fullDiskRetryMs = 500;

export interface LogSyncerParts {
  readonly log: QuorumLog;
  readonly timers: Timers;
  readonly onWritten: () => void;
  /** Called for each write that finds the disk full. Unless it throws, the records stay queued for the next attempt. */
  readonly onFull: () => void;
  readonly onFailure: (error: unknown) => void;
}

export class LogSyncer {
  /** Whether the last write has found the disk full. */
  isWaitingForRoom = false;
  private readonly log: QuorumLog;
  private readonly parts: LogSyncerParts;
  /** Records that were in the log when this node started may not be on disk yet. They count only after the first sync. */
  private syncedEnd = 0;
  private running: Promise<void> | null = null;
  /** The calls of `sync`, in the order of their offsets. */
  private readonly waiting: { readonly endOffset: number; readonly resolve: () => void }[] = [];
  private readonly idleWork: (() => void)[] = [];
  private endPause: (() => void) | null = null;
  private mayRetry = true;
  private hasGivenUp = false;

  constructor(parts: LogSyncerParts) {
    this.log = parts.log;
    this.parts = parts;
  }

  /** Every record before this offset is on disk. */
  get syncedOffset(): number {
    return Math.min(this.syncedEnd, this.log.logEndOffset);
  }

  /** Begins to write the appended records. A full disk is tried again at once. */
  write(): void {
    this.endPause?.();
    if (!this.hasGivenUp && this.hasWork) this.running ??= this.run();
  }

  /** Resolves when all records that are in the log at the time of the call are on disk. Never settles after a failure. */
  sync(): Promise<void> {
    const endOffset: number = this.log.logEndOffset;
    if (endOffset <= this.syncedEnd && !this.hasGivenUp) return Promise.resolve();
    return new Promise((resolve) => {
      this.waiting.push({ endOffset, resolve });
      this.write();
    });
  }

  /** Blocks until the records are on disk. Only while idle, as at the start of a node. Throws DiskError if the disk fails. */
  syncNow(): void {
    this.log.flush();
    this.syncedEnd = this.log.logEndOffset;
  }

  /** Calls `work` at a moment when everything is written and nothing is in flight; never after a failure. */
  whenIdle(work: () => void): void {
    if (this.running !== null) this.idleWork.push(work);
    else if (!this.hasGivenUp) work();
  }

  /** Resolves when nothing is in flight, also after a failure. */
  async idle(): Promise<void> {
    while (this.running !== null) await this.running;
  }

  /** From now on a full disk ends the writing, so that it cannot keep a node from stopping. */
  stopRetrying(): void {
    this.mayRetry = false;
    this.endPause?.();
  }

  /** Called when the log was truncated to `endOffset`. */
  onTruncated(endOffset: number): void {
    this.syncedEnd = Math.min(this.syncedEnd, endOffset);
  }

  private get hasWork(): boolean {
    return this.log.hasPending || this.waiting.length > 0;
  }

  private async run(): Promise<void> {
    try {
      do await this.step();
      while (this.hasWork && !this.hasGivenUp);
    } catch (error) {
      this.hasGivenUp = true;
      this.parts.onFailure(error);
    } finally {
      this.running = null;
    }
    for (const work of this.idleWork.splice(0)) this.whenIdle(work);
  }

  private async step(): Promise<void> {
    const { log, parts, waiting } = this;
    // The write would otherwise sync the truncated segment itself, on the event loop.
    if (log.isTruncationUnsynced) await log.flushAsync();
    if (!(await log.writePendingAsyncOrKeep())) return this.waitForRoom();
    this.isWaitingForRoom = false;
    parts.onWritten();
    if (waiting.length === 0) return;
    const end: number = log.writtenEndOffset;
    await log.flushAsync();
    this.syncedEnd = Math.max(this.syncedEnd, end);
    const later = waiting.findIndex(({ endOffset }) => endOffset > end);
    for (const { resolve } of waiting.splice(0, later === -1 ? waiting.length : later)) resolve();
  }

  private async waitForRoom(): Promise<void> {
    this.parts.onFull();
    this.isWaitingForRoom = true;
    if (!this.mayRetry) {
      this.hasGivenUp = true;
      return;
    }
    await new Promise<void>((resolve) => {
      const timer = this.parts.timers.after(fullDiskRetryMs, resolve);
      this.endPause = () => {
        timer.cancel();
        resolve();
      };
    });
    this.endPause = null;
  }
}
