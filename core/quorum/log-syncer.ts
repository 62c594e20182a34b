// Syncs the metadata log to disk: one sync at a time, each for everything that was written before it began. Knows up to which offset the log is durable. Before
// the log is truncated, the caller waits for `idle`. Otherwise a sync that began before the truncation could count records as durable that were written only
// after the truncation.
import type { QuorumLog } from "./base/quorum-log.ts";

export class LogSyncer {
  private readonly log: QuorumLog;
  private readonly onFailure: (error: unknown) => void;
  private syncedEnd: number;
  private running: Promise<void> | null = null;
  private hasFailed = false;

  constructor(log: QuorumLog, onFailure: (error: unknown) => void) {
    this.log = log;
    this.onFailure = onFailure;
    // Records that were in the log when this node started may not be on disk yet. They count as durable only after the first sync.
    this.syncedEnd = 0;
  }

  /** Every record before this offset is on disk. */
  get syncedOffset(): number {
    return Math.min(this.syncedEnd, this.log.logEndOffset);
  }

  /** Resolves when all records that are in the log at the time of the call are on disk, or have been truncated. Never settles if a sync has failed. */
  async sync(): Promise<void> {
    const wanted: number = this.log.logEndOffset;
    while (this.syncedEnd < wanted) {
      this.running ??= this.run();
      await this.running;
      if (this.hasFailed) return new Promise(() => {});
      // The log was truncated during the sync, so some of the records to sync no longer exist.
      if (this.log.logEndOffset < wanted) return;
    }
  }

  /** Syncs and blocks until the records are on disk. Only for rare moments, such as the start of a node. Throws DiskError if the disk fails. */
  syncNow(): void {
    this.log.flush();
    this.syncedEnd = this.log.logEndOffset;
  }

  /** Resolves when no sync is in progress. */
  async idle(): Promise<void> {
    while (this.running !== null) await this.running;
  }

  /** Called when the log was truncated to `endOffset`. */
  onTruncated(endOffset: number): void {
    this.syncedEnd = Math.min(this.syncedEnd, endOffset);
  }

  private async run(): Promise<void> {
    const { log } = this;
    const end: number = log.logEndOffset;
    try {
      await log.flushLater();
      this.syncedEnd = Math.max(this.syncedEnd, end);
    } catch (error) {
      this.hasFailed = true;
      this.onFailure(error);
    } finally {
      this.running = null;
    }
  }
}
