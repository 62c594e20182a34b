// BITMAP values: sets of integers from 0 to 4294967295. In memory, a set is a list of ranges, so a set of consecutive numbers is small however many they
// are. As bytes, it has the portable Roaring format, which Flink and other systems use.
import type { OpaqueValue } from "./value.ts";

/** The text of a set of numbers is cut after this many characters, and then ends with `...`, as in Flink. */
const textLengthMax = 0x80000;
const cookieWithoutRuns = 12_346;
const cookieWithRuns = 12_347;
/**
 * The Roaring format divides a set into containers of 65,536 possible numbers. A container with more numbers than this is stored as a field of bits, not as a
 * list.
 */
const listedMax = 4096;
const bitsBytes = 8192;
const offsetsFrom = 4;

type Combination = (isInLeft: boolean, isInRight: boolean) => boolean;

export class Bitmap implements OpaqueValue {
  /**
   * The first and the last number of each range, one after the other: 1, 3, 7, 7 for {1,2,3,7}. The ranges are sorted, and there is a gap between any two of
   * them.
   */
  readonly ranges: readonly number[];

  constructor(ranges: readonly number[]) {
    this.ranges = ranges;
  }

  static readonly empty = new Bitmap([]);

  /** The set of these numbers, which may be in any order. Negative numbers are read as unsigned 32-bit ones: −1 is 4294967295. */
  static of(numbers: Iterable<number>): Bitmap {
    const sorted = Uint32Array.from(numbers).sort();
    const ranges: number[] = [];
    for (const each of sorted) addRange(ranges, each, each);
    return new Bitmap(ranges);
  }

  get opaque(): string {
    return this.ranges.join(" ");
  }

  get size(): number {
    let count = 0;
    for (let at = 0; at < this.ranges.length; at += 2) count += this.ranges[at + 1]! - this.ranges[at]! + 1;
    return count;
  }

  *[Symbol.iterator](): Generator<number> {
    for (let at = 0; at < this.ranges.length; at += 2)
      for (let each = this.ranges[at]!; each <= this.ranges[at + 1]!; each++) yield each;
  }

  and(other: Bitmap): Bitmap {
    return this.#combined(other, (left, right) => left && right);
  }

  or(other: Bitmap): Bitmap {
    return this.#combined(other, (left, right) => left || right);
  }

  xor(other: Bitmap): Bitmap {
    return this.#combined(other, (left, right) => left !== right);
  }

  andNot(other: Bitmap): Bitmap {
    return this.#combined(other, (left, right) => left && !right);
  }

  /**
   * Combines two sets. Goes through all places where a range of either set begins or ends, and asks `isIn` whether the numbers up to the next place are in the
   * result.
   */
  #combined(other: Bitmap, isIn: Combination): Bitmap {
    const ranges: number[] = [];
    const left = this.ranges;
    const right = other.ranges;
    let leftAt = 0;
    let rightAt = 0;
    let from = 0;
    while (leftAt < left.length || rightAt < right.length) {
      const leftEdge = edgeOf(left, leftAt);
      const rightEdge = edgeOf(right, rightAt);
      const edge = Math.min(leftEdge, rightEdge);
      if (edge > from && isIn(leftAt % 2 === 1, rightAt % 2 === 1)) addRange(ranges, from, edge - 1);
      if (leftEdge === edge) leftAt++;
      if (rightEdge === edge) rightAt++;
      from = edge;
    }
    return new Bitmap(ranges);
  }

  /** The set as text: `{1,2,3}`. */
  toString(): string {
    const parts: string[] = [];
    let length = 1;
    for (const each of this) {
      if (length > textLengthMax) {
        parts.push("...");
        break;
      }
      const text = String(each);
      parts.push(text);
      length += text.length + 1;
    }
    return `{${parts.join(",")}}`;
  }

  /** The set in the portable Roaring format. Each container has the smallest of three forms: a list of numbers, a field of bits, or a list of ranges. */
  toBytes(): Uint8Array {
    const containers = this.#containers().map((each) => {
      const size = each.count > listedMax ? bitsBytes : each.count * 2;
      const runsSize = 2 + each.ranges.length * 2;
      return { ...each, isRuns: runsSize < size, size: Math.min(size, runsSize) };
    });
    const count = containers.length;
    const hasRuns = containers.some(({ isRuns }) => isRuns);
    const headersAt = hasRuns ? 4 + Math.ceil(count / 8) : 8;
    const hasOffsets = !hasRuns || count >= offsetsFrom;
    let offset = headersAt + count * (hasOffsets ? 8 : 4);
    const bytes = Buffer.alloc(containers.reduce((sum, { size }) => sum + size, offset));
    bytes.writeUInt32LE(hasRuns ? cookieWithRuns + (count - 1) * 65_536 : cookieWithoutRuns, 0);
    if (!hasRuns) bytes.writeUInt32LE(count, 4);
    for (const [index, { count: numbers, isRuns, key, ranges, size }] of containers.entries()) {
      if (isRuns) bytes[4 + (index >> 3)]! |= 1 << (index & 7);
      bytes.writeUInt16LE(key, headersAt + index * 4);
      bytes.writeUInt16LE(numbers - 1, headersAt + 2 + index * 4);
      if (hasOffsets) bytes.writeUInt32LE(offset, headersAt + count * 4 + index * 4);
      if (isRuns) writeRuns(bytes, offset, ranges);
      else if (numbers > listedMax) writeBits(bytes, offset, ranges);
      else writeList(bytes, offset, ranges);
      offset += size;
    }
    return bytes;
  }

  /** Divides the ranges into the containers of the Roaring format: one for each 65,536 consecutive numbers, if any of them is in the set. */
  #containers(): { readonly key: number; count: number; readonly ranges: number[] }[] {
    const containers: { readonly key: number; count: number; readonly ranges: number[] }[] = [];
    for (let at = 0; at < this.ranges.length; at += 2) {
      const last = this.ranges[at + 1]!;
      for (let from = this.ranges[at]!; from <= last;) {
        const key = Math.floor(from / 65_536);
        const to = Math.min(last, key * 65_536 + 65_535);
        let container = containers.at(-1);
        if (container?.key !== key) {
          container = { key, count: 0, ranges: [] };
          containers.push(container);
        }
        container.ranges.push(from - key * 65_536, to - key * 65_536);
        container.count += to - from + 1;
        from = to + 1;
      }
    }
    return containers;
  }

  /** Reads the portable Roaring format. Throws a RangeError if the bytes are not in that format. */
  static fromBytes(bytes: Uint8Array): Bitmap {
    return new Bitmap(readRanges(new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)));
  }
}

/**
 * `ranges` contains the first and the last number of each range, one after the other. If the number at the index `at` begins a range, returns that number. If
 * it ends a range, returns the next higher number. Returns infinity after the end of the list.
 */
function edgeOf(ranges: readonly number[], at: number): number {
  const number = ranges[at];
  return number === undefined ? Number.POSITIVE_INFINITY : number + (at % 2);
}

/** Adds a range at the end of a list. It must begin at or after the end of the last range, and is joined to that if there is no gap. */
function addRange(ranges: number[], from: number, to: number): void {
  const last = ranges.length - 1;
  if (last > 0 && from <= ranges[last]! + 1) ranges[last] = Math.max(ranges[last]!, to);
  else ranges.push(from, to);
}

function writeList(bytes: Buffer, offset: number, ranges: readonly number[]): void {
  let at = offset;
  for (let index = 0; index < ranges.length; index += 2)
    for (let each = ranges[index]!; each <= ranges[index + 1]!; each++) at = bytes.writeUInt16LE(each, at);
}

function writeRuns(bytes: Buffer, offset: number, ranges: readonly number[]): void {
  bytes.writeUInt16LE(ranges.length / 2, offset);
  for (let index = 0; index < ranges.length; index += 2) {
    bytes.writeUInt16LE(ranges[index]!, offset + 2 + index * 2);
    bytes.writeUInt16LE(ranges[index + 1]! - ranges[index]!, offset + 4 + index * 2);
  }
}

function writeBits(bytes: Buffer, offset: number, ranges: readonly number[]): void {
  for (let index = 0; index < ranges.length; index += 2)
    for (let each = ranges[index]!; each <= ranges[index + 1]!; each++) bytes[offset + (each >> 3)]! |= 1 << (each & 7);
}

function readRanges(view: DataView): number[] {
  const cookie = view.getUint32(0, true);
  const hasRuns = (cookie & 0xffff) === cookieWithRuns;
  if (!hasRuns && cookie !== cookieWithoutRuns) throw new RangeError("the bytes are not a valid Roaring bitmap");
  const count = hasRuns ? (cookie >>> 16) + 1 : view.getUint32(4, true);
  if (count > 65_536) throw new RangeError(`a Roaring bitmap has at most 65536 containers, not ${count}`);
  const flagsAt = 4;
  const headersAt = hasRuns ? flagsAt + Math.ceil(count / 8) : 8;
  const hasOffsets = !hasRuns || count >= offsetsFrom;
  let at = headersAt + count * 4 + (hasOffsets ? count * 4 : 0);
  const ranges: number[] = [];
  for (let index = 0; index < count; index++) {
    const base = view.getUint16(headersAt + index * 4, true) * 65_536;
    const size = view.getUint16(headersAt + index * 4 + 2, true) + 1;
    const isRuns = hasRuns && (view.getUint8(flagsAt + (index >> 3)) & (1 << (index & 7))) !== 0;
    at = isRuns ? readRuns(view, at, base, ranges) : readNumbers(view, at, base, size, ranges);
  }
  return ranges;
}

function readRuns(view: DataView, at: number, base: number, ranges: number[]): number {
  const runs = view.getUint16(at, true);
  for (let run = 0; run < runs; run++) {
    const from = base + view.getUint16(at + 2 + run * 4, true);
    addRange(ranges, from, from + view.getUint16(at + 4 + run * 4, true));
  }
  return at + 2 + runs * 4;
}

function readNumbers(view: DataView, at: number, base: number, size: number, ranges: number[]): number {
  if (size <= listedMax) {
    for (let index = 0; index < size; index++) {
      const each = base + view.getUint16(at + index * 2, true);
      addRange(ranges, each, each);
    }
    return at + size * 2;
  }
  for (let each = 0; each < 65_536; each++)
    if ((view.getUint8(at + (each >> 3)) & (1 << (each & 7))) !== 0) addRange(ranges, base + each, base + each);
  return at + bitsBytes;
}
