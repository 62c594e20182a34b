// The memory that frames are received into. Idle connections have none of their own. There are three kinds:
//   landing      one buffer for all connections without their own; what was read into it is moved elsewhere before the read callback returns
//   turn blocks  take the content of small reads; reused in the next turn of the event loop
//   own buffers  for busy connections and for frames that arrive in pieces; pooled by size. A frame is a view of such a buffer, not a copy, and may be
//                in use until the end of the turn. So a buffer returns to the pool only then.
import {
  landingBytes,
  ownBufferBytesMax,
  ownBufferBytesMin,
  pooledBufferBytesMax,
  pooledBytesMax,
  turnBlockBytes,
  turnBlocksKeptMax,
} from "./tcp-limits.ts";

export class ReceiveMemory {
  readonly landing: Buffer = Buffer.allocUnsafeSlow(landingBytes);
  /** The total size of the buffers that are in use now and belong to one connection each. Memory that all connections share is not counted. */
  givenBytes = 0;
  private blocks: Buffer[] = [];
  private blockAt = 0;
  private blockUsed = 0;
  /** Free buffers by their size, which is a power of two. */
  private readonly pool = new Map<number, Buffer[]>();
  private pooledBytes = 0;
  private retired: Buffer[] = [];

  constructor() {
    for (let size = ownBufferBytesMin; size <= pooledBufferBytesMax; size *= 2) this.pool.set(size, []);
  }

  /**
   * Copies `length` bytes of `source` into memory that is reused in the next turn of the event loop. The returned view is valid until the end of the current
   * turn.
   */
  keepForTurn(source: Buffer, length: number): Buffer {
    let block = this.blocks[this.blockAt];
    if (block !== undefined && this.blockUsed + length > block.length) {
      this.blockAt++;
      this.blockUsed = 0;
      block = this.blocks[this.blockAt];
    }
    if (block === undefined) {
      block = Buffer.allocUnsafeSlow(turnBlockBytes);
      this.blocks.push(block);
      this.blockAt = this.blocks.length - 1;
      this.blockUsed = 0;
    }
    const at = this.blockUsed;
    source.copy(block, at, 0, length);
    this.blockUsed = at + length;
    return block.subarray(at, at + length);
  }

  /** A buffer of at least `bytesMin`: rounded up to a power of two, or exactly `bytesMin` above `ownBufferBytesMax`. */
  take(bytesMin: number): Buffer {
    let size = bytesMin > ownBufferBytesMax ? bytesMin : ownBufferBytesMin;
    while (size < bytesMin) size *= 2;
    this.givenBytes += size;
    const buffer = this.pool.get(size)?.pop();
    if (buffer === undefined) return Buffer.allocUnsafeSlow(size);
    this.pooledBytes -= size;
    return buffer;
  }

  /** Returns the buffer to the pool at the end of the current turn of the event loop, since frames may be views of the buffer until then. */
  retire(buffer: Buffer): void {
    this.givenBytes -= buffer.length;
    this.retired.push(buffer);
  }

  /** Call this when the buffer has been handed to a caller for good. It no longer counts in `givenBytes`, and never returns to the pool. */
  forget(buffer: Buffer): void {
    this.givenBytes -= buffer.length;
  }

  endTurn(): void {
    this.blockAt = 0;
    this.blockUsed = 0;
    if (this.blocks.length > turnBlocksKeptMax) this.blocks.length = turnBlocksKeptMax;
    if (this.retired.length === 0) return;
    for (const buffer of this.retired) this.putBack(buffer);
    this.retired = [];
  }

  private putBack(buffer: Buffer): void {
    const size = buffer.length;
    const list = this.pool.get(size);
    if (list === undefined || this.pooledBytes + size > pooledBytesMax) return;
    // More of the large buffers would leave the pool no room for the usual ones.
    if (size > ownBufferBytesMax && list.length > 0) return;
    list.push(buffer);
    this.pooledBytes += size;
  }
}
