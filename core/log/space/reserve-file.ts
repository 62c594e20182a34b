// The part of a directory's reserve that is held as a file, so that no other program can take it. The file shrinks when a
// write of the node finds the disk full, and grows again when there is room. Its content means nothing, and it may be
// deleted at any time. Apache Kafka ignores it.
import { type Disk, DiskError, type DiskFile, mebibyte, type Random } from "../../base/index.ts";
import { directoryFile } from "../files/file-names.ts";

/** How much is written at a time. */
export const growthBytesMax = mebibyte;
/** File systems give out space in blocks, which are usually of this size. */
const blockBytes = 4096;

export class ReserveFile {
  /**
   * True from a failed write until the file has grown again. Meanwhile the free space that the disk reports cannot be
   * trusted, because it does not show a quota.
   */
  isDrawnOn = false;
  private readonly disk: Disk;
  private readonly random: Random;
  private readonly path: string;
  /** The size after the last `shrink` during the current write; null if there was none. */
  private shrunkToBytes: number | null = null;
  private isStopped = false;

  constructor(disk: Disk, random: Random, directory: string) {
    this.disk = disk;
    this.random = random;
    this.path = `${directory}/${directoryFile.reserve}`;
  }

  /** Throws DiskError if the disk fails. */
  get sizeBytes(): number {
    return this.disk.status(this.path)?.sizeBytes ?? 0;
  }

  /** Gives up to `bytes` back to the file system. Returns false if the file is empty. Throws DiskError if the disk fails. */
  shrink(bytes: number): boolean {
    const { sizeBytes } = this;
    if (sizeBytes === 0) return false;
    this.shrunkToBytes = Math.min(Math.max(sizeBytes - bytes, 0), this.shrunkToBytes ?? sizeBytes);
    const file = this.disk.open(this.path, "append");
    try {
      file.truncate(this.shrunkToBytes);
    } finally {
      file.close();
    }
    this.isDrawnOn = true;
    return true;
  }

  /** Grows to `targetBytes` on the thread pool, as far as there is room. Calls must not overlap. */
  async grow(targetBytes: number): Promise<void> {
    try {
      while (!this.isStopped && (await this.growOnce(targetBytes))) this.isDrawnOn = false;
    } catch (error) {
      // The next call tries again. If the device has failed, the logs find that out and report it.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Returns true if it has added all that it wanted. */
  private async growOnce(targetBytes: number): Promise<boolean> {
    const { disk, path, sizeBytes } = this;
    const wantedBytes = Math.min(wholeBlocks(targetBytes) - sizeBytes, growthBytesMax);
    if (wantedBytes <= 0) {
      this.isDrawnOn = false;
      return false;
    }
    const bytes = Math.min(wantedBytes, wholeBlocks(disk.freeBytes(path.slice(0, path.lastIndexOf("/")))));
    if (bytes === 0) return false;
    const file = disk.open(path, "append");
    try {
      return (await this.append(file, sizeBytes, bytes)) && bytes === wantedBytes;
    } finally {
      file.close();
    }
  }

  private async append(file: DiskFile, position: number, bytes: number): Promise<boolean> {
    this.shrunkToBytes = null;
    // Zeros would take no space on a file system that compresses.
    await file.writeAsync([this.random.bytes(bytes)], position);
    if (this.shrunkToBytes === null) return true;
    // The write may have ended after the truncation, and left a hole that holds no space.
    file.truncate(Math.min(this.shrunkToBytes, position));
    return false;
  }
}

function wholeBlocks(bytes: number): number {
  return bytes - (bytes % blockBytes);
}
