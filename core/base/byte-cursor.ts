// A position in a buffer that cannot pass its end. The reader of each binary format extends this class with the types
// of that format, and says which error invalid input is.

export abstract class ByteCursor {
  readonly buffer: Buffer;
  /** The position of the next byte to read. */
  position: number;
  /** The position after the last byte that may be read. */
  readonly end: number;

  constructor(buffer: Buffer, position = 0, end = buffer.length) {
    this.buffer = buffer;
    this.position = position;
    this.end = end;
  }

  /** Returns the error to throw for input that does not match the format. */
  protected abstract malformed(reason: string): Error;

  /** The number of bytes that have not been read yet. */
  get rest(): number {
    return this.end - this.position;
  }

  get isAtEnd(): boolean {
    return this.position >= this.end;
  }

  /** Moves past the next `size` bytes and returns their position. Throws if fewer remain. */
  take(size: number): number {
    const position = this.position;
    if (size > this.end - position) throw this.malformed(`${size} bytes needed, ${this.end - position} left`);
    this.position = position + size;
    return position;
  }

  /** A view of the next `length` bytes, which is valid as long as the buffer is. */
  view(length: number): Buffer {
    if (length < 0) throw this.malformed(`length is ${length}`);
    const start = this.take(length);
    return this.buffer.subarray(start, start + length);
  }

  uint8(): number {
    return this.buffer[this.take(1)]!;
  }

  /** Big-endian, like `uint32`. */
  uint16(): number {
    const at = this.take(2);
    return (this.buffer[at]! << 8) | this.buffer[at + 1]!;
  }

  uint32(): number {
    return this.buffer.readUInt32BE(this.take(4));
  }

  /** Reads `size` bytes as UTF-8. Invalid bytes become U+FFFD. */
  utf8(size: number): string {
    const start = this.take(size);
    return this.buffer.toString("utf8", start, start + size);
  }

  /** Reads a string that ends with a zero byte, and moves past that byte. */
  utf8ToZero(): string {
    const zero = this.buffer.indexOf(0, this.position);
    if (zero < 0 || zero >= this.end) throw this.malformed("a string is not terminated");
    const text = this.utf8(zero - this.position);
    this.position++;
    return text;
  }
}
