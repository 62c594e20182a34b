// Where the rows of a merged file are now. Merges keep the order of rows, so those that are left lie side by side in one
// file, also after many merges. A bit for each row of the original says whether it is left.
import type { MovedFile } from "../table/file-moves.ts";

const headerBytes = 8;
/** A block has the number of rows that are left before it, and the bits of 32 rows. */
const blockBytes = 8;
const blockAt = (position: number): number => headerBytes + (position >>> 5) * blockBytes;

function bitCount(word: number): number {
  let count = 0;
  for (let rest = word; rest !== 0; rest &= rest - 1) count++;
  return count;
}

export class Forward {
  /** The first row's new position, the number of rows that are left, and the blocks. The index stores this as it is. */
  readonly bytes: Buffer;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  /** For a file whose rows have not moved yet. */
  static unmoved(rowCount: number): Forward {
    const bytes = Buffer.alloc(blockAt(rowCount + 31));
    bytes.writeInt32LE(rowCount, 4);
    for (let row = 0; row < rowCount; row += 32) {
      bytes.writeInt32LE(row, blockAt(row));
      bytes.writeUInt32LE(2 ** Math.min(32, rowCount - row) - 1, blockAt(row) + 4);
    }
    return new Forward(bytes);
  }

  get start(): number {
    return this.bytes.readInt32LE(0);
  }

  get rowCount(): number {
    return this.bytes.readInt32LE(4);
  }

  /** The present position of the original's row. Null if a merge has omitted it. */
  positionOf(original: number): number | null {
    const block = blockAt(original);
    const bits = this.bytes.readInt32LE(block + 4);
    const bit = 1 << (original & 31);
    return (bits & bit) === 0 ? null : this.start + this.bytes.readInt32LE(block) + bitCount(bits & (bit - 1));
  }

  /** The forward after the file that has the rows was merged, so that the first one left is at `start`. */
  moved(omitted: MovedFile["omitted"], start: number): Forward {
    const bytes = Buffer.alloc(this.bytes.length);
    let position = this.start;
    let rowCount = 0;
    for (let block = headerBytes; block < bytes.length; block += blockBytes) {
      bytes.writeInt32LE(rowCount, block);
      let left = 0;
      for (let rest = this.bytes.readInt32LE(block + 4); rest !== 0; rest &= rest - 1, position++) {
        if (omitted[position] === 1) continue;
        left |= rest & -rest;
        rowCount++;
      }
      bytes.writeInt32LE(left, block + 4);
    }
    bytes.writeInt32LE(start, 0);
    bytes.writeInt32LE(rowCount, 4);
    return new Forward(bytes);
  }
}
