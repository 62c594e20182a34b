// Deletes files without blocking the event loop. `removeTree` runs entirely on the thread pool. `Unlinker` is for callers that need the name to be gone at
// once: it removes the name immediately, but keeps a descriptor open. The system frees a large file's blocks and cached pages when the last descriptor is
// closed, which takes some 100 ms per gigabyte. So that happens on the thread pool, one file at a time, to leave room for reads and syncs.

import { close, closeSync, lstatSync, openSync, renameSync, statSync, unlinkSync } from "node:fs";
import { lstat, readdir, rmdir, unlink } from "node:fs/promises";
import { mebibyte } from "@blumfeld/core/base";
import { fileRulesOf } from "../system/file-rules.ts";

/**
 * For a file of at least this size, the thread pool frees the space on the disk. That needs an open descriptor. For smaller files, opening a descriptor takes
 * longer than deleting the file directly.
 */
const releaseLaterBytesMin = mebibyte;
/** The most descriptors that may wait to be closed on the thread pool. If there are already so many, the next file is deleted synchronously. */
const releaseCountMax = 64;

export class Unlinker {
  private waiting: number[] = [];
  private isReleasing = false;

  /** Removes the file's name at once; a large file's space is freed later. Throws the system's error if the name cannot be removed. */
  file(path: string): void {
    if (statSync(path).size < releaseLaterBytesMin) unlinkSync(path);
    else this.releaseLater(path, () => unlinkSync(path));
  }

  /**
   * Renames at once. The space of a file that is replaced is freed later, however small it is: checkpoints are replaced
   * every few seconds, and freeing a single block can wait for a busy device.
   */
  rename(from: string, to: string): void {
    const isReplaced = lstatSync(to, { throwIfNoEntry: false })?.isFile() === true;
    if (isReplaced) this.releaseLater(to, () => renameSync(from, to));
    else renameSync(from, to);
  }

  private releaseLater(path: string, removeName: () => void): void {
    const mayHold = !fileRulesOf().pinsOpenFiles && this.waiting.length < releaseCountMax;
    const descriptor = mayHold ? openToHold(path) : null;
    if (descriptor === null) return removeName();
    try {
      removeName();
    } catch (error) {
      closeSync(descriptor);
      throw error;
    }
    this.waiting.push(descriptor);
    this.releaseNext();
  }

  private releaseNext(): void {
    if (this.isReleasing) return;
    const descriptor = this.waiting.shift();
    if (descriptor === undefined) return;
    this.isReleasing = true;
    // A descriptor opened for reading has nothing left to write, so an error on closing it can be ignored.
    close(descriptor, () => {
      this.isReleasing = false;
      this.releaseNext();
    });
  }
}

/** Null if the file cannot be opened. Removing its name may still work, and reports the error if it does not. */
function openToHold(path: string): number | null {
  try {
    return openSync(path, "r");
  } catch {
    return null;
  }
}

/**
 * Deletes a file, or a directory with everything in it; does nothing if the path does not exist. Runs its calls one after another, to leave room on the thread
 * pool for reads and syncs. Deletes links without following them.
 */
export async function removeTree(path: string): Promise<void> {
  try {
    if (!(await lstat(path)).isDirectory()) return await unlink(path);
    for (const name of await readdir(path)) await removeTree(`${path}/${name}`);
    await rmdir(path);
  } catch (error) {
    if ((error as { code?: string }).code !== "ENOENT") throw error;
  }
}
