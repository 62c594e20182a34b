// Keeps quorum-committed current, on the thread pool. No commit waits for it, so it may know less than the node, but
// never more. The records that an idle leader writes to show that it is alive cause no write.
import { DiskError, type TimerHandle } from "../../base/index.ts";
import { ReplacedFile } from "../../log/index.ts";
import type { QuorumCore } from "../quorum-core.ts";
import { type CommitMark, commitMarkName, formatCommitMark } from "../storage/commit-mark.ts";

/** The pause between two writes, which bounds what a busy controller pays for them. */
const writePauseMs = 100;

export class CommitMemory {
  /** Whether this process has written the file. */
  hasWritten = false;
  private readonly core: QuorumCore;
  private readonly file: ReplacedFile;
  private storedEnd: number;
  private written: Buffer | null = null;
  private isDue = false;
  private isFailing = false;
  private writing: Promise<void> | null = null;
  private pause: TimerHandle | null = null;

  constructor(core: QuorumCore, storedEnd: number) {
    this.core = core;
    this.storedEnd = storedEnd;
    this.file = new ReplacedFile(core.options.disk);
  }

  get mark(): CommitMark {
    const { epoch, isIncomplete, lineage, peerIds, syncer } = this.core;
    this.storedEnd = Math.max(this.storedEnd, Math.min(lineage.committedEnd, syncer.syncedOffset));
    return { lineage: lineage.committed, storedEnd: this.storedEnd, epoch, peerIds, isIncomplete };
  }

  /** Whether the last write has succeeded, and another would store the same. */
  get isCurrent(): boolean {
    return !this.isFailing && this.written?.equals(formatCommitMark(this.mark)) === true;
  }

  /** Writes the file soon. A controller first waits for the sync of its log, which is under way in any case. */
  store(): void {
    const { options, syncer } = this.core;
    void (options.isController === false ? Promise.resolve() : syncer.sync()).then(() => {
      this.isDue = true;
      this.writeIfDue();
    });
  }

  /** Call this when the node is closed, before its log is. */
  async stop(): Promise<void> {
    this.pause?.cancel();
    await this.writing;
  }

  /** Call this when the log is closed, and so on the disk as a whole. */
  async storeLast(): Promise<void> {
    const { failure, lineage, log } = this.core;
    if (failure !== null || lineage.committedEnd === 0) return;
    this.storedEnd = Math.min(lineage.committedEnd, log.logEndOffset);
    await this.write();
  }

  private writeIfDue(): void {
    const { core } = this;
    if (!this.isDue || this.writing !== null || this.pause !== null || !core.isRunning) return;
    this.isDue = false;
    this.writing = this.write().then(() => {
      this.writing = null;
      if (!core.isRunning) return;
      this.pause = core.options.timers.after(writePauseMs, () => {
        this.pause = null;
        this.writeIfDue();
      });
    });
  }

  private async write(): Promise<void> {
    const { log, options, stateWriter } = this.core;
    const path = `${log.path}/${commitMarkName}`;
    const bytes = formatCommitMark(this.mark);
    try {
      // The mark's epoch must not reach the disk before that of quorum-state.
      await stateWriter.unfinished;
      await this.file.replaceAsync(path, bytes);
      await options.disk.syncDirectoryAsync(log.path);
      this.hasWritten = true;
      this.written = bytes;
      this.isFailing = false;
    } catch (error) {
      if (!(error instanceof DiskError)) return this.core.fail(error);
      if (!this.isFailing)
        options.logger.warn(
          { path, code: error.code },
          "cannot record how far the metadata is committed; this is retried",
        );
      this.isFailing = true;
    }
  }
}
