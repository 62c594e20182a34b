// Reads the numbers and texts of MySQL's protocol and binlog, which are little-endian. `view` returns views, which are valid only as long as the buffer is.
// Every length is checked against the bytes that are left, and bad input always throws a MalformedEvent.
import { ByteCursor } from "@blumfeld/core/base";

/** Thrown if bytes that the server has sent do not have the expected format. */
export class MalformedEvent extends Error {
  override name = "MalformedEvent";
}

export class LittleEndianReader extends ByteCursor {
  protected malformed(reason: string): Error {
    return new MalformedEvent(reason);
  }

  override uint16(): number {
    return this.buffer.readUInt16LE(this.take(2));
  }

  override uint32(): number {
    return this.buffer.readUInt32LE(this.take(4));
  }

  /** Reads an unsigned number of `size` bytes, at most six. */
  uint(size: number): number {
    return size === 0 ? 0 : this.buffer.readUIntLE(this.take(size), size);
  }

  uint64(): bigint {
    return this.buffer.readBigUInt64LE(this.take(8));
  }

  /** Reads a number of eight bytes that is a position in a file or a size, and so small enough for a JavaScript number. */
  safeUint64(): number {
    const value = this.uint64();
    if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw new MalformedEvent(`${value} is too large for a position`);
    return Number(value);
  }

  /** Reads MySQL's number of variable length: one byte, or a first byte that says whether two, three or eight bytes follow. */
  varint(): number {
    const first = this.uint8();
    if (first < 0xfb) return first;
    if (first === 0xfc) return this.uint16();
    if (first === 0xfd) return this.uint(3);
    if (first === 0xfe) return this.safeUint64();
    throw new MalformedEvent(`a length begins with the byte ${first}`);
  }

  restBytes(): Buffer {
    return this.view(this.rest);
  }
}
