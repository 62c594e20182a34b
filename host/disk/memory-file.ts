// The content of a file in memory, in pieces of a fixed size. Only the first piece grows, so small files take little memory and large ones are never copied
// as a whole.

/** The size of the pieces in which a file's content is kept in memory. Only the first piece may be smaller: it grows up to this size. */
const pieceBytes = 256 * 1024;
const firstPieceBytes = 256;

export class MemoryContent {
  sizeBytes = 0;
  /** The file's size at the last sync. After a crash, the file still has the bytes before this position. */
  durableBytes = 0;
  modifiedMs = 0;
  private readonly pieces: Buffer[] = [];

  read(target: Uint8Array, position: number): number {
    const count = Math.min(target.length, Math.max(this.sizeBytes - position, 0));
    for (let done = 0; done < count;) {
      const at = position + done;
      const piece = this.pieces[Math.floor(at / pieceBytes)]!;
      const from = at % pieceBytes;
      const length = Math.min(piece.length - from, count - done);
      target.set(piece.subarray(from, from + length), done);
      done += length;
    }
    return count;
  }

  write(bytes: Uint8Array, position: number): void {
    this.reserve(position + bytes.length);
    for (let done = 0; done < bytes.length;) {
      const at = position + done;
      const piece = this.pieces[Math.floor(at / pieceBytes)]!;
      const from = at % pieceBytes;
      const length = Math.min(piece.length - from, bytes.length - done);
      piece.set(bytes.subarray(done, done + length), from);
      done += length;
    }
    this.sizeBytes = Math.max(this.sizeBytes, position + bytes.length);
  }

  /** Changes the file's size. If the file becomes longer, the new bytes are zeros. */
  truncate(sizeBytes: number): void {
    if (sizeBytes > this.sizeBytes) {
      this.reserve(sizeBytes);
    } else {
      this.pieces.length = Math.ceil(sizeBytes / pieceBytes);
      const last = this.pieces.at(-1);
      // Clear the bytes after the file's new end: if the file grows again, they must read as zeros.
      if (last !== undefined) last.fill(0, sizeBytes - (this.pieces.length - 1) * pieceBytes);
    }
    this.sizeBytes = sizeBytes;
    this.durableBytes = Math.min(this.durableBytes, sizeBytes);
  }

  private reserve(sizeBytes: number): void {
    if (sizeBytes === 0) return;
    if (this.pieces.length === 0) this.pieces.push(Buffer.alloc(0));
    const first = this.pieces[0]!;
    const firstNeeded = Math.min(sizeBytes, pieceBytes);
    if (first.length < firstNeeded) {
      const larger = Buffer.alloc(Math.min(Math.max(firstNeeded, first.length * 2, firstPieceBytes), pieceBytes));
      first.copy(larger);
      this.pieces[0] = larger;
    }
    while (this.pieces.length * pieceBytes < sizeBytes) this.pieces.push(Buffer.alloc(pieceBytes));
  }
}
