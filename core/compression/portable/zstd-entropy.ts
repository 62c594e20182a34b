// The entropy coding of zstd (RFC 8878, section 4): bit streams, FSE tables, and the codes of sequences.

export const highestBit = (value: number): number => 31 - Math.clz32(value);

/** Up to 24 bits from the bit position `at`. Bits outside of the buffer are zeros. */
function bitsAt(bytes: Buffer, at: number, count: number): number {
  const index = at >> 3;
  const low = (bytes[index] ?? 0) | ((bytes[index + 1] ?? 0) << 8);
  const word = low | ((bytes[index + 2] ?? 0) << 16) | ((bytes[index + 3] ?? 0) << 24);
  return (word >>> (at & 7)) & ((1 << count) - 1);
}

/** A stream that is read from its end. Its highest set bit marks where it begins. */
export class BackwardBits {
  /** The number of unread bits. It is negative if more were read than there are. */
  left: number;
  readonly #bytes: Buffer;

  constructor(bytes: Buffer) {
    const last = bytes.at(-1) ?? 0;
    if (last === 0) throw new Error("a bit stream has no end mark");
    this.#bytes = bytes;
    this.left = 8 * (bytes.length - 1) + highestBit(last);
  }

  peek(count: number): number {
    return bitsAt(this.#bytes, this.left - count, count);
  }

  read(count: number): number {
    if (count > 24) return this.read(count - 16) * 0x1_0000 + this.read(16);
    this.left -= count;
    return bitsAt(this.#bytes, this.left, count);
  }
}

/** A state stands for a symbol. The next state is `base` plus the next `bitCount` bits. */
export interface FseState {
  readonly symbol: number;
  readonly bitCount: number;
  readonly base: number;
}

export type FseTable = readonly FseState[];

/** `counts` says how many states each symbol has. -1 is a rare symbol, which gets one state at the table's end. */
function fseTableOf(counts: readonly number[], log: number): FseTable {
  const size = 1 << log;
  const symbols = new Array<number>(size).fill(0);
  let end = size;
  for (const [symbol, count] of counts.entries()) if (count === -1) symbols[--end] = symbol;
  const step = (size >> 1) + (size >> 3) + 3;
  let at = 0;
  for (const [symbol, count] of counts.entries()) {
    for (let placed = 0; placed < count; placed++) {
      symbols[at] = symbol;
      do at = (at + step) & (size - 1);
      while (at >= end);
    }
  }
  const ranks = counts.map(Math.abs);
  return symbols.map((symbol) => {
    const rank = ranks[symbol]!++;
    const bitCount = log - highestBit(rank);
    return { symbol, bitCount, base: (rank << bitCount) - size };
  });
}

/** Reads the description of a table from the beginning of `bytes`. */
export function readFseTable(bytes: Buffer, logMax: number, symbolCount: number) {
  const log = bitsAt(bytes, 0, 4) + 5;
  if (log > logMax) throw new Error("an FSE table is too large");
  const counts: number[] = [];
  let at = 4;
  let left = 1 << log;
  while (left > 0 && counts.length < symbolCount) {
    // The lowest values take one bit less than the others.
    const bitCount = highestBit(left + 1) + 1;
    const half = 1 << (bitCount - 1);
    const shortCount = 2 * half - 2 - left;
    const long = bitsAt(bytes, at, bitCount);
    const isShort = long % half < shortCount;
    const value = isShort || long < half ? long % half : long - shortCount;
    at += isShort ? bitCount - 1 : bitCount;
    counts.push(value - 1);
    left -= Math.abs(value - 1);
    for (let zeros = value === 1 ? 3 : 0; zeros === 3; at += 2) {
      zeros = bitsAt(bytes, at, 2);
      for (let index = 0; index < zeros; index++) counts.push(0);
    }
  }
  const byteCount = Math.ceil(at / 8);
  if (left !== 0 || byteCount > bytes.length) throw new Error("an invalid FSE table");
  return { table: fseTableOf(counts, log), byteCount };
}

/** One of a sequence's three numbers. Its symbol selects a base, to which `extraBits[symbol]` bits are added. */
export interface SequenceField {
  readonly extraBits: readonly number[];
  readonly bases: readonly number[];
  readonly logMax: number;
  readonly predefined: FseTable;
}

function fieldOf(first: number, extraBits: readonly number[], logMax: number, predefined: FseTable): SequenceField {
  const bases = [first];
  for (const bits of extraBits.slice(0, -1)) bases.push(bases.at(-1)! + 2 ** bits);
  return { extraBits, bases, logMax, predefined };
}

const times = (count: number, value: number): number[] => new Array<number>(count).fill(value);
const range = (first: number, last: number): number[] => times(last - first + 1, 0).map((_, index) => first + index);

export const literalCounts = fieldOf(
  0,
  [...times(16, 0), 1, 1, 1, 1, 2, 2, 3, 3, 4, ...range(6, 16)],
  9,
  fseTableOf([4, 3, ...times(11, 2), 1, 1, 1, ...times(9, 2), 3, 2, ...times(5, 1), ...times(4, -1)], 6),
);
export const matchCounts = fieldOf(
  3,
  [...times(32, 0), 1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, ...range(7, 16)],
  9,
  fseTableOf([1, 4, 3, ...times(6, 2), ...times(37, 1), ...times(7, -1)], 6),
);
export const offsets = fieldOf(
  1,
  range(0, 31),
  8,
  fseTableOf([...times(6, 1), 2, 2, 2, ...times(15, 1), ...times(5, -1)], 5),
);

/** The offset values up to this one stand for recent offsets. Higher values are a new offset plus this. */
export const recentOffsetCount = 3;
export const blockBytesMax = 128 * 1024;
export const blockKinds = { raw: 0, repeated: 1, compressed: 2 } as const;
