// Removes renamed files and folders after file.delete.delay.ms, because readers may still have them open. A restart removes what is left. Files are removed one
// after another on the thread pool. The file system needs 100 ms to free the blocks and cached pages of a gigabyte, and until then even an empty file cannot be
// removed.
import { type Disk, DiskError, type Logger } from "../../base/index.ts";

interface Removal {
  dueMs: number;
  path: string;
  /** Called before the removal to close the file's descriptors: the file system frees the space only when the last one is closed. */
  readonly release?: (() => void) | undefined;
}

export class DelayedRemoval {
  private readonly disk: Disk;
  private readonly logger: Logger;
  private removals: Removal[] = [];
  private isRunning = false;
  private isStopped = false;

  constructor(disk: Disk, logger: Logger) {
    this.disk = disk;
    this.logger = logger;
  }

  get count(): number {
    return this.removals.length;
  }

  /** `path` is a file, or a folder to remove with all its content. */
  add(path: string, dueMs: number, release?: () => void): void {
    this.removals.push({ dueMs, path, release });
  }

  /** Call this before a folder is renamed, which Windows refuses while a file in it is open. */
  closeFilesIn(folder: string): void {
    for (const { path, release } of this.removals)
      if (release !== undefined && path.startsWith(`${folder}/`)) release();
  }

  /** Call this when the folder `from` has been renamed to `to`: files in it that wait for their removal are then removed at their new paths. */
  moveFolder(from: string, to: string): void {
    for (const removal of this.removals)
      if (removal.path.startsWith(`${from}/`)) removal.path = to + removal.path.slice(from.length);
  }

  hasAnyIn(directory: string): boolean {
    return this.removals.some(({ path }) => path.startsWith(`${directory}/`));
  }

  /** Removes what waits in a directory without its delay. Returns false if some of it is left to a later `run`. */
  async removeAllIn(directory: string): Promise<boolean> {
    const hastened = this.removals.filter(({ path }) => path.startsWith(`${directory}/`));
    for (const removal of hastened) removal.dueMs = Number.NEGATIVE_INFINITY;
    await this.run(Number.NEGATIVE_INFINITY);
    return !this.removals.some(({ dueMs }) => dueMs === Number.NEGATIVE_INFINITY);
  }

  /** Removes at most `countMax` of the files and folders that are due. Does nothing while an earlier call is still removing files. */
  async run(nowMs: number, countMax = Number.POSITIVE_INFINITY): Promise<void> {
    if (this.isRunning) return;
    this.isRunning = true;
    const done = new Set<Removal>();
    for (const removal of this.removals.filter(({ dueMs }) => dueMs <= nowMs).slice(0, countMax)) {
      if (this.isStopped) break;
      await this.remove(removal);
      done.add(removal);
    }
    this.removals = this.removals.filter((removal) => !done.has(removal));
    this.isRunning = false;
  }

  /** Begins no further removal; the one in progress is finished. */
  stop(): void {
    this.isStopped = true;
  }

  private async remove(removal: Removal): Promise<void> {
    const { path } = removal;
    removal.release?.();
    try {
      await this.disk.removeAsync(path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.logger.warn(
        { path, code: error.code },
        "a deleted file could not be removed and stays until the next start",
      );
    }
    // The file's folder was renamed during the removal, so the file may not have been found at its old path. Remove it at its new path.
    if (removal.path !== path) await this.remove(removal);
  }
}
