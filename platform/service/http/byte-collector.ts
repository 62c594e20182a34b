// Collects bytes that arrive in chunks of any size. Each chunk is a Buffer, which takes more than a hundred bytes of memory itself. So if a client sent single
// bytes, they would take a hundred times their own size. Many small chunks are therefore copied together.

/** Chunks of at least this many bytes are kept as they arrived. Smaller ones may be copied together. */
const largeBytes = 1024;
/** Small chunks are copied together only when this many chunks are held already. Most bodies have fewer chunks, which are then kept as they are. */
const keptCount = 16;
const blockBytes = 16 * 1024;
const noBytes = Buffer.alloc(0);

export class ByteCollector {
  #parts: Buffer[] = [];
  #length = 0;
  /** Memory into which small chunks are copied. The bytes from `#start` to `#end` are not in `#parts` yet. They follow the bytes in `#parts`. */
  #block = noBytes;
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#length;
  }

  /** The number of buffers that hold the collected bytes. */
  get partCount(): number {
    return this.#parts.length + (this.#end > this.#start ? 1 : 0);
  }

  push(chunk: Buffer): void {
    this.#length += chunk.length;
    if (chunk.length >= largeBytes || this.#parts.length < keptCount) {
      this.#endPart();
      this.#parts.push(chunk);
      return;
    }
    if (chunk.length > this.#block.length - this.#end) {
      this.#endPart();
      this.#block = Buffer.allocUnsafeSlow(blockBytes);
      this.#start = 0;
      this.#end = 0;
    }
    this.#end += chunk.copy(this.#block, this.#end);
  }

  /** Returns all bytes and forgets them. */
  take(): Buffer {
    this.#endPart();
    const all = this.#parts.length === 1 ? this.#parts[0]! : Buffer.concat(this.#parts, this.#length);
    this.clear();
    return all;
  }

  clear(): void {
    this.#parts = [];
    this.#length = 0;
    this.#block = noBytes;
    this.#start = 0;
    this.#end = 0;
  }

  #endPart(): void {
    if (this.#end > this.#start) this.#parts.push(this.#block.subarray(this.#start, this.#end));
    this.#start = this.#end;
  }
}
