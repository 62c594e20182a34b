// Collects the text of a response in a large buffer, which is sent in chunks.

/** How large a chunk becomes before it is sent. */
export const chunkBytes = 256 * 1024;
/** The buffer is this much larger than a chunk, so that the records that complete the chunk still fit. */
const spareBytes = 96 * 1024;
/** Texts up to this length are written letter by letter, which costs less than a call into Node.js. */
const shortLength = 64;

export class ChunkWriter {
  #buffer = Buffer.allocUnsafeSlow(chunkBytes + spareBytes);
  /** How many bytes of the buffer the current chunk has. */
  #end = 0;

  get length(): number {
    return this.#end;
  }

  /** Writes text that has only ASCII characters. */
  ascii(text: string): void {
    const { length } = text;
    this.#reserve(length);
    if (length > shortLength) {
      this.#end += this.#buffer.write(text, this.#end, "latin1");
      return;
    }
    const buffer = this.#buffer;
    const end = this.#end;
    for (let at = 0; at < length; at++) buffer[end + at] = text.charCodeAt(at);
    this.#end = end + length;
  }

  text(text: string): void {
    this.#reserve(text.length * 3);
    this.#end += this.#buffer.write(text, this.#end, "utf8");
  }

  base64(bytes: Buffer, start: number, end: number): void {
    this.ascii(bytes.toString("base64", start, end));
  }

  bytes(bytes: Buffer, start: number, end: number): void {
    this.#reserve(end - start);
    this.#end += bytes.copy(this.#buffer, this.#end, start, end);
  }

  /** Returns what was written since the last call. The bytes are valid until the next chunk is written. */
  take(): Buffer {
    const taken = this.#buffer.subarray(0, this.#end);
    this.#end = 0;
    return taken;
  }

  /** Removes what was written to the chunk after this length, such as the beginning of a record that turned out to be unreadable. */
  cutTo(length: number): void {
    this.#end = length;
  }

  #reserve(bytes: number): void {
    if (this.#end + bytes <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafeSlow(this.#end + bytes + chunkBytes);
    this.#buffer.copy(larger, 0, 0, this.#end);
    this.#buffer = larger;
  }
}
