// Reads Kafka's wire types from a buffer. Every length is checked against the remaining bytes before anything is allocated, so memory grows with the bytes
// received, never with a declared length. Copies only strings: the methods `bytes` and `records` return views, which are valid as long as the buffer is.
// Invalid input always throws MalformedMessage and no other error.
import { isUtf8 } from "node:buffer";
import { ByteCursor } from "./byte-cursor.ts";
import { limits } from "./limits.ts";
import { uuidAt } from "./recent-uuids.ts";
import type { Uuid } from "./uuid.ts";

/** Thrown if the input does not match its format. `reason` is for the program's log output and never quotes the input. */
export class MalformedMessage extends Error {
  override name = "MalformedMessage";
  readonly reason: string;
  constructor(reason: string) {
    super(`malformed message: ${reason}`);
    this.reason = reason;
  }
}

/** The longest string in the protocol: its normal length field is an int16, and Kafka applies the same limit to compact strings. */
export const stringBytesMax = 0x7fff;

/** Strings up to this many bytes are cached after they were read, because the same names of groups and topics occur again and again. */
const seenTextBytesMax = 64;
const seenTextCountMax = 512;
const seenTexts: string[] = new Array<string>(seenTextCountMax).fill("");

/**
 * Returns the ASCII text of the bytes from `start` to `end`. If the same bytes were read recently, returns the same string object. `hash`: a hash of these
 * bytes, which determines where the text is cached.
 */
function seenText(buffer: Buffer, start: number, end: number, hash: number): string {
  const slot = (hash ^ (hash >>> 15)) & (seenTextCountMax - 1);
  const seen = seenTexts[slot]!;
  const length = end - start;
  if (seen.length === length) {
    let i = 0;
    while (i < length && seen.charCodeAt(i) === buffer[start + i]) i++;
    if (i === length) return seen;
  }
  const text = buffer.toString("latin1", start, end);
  seenTexts[slot] = text;
  return text;
}

export class ByteReader extends ByteCursor {
  /** How many more array elements may be read from the message before it is refused as malformed. */
  elementsLeft: number = limits.messageElementCountMax;

  protected malformed(reason: string): Error {
    return new MalformedMessage(reason);
  }

  bool(): boolean {
    return this.buffer[this.take(1)] !== 0;
  }

  int8(): number {
    return (this.buffer[this.take(1)]! << 24) >> 24;
  }

  int16(): number {
    const at = this.take(2);
    const buffer = this.buffer;
    return (((buffer[at]! << 8) | buffer[at + 1]!) << 16) >> 16;
  }

  int32(): number {
    const at = this.take(4);
    const buffer = this.buffer;
    return (buffer[at]! << 24) | (buffer[at + 1]! << 16) | (buffer[at + 2]! << 8) | buffer[at + 3]!;
  }

  int64(): bigint {
    const at = this.take(8);
    const buffer = this.buffer;
    const high = (buffer[at]! << 24) | (buffer[at + 1]! << 16) | (buffer[at + 2]! << 8) | buffer[at + 3]!;
    // A value that fits into 53 bits is computed as a number and converted to a bigint once, which is several times faster than shifting bigints.
    if (high >= -0x20_0000 && high < 0x20_0000) {
      const low = (buffer[at + 4]! << 24) | (buffer[at + 5]! << 16) | (buffer[at + 6]! << 8) | buffer[at + 7]!;
      return BigInt(high * 0x1_0000_0000 + (low >>> 0));
    }
    return buffer.readBigInt64BE(at);
  }

  float64(): number {
    return this.buffer.readDoubleBE(this.take(8));
  }

  uuid(): Uuid {
    return uuidAt(this.buffer, this.take(16));
  }

  /** Reads at most five bytes; returns an unsigned 32-bit number. */
  unsignedVarint(): number {
    const buffer = this.buffer;
    const end = this.end;
    let position = this.position;
    if (position < end) {
      const first = buffer[position]!;
      if (first < 0x80) {
        this.position = position + 1;
        return first;
      }
    }
    let value = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      if (position >= end) throw new MalformedMessage("varint is incomplete");
      const byte = buffer[position++]!;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) {
        this.position = position;
        return value >>> 0;
      }
    }
    if (position >= end) throw new MalformedMessage("varint is incomplete");
    const last = buffer[position++]!;
    if (last > 0x0f) throw new MalformedMessage("varint is longer than 32 bits");
    this.position = position;
    return (value | (last << 28)) >>> 0;
  }

  /** Reads a signed 32-bit number in zigzag encoding, which takes at most five bytes. */
  varint(): number {
    const raw = this.unsignedVarint();
    return (raw >>> 1) ^ -(raw & 1);
  }

  /** Reads a signed 64-bit number in zigzag encoding, which takes at most ten bytes. */
  varlong(): bigint {
    const buffer = this.buffer;
    let position = this.position;
    let low = 0;
    // Reads the first 28 bits as a number, which is enough for nearly all values.
    for (let shift = 0; shift < 28; shift += 7) {
      if (position >= this.end) throw new MalformedMessage("varlong is incomplete");
      const byte = buffer[position++]!;
      low |= (byte & 0x7f) << shift;
      if (byte < 0x80) {
        this.position = position;
        return BigInt((low >>> 1) ^ -(low & 1));
      }
    }
    let raw = BigInt(low);
    for (let shift = 28n; ; shift += 7n) {
      if (position >= this.end) throw new MalformedMessage("varlong is incomplete");
      const byte = buffer[position++]!;
      if (shift === 63n && byte > 1) throw new MalformedMessage("varlong is longer than 64 bits");
      raw |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    this.position = position;
    return (raw >> 1n) ^ -(raw & 1n);
  }

  string(): string {
    const length = this.int16();
    if (length < 0) throw new MalformedMessage(length === -1 ? "string is null" : `string length is ${length}`);
    return this.text(length);
  }

  nullableString(): string | null {
    const length = this.int16();
    if (length < 0) {
      if (length === -1) return null;
      throw new MalformedMessage(`string length is ${length}`);
    }
    return this.text(length);
  }

  compactString(): string {
    const length = this.unsignedVarint();
    if (length === 0) throw new MalformedMessage("string is null");
    return this.text(length - 1);
  }

  compactNullableString(): string | null {
    const length = this.unsignedVarint();
    return length === 0 ? null : this.text(length - 1);
  }

  private text(length: number): string {
    if (length > stringBytesMax) throw new MalformedMessage(`string of ${length} bytes`);
    const start = this.take(length);
    const buffer = this.buffer;
    const end = start + length;
    if (length === 0) return "";
    let position = start;
    let hash = length;
    for (; position < end; position++) {
      const byte = buffer[position]!;
      if (byte >= 0x80) break;
      hash = (Math.imul(hash, 31) + byte) | 0;
    }
    if (position === end)
      return length > seenTextBytesMax ? buffer.toString("latin1", start, end) : seenText(buffer, start, end, hash);
    if (!isUtf8(buffer.subarray(position, end))) throw new MalformedMessage("string is not UTF-8");
    return buffer.toString("utf8", start, end);
  }

  bytes(): Buffer {
    const length = this.int32();
    if (length === -1) throw new MalformedMessage("bytes are null");
    return this.view(length);
  }

  nullableBytes(): Buffer | null {
    const length = this.int32();
    return length === -1 ? null : this.view(length);
  }

  compactBytes(): Buffer {
    const length = this.unsignedVarint();
    if (length === 0) throw new MalformedMessage("bytes are null");
    return this.view(length - 1);
  }

  compactNullableBytes(): Buffer | null {
    const length = this.unsignedVarint();
    return length === 0 ? null : this.view(length - 1);
  }

  /** Reads the number of elements in an array whose elements take at least `elementBytesMin` each. Throws if the remaining bytes cannot hold them. */
  arrayCount(elementBytesMin: number): number {
    const count = this.int32();
    if (count < 0) throw new MalformedMessage(count === -1 ? "array is null" : `array count is ${count}`);
    return this.checkedCount(count, elementBytesMin);
  }

  /** Reads the number of elements in an array that may be null; -1 for null. */
  nullableArrayCount(elementBytesMin: number): number {
    const count = this.int32();
    if (count < -1) throw new MalformedMessage(`array count is ${count}`);
    return count === -1 ? -1 : this.checkedCount(count, elementBytesMin);
  }

  compactArrayCount(elementBytesMin: number): number {
    const count = this.unsignedVarint();
    if (count === 0) throw new MalformedMessage("array is null");
    return this.checkedCount(count - 1, elementBytesMin);
  }

  /** Reads the number of elements in a compact array that may be null; -1 for null. */
  compactNullableArrayCount(elementBytesMin: number): number {
    const count = this.unsignedVarint();
    return count === 0 ? -1 : this.checkedCount(count - 1, elementBytesMin);
  }

  private checkedCount(count: number, elementBytesMin: number): number {
    if (count * elementBytesMin > this.end - this.position) {
      throw new MalformedMessage(`array of ${count} elements in ${this.end - this.position} bytes`);
    }
    if (count > this.elementsLeft)
      throw new MalformedMessage(`array of ${count} elements, but at most ${this.elementsLeft} are allowed`);
    this.elementsLeft -= count;
    return count;
  }

  /** Reads the byte before a nullable struct: true if a struct follows. */
  structPresent(): boolean {
    return this.int8() >= 0;
  }

  /** Reads the byte before a nullable struct inside a tagged field: true if a struct follows. Kafka writes null as 0 there, elsewhere as -1. */
  taggedStructPresent(): boolean {
    return this.unsignedVarint() > 0;
  }

  /** Reads the number of tagged fields that follow. */
  taggedFieldCount(): number {
    const count = this.unsignedVarint();
    if (count === 0) return 0;
    // A tagged field takes at least two bytes, one for its tag and one for its size. So the remaining bytes limit how many fields there can be.
    if (count > limits.taggedFieldCountMax || count * 2 > this.end - this.position) {
      throw new MalformedMessage(`${count} tagged fields`);
    }
    return count;
  }

  /** Reads the next tag, which must be greater than `previous` (-1 before the first). */
  taggedFieldTag(previous: number): number {
    const tag = this.unsignedVarint();
    if (tag <= previous) throw new MalformedMessage(`tag ${tag} after tag ${previous}`);
    return tag;
  }

  /** Reads the size of the tagged field that follows, checks it against the remaining bytes, and returns the position of the field's end. */
  taggedFieldEnd(): number {
    const size = this.unsignedVarint();
    if (size > this.end - this.position) throw new MalformedMessage(`tagged field of ${size} bytes, ${this.rest} left`);
    return this.position + size;
  }

  /** Call this after reading a known tagged field. Throws if the field's content did not have exactly the size that the field declares. */
  taggedFieldDone(end: number, tag: number): void {
    const extraBytes = this.position - end;
    if (extraBytes === 0) return;
    const difference = extraBytes > 0 ? `${extraBytes} bytes longer` : `${-extraBytes} bytes shorter`;
    throw new MalformedMessage(`tagged field ${tag} is ${difference} than its size`);
  }

  /** Skips a section of tagged fields in which no tag is known. */
  skipTaggedFields(): void {
    let tag = -1;
    for (let left = this.taggedFieldCount(); left > 0; left--) {
      tag = this.taggedFieldTag(tag);
      this.position = this.taggedFieldEnd();
    }
  }
}
