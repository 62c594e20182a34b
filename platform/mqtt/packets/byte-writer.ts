// Writes the fields of a packet into a buffer that grows. One writer serves all packets: they are written one after another, and `finish` returns a copy of the
// bytes.

const bytesInitial = 4_096;
/** If a packet has made the buffer larger than this, the buffer is replaced by a small one. */
const bytesKeptMax = 65_536;
/** How many bytes the length of a packet, or of its properties, can take at most. */
const lengthBytesMax = 4;

export class ByteWriter {
  #buffer = Buffer.allocUnsafeSlow(bytesInitial);
  #position = lengthBytesMax + 1;

  uint8(value: number): void {
    this.#room(1);
    this.#buffer[this.#position++] = value;
  }

  uint16(value: number): void {
    this.#room(2);
    this.#buffer[this.#position++] = value >> 8;
    this.#buffer[this.#position++] = value & 0xff;
  }

  uint32(value: number): void {
    this.#room(4);
    this.#position = this.#buffer.writeUInt32BE(value, this.#position);
  }

  varint(value: number): void {
    let rest = value;
    while (rest > 127) {
      this.uint8((rest & 0x7f) | 0x80);
      rest >>>= 7;
    }
    this.uint8(rest);
  }

  string(value: string): void {
    const length = Buffer.byteLength(value);
    this.uint16(length);
    this.#room(length);
    this.#position += this.#buffer.write(value, this.#position, length, "utf8");
  }

  bytes(value: Uint8Array): void {
    this.uint16(value.length);
    this.raw(value);
  }

  raw(value: Uint8Array): void {
    this.#room(value.length);
    this.#buffer.set(value, this.#position);
    this.#position += value.length;
  }

  /** Begins a part of the packet that has its length in front. Pass the result to `endLength`, which writes the length. */
  beginLength(): number {
    this.#room(lengthBytesMax);
    this.#position += lengthBytesMax;
    return this.#position;
  }

  endLength(start: number): void {
    const length = this.#position - start;
    const lengthAt = start - lengthBytesMax;
    const lengthEnd = writeVarint(this.#buffer, lengthAt, length);
    this.#buffer.copyWithin(lengthEnd, start, this.#position);
    this.#position -= start - lengthEnd;
  }

  /** Returns the finished packet: its first byte, its length and what was written. Makes the writer ready for the next packet. */
  finish(firstByte: number): Buffer {
    const start = lengthBytesMax + 1;
    const length = this.#position - start;
    const headerAt = start - 1 - varintBytes(length);
    this.#buffer[headerAt] = firstByte;
    writeVarint(this.#buffer, headerAt + 1, length);
    const packet = Buffer.from(this.#buffer.subarray(headerAt, this.#position));
    this.#position = start;
    if (this.#buffer.length > bytesKeptMax) this.#buffer = Buffer.allocUnsafeSlow(bytesInitial);
    return packet;
  }

  #room(length: number): void {
    const wanted = this.#position + length;
    if (wanted <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(wanted, 2 * this.#buffer.length));
    this.#buffer.copy(larger, 0, 0, this.#position);
    this.#buffer = larger;
  }
}

/** How many bytes an integer takes as a variable byte integer. */
export function varintBytes(value: number): number {
  return value < 0x80 ? 1 : value < 0x4000 ? 2 : value < 0x20_0000 ? 3 : 4;
}

/** Writes a variable byte integer, and returns the position after it. */
export function writeVarint(buffer: Buffer, position: number, value: number): number {
  let at = position;
  let rest = value;
  while (rest > 127) {
    buffer[at++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  buffer[at++] = rest;
  return at;
}
