// Writes quorum-state on the thread pool, one write at a time. A state that is outdated before its write begins is left
// out: a node that has stored a later state never acts on an earlier one again.
import type { Disk } from "../../base/index.ts";
import { ReplacedFile } from "../../log/index.ts";
import { quorumStateName } from "./quorum-state.ts";

export class QuorumStateWriter {
  /** Resolves when the latest state is on the device; null if it is. After a failed write it stays rejected. */
  unfinished: Promise<void> | null = null;
  private readonly disk: Disk;
  private readonly folder: string;
  private readonly file: ReplacedFile;
  private readonly onFailure: (error: unknown) => void;
  /** The content for the write that has not begun yet. */
  private queued: string | null = null;

  constructor(disk: Disk, folder: string, onFailure: (error: unknown) => void) {
    this.disk = disk;
    this.folder = folder;
    this.file = new ReplacedFile(disk);
    this.onFailure = onFailure;
  }

  store(content: string): void {
    const isWriteQueued = this.queued !== null;
    this.queued = content;
    if (isWriteQueued) return;
    const written = (this.unfinished ?? Promise.resolve()).then(() => this.writeQueued());
    this.unfinished = written;
    written.then(() => {
      if (this.unfinished === written) this.unfinished = null;
    }, this.onFailure);
  }

  private async writeQueued(): Promise<void> {
    const bytes = Buffer.from(this.queued!);
    this.queued = null;
    await this.file.replaceAsync(`${this.folder}/${quorumStateName}`, bytes);
    await this.disk.syncDirectoryAsync(this.folder);
  }
}
