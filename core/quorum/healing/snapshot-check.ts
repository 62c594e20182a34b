// Checks a snapshot's file without decoding its metadata.
import type { Disk } from "../../base/index.ts";
import { batchLogOverheadBytes } from "../../model/index.ts";
import { decodeMetadataBatch } from "../base/snapshot-reader.ts";
import { pieceFor, readFromDevice, type WholeBatch, wholeBatches, wholeBatchesOf } from "./sound-batches.ts";

class SnapshotWalk {
  position = 0;
  private last: WholeBatch | null = null;

  /** Returns whether the walk has advanced. */
  take(batches: Iterable<WholeBatch>): boolean {
    const before = this.position;
    for (const batch of batches) {
      if (this.last !== null && batch.baseOffset !== this.last.lastOffset + 1) break;
      this.position += batch.view.sizeBytes;
      this.last = batch;
    }
    return this.position > before;
  }

  isComplete(path: string, sizeBytes: number): boolean {
    if (this.position < sizeBytes || this.last?.isControl !== true) return false;
    return decodeMetadataBatch(this.last.view, path, this.position).controls.at(-1)?.type === "SnapshotFooter";
  }
}

export function isSnapshotSound(disk: Disk, path: string): boolean {
  const file = disk.open(path, "read");
  try {
    const walk = new SnapshotWalk();
    walk.take(wholeBatchesOf(file));
    return walk.isComplete(path, file.sizeBytes());
  } finally {
    file.close();
  }
}

/** Reads on the thread pool, and waits for `pace` after each piece. */
export async function isSnapshotSoundAsync(
  disk: Disk,
  path: string,
  pace: (bytes: number) => Promise<void>,
): Promise<boolean> {
  const file = await disk.openAsync(path, "read");
  try {
    const walk = new SnapshotWalk();
    const sizeBytes = file.sizeBytes();
    const head = Buffer.alloc(batchLogOverheadBytes);
    while (walk.position < sizeBytes) {
      await file.readAsync(head, walk.position);
      const piece = pieceFor(head, sizeBytes - walk.position);
      if (!walk.take(wholeBatches(piece.subarray(0, await readFromDevice(file, piece, walk.position))))) break;
      await pace(piece.length);
    }
    return walk.isComplete(path, sizeBytes);
  } finally {
    await file.closeAsync();
  }
}
