// A growing buffer to which the portable codecs append bytes and copies of earlier output.

export class Output {
  length = 0;
  #bytes: Buffer;

  constructor(capacity: number) {
    this.#bytes = Buffer.allocUnsafe(capacity);
  }

  /** Appends a little-endian integer. */
  integer(value: number, byteCount = 1): void {
    this.#reserve(byteCount);
    this.length = this.#bytes.writeUIntLE(value, this.length, byteCount);
  }

  append(source: Buffer, start = 0, count = source.length - start): void {
    if (start + count > source.length) throw new Error("literals exceed the input");
    this.#reserve(count);
    this.length += source.copy(this.#bytes, this.length, start, start + count);
  }

  /** Appends a match: a copy of the output from `offset` bytes before its end, which may overlap the copy. */
  repeat(offset: number, count: number): void {
    if (offset < 1 || offset > this.length) throw new Error("a match begins outside of the output");
    this.#reserve(count);
    const bytes = this.#bytes;
    const end = this.length + count;
    for (let at = this.length; at < end; at++) bytes[at] = bytes[at - offset]!;
    this.length = end;
  }

  result(): Buffer {
    return this.#bytes.subarray(0, this.length);
  }

  #reserve(count: number): void {
    if (this.length + count <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafe(2 * (this.length + count));
    this.#bytes.copy(larger, 0, 0, this.length);
    this.#bytes = larger;
  }
}
