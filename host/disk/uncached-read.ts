// Reads with O_DIRECT, which neither uses nor fills the page cache. Node has no posix_fadvise.
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { mebibyte } from "@blumfeld/core/base";

/** O_DIRECT needs positions, lengths and addresses that are multiples of the device's block size. */
const blockBytes = 4096;
/** The system's allocator aligns every buffer at least like this. */
const allocationBytes = 16;
const spareCountMax = 2;
const spares: Uint8Array[] = [];

/** Node does not tell a buffer's address, so this tries each beginning until the system accepts one. */
async function alignedBuffer(file: FileHandle): Promise<Uint8Array> {
  const memory = Buffer.allocUnsafeSlow(mebibyte + 2 * blockBytes);
  for (let start = blockBytes; ; start -= allocationBytes) {
    try {
      await file.read(memory, start, blockBytes, 0);
      return memory.subarray(start, start + mebibyte + blockBytes);
    } catch (error) {
      if (start === 0 || (error as NodeJS.ErrnoException).code !== "EINVAL") throw error;
    }
  }
}

/**
 * Fills `target` from the file at `path`, if that still has the inode `inode`, and returns the number of bytes. Returns
 * null if the caller has to read in the usual way, which then reports any error of the device.
 */
export async function readUncached(
  path: string,
  inode: number,
  target: Uint8Array,
  position: number,
): Promise<number | null> {
  if (constants.O_DIRECT === undefined) return null;
  try {
    const file = await open(path, constants.O_RDONLY | constants.O_DIRECT);
    try {
      if ((await file.stat()).ino !== inode) return null;
      const buffer = spares.pop() ?? (await alignedBuffer(file));
      let done = 0;
      while (done < target.length) {
        const skipped = (position + done) % blockBytes;
        const wanted = Math.min(skipped + target.length - done, buffer.length);
        const length = Math.ceil(wanted / blockBytes) * blockBytes;
        const { bytesRead } = await file.read(buffer, 0, length, position + done - skipped);
        const piece = buffer.subarray(skipped, Math.min(bytesRead, wanted));
        if (piece.length === 0) break;
        target.set(piece, done);
        done += piece.length;
      }
      if (spares.length < spareCountMax) spares.push(buffer);
      return done;
    } finally {
      await file.close();
    }
  } catch {
    // The file system refuses O_DIRECT, or the file was renamed.
    return null;
  }
}
