// A small file that is replaced as a whole, like by `Disk.writeFileAtomic`, but with every call on the thread pool.
// After a crash it has either the old or the new content.
import { type Disk, DiskError, type DiskFile, OneAtATime } from "../../base/index.ts";

export class ReplacedFile {
  private readonly disk: Disk;
  private readonly isSynced: boolean;
  private readonly temporarySuffix: string;
  private readonly replacements = new OneAtATime();
  private unfinishedCount = 0;
  private overtakenCount = 0;
  /** The temporary file that the thread pool is renaming; null if there is none. */
  private renamedPath: string | null = null;

  /**
   * `tag` is part of the temporary file's name. Two owners that may use one path at the same time need different tags.
   * Without `isSynced`, a power failure may also leave the file incomplete.
   */
  constructor(disk: Disk, tag = "new", { isSynced = true } = {}) {
    this.disk = disk;
    this.isSynced = isSynced;
    this.temporarySuffix = `.${tag}.tmp`;
  }

  /**
   * Replaces the content after all earlier calls have ended. The caller syncs the folder. Resolves with false if it was
   * overtaken or `isWanted` has become false; the file may then have either content. Rejects with DiskError.
   */
  replaceAsync(path: string, bytes: Uint8Array, isWanted: () => boolean = () => true): Promise<boolean> {
    const { overtakenCount } = this;
    const isCurrent = (): boolean => this.overtakenCount === overtakenCount && isWanted();
    const replace = (): Promise<boolean> => this.replace(path, bytes, isCurrent).finally(() => this.unfinishedCount--);
    this.unfinishedCount++;
    return this.replacements.run(replace);
  }

  /**
   * Call this before a synchronous write of the file, so that no unfinished replacement brings older content back.
   * Returns whether there was one. Throws DiskError if the disk fails.
   */
  overtake(): boolean {
    this.overtakenCount++;
    try {
      // A rename on the thread pool cannot be cancelled. But after this, it has either happened or finds no file.
      if (this.renamedPath !== null) this.disk.removeFile(this.renamedPath);
    } catch (error) {
      if (!hasCode(error, "ENOENT")) throw error;
    }
    return this.unfinishedCount > 0;
  }

  private async replace(path: string, bytes: Uint8Array, isCurrent: () => boolean): Promise<boolean> {
    if (!isCurrent()) return false;
    const temporary = path + this.temporarySuffix;
    try {
      await this.write(temporary, bytes);
      if (isCurrent()) {
        this.renamedPath = temporary;
        await this.disk.renameAsync(temporary, path);
      } else {
        await this.disk.removeAsync(temporary);
      }
    } catch (error) {
      // `overtake` has removed the temporary file, or the folder is gone.
      if (isCurrent() || !hasCode(error, "ENOENT")) throw error;
    } finally {
      this.renamedPath = null;
    }
    return isCurrent();
  }

  private async write(path: string, bytes: Uint8Array): Promise<void> {
    const file = await createFileAsync(this.disk, path);
    try {
      if (bytes.length > 0) await file.writeAsync([bytes], 0);
      if (this.isSynced) await file.syncAsync();
    } finally {
      await file.closeAsync();
    }
  }
}

/** Creates an empty file on the thread pool. Removes one that a failed write or a crash has left. */
export async function createFileAsync(disk: Disk, path: string): Promise<DiskFile> {
  try {
    return await disk.openAsync(path, "create");
  } catch (error) {
    if (!hasCode(error, "EEXIST")) throw error;
  }
  await disk.removeAsync(path);
  return disk.openAsync(path, "create");
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof DiskError && error.code === code;
}
