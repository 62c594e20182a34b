// Checksums of rows, and their sums over ranges of keys. The ranges divide the keys' hashes, so neither side has to
// sort its rows, and collations do not matter. Does no I/O.
import type { Cell } from "../api/comparison.ts";

export const rangeCount = 2 ** 20;

/** A checksum of 64 bits over the cells of one row. One object serves all rows. */
export class RowChecksum {
  low = 0;
  high = 0;

  /** Begins a row with the cells of its key, and returns the key's range. */
  begin(cell: (column: number) => Cell, keyCount: number): number {
    this.low = 0x2f6b9d35;
    this.high = 0x51ed270b;
    this.add(cell, 0, keyCount);
    return (this.low ^ this.high) & (rangeCount - 1);
  }

  add(cell: (column: number) => Cell, start: number, end: number): void {
    let { high, low } = this;
    for (let column = start; column < end; column++) {
      const text = cell(column);
      const length = text === null ? -1 : text.length;
      // The length comes first and is beyond all characters, so no two lists of cells give the same words.
      for (let at = -1, word = length + 0x10001; ; word = text!.charCodeAt(at)) {
        low = Math.imul(low ^ word, 0x9e3779b1);
        low ^= low >>> 15;
        high = Math.imul(high + low, 0x85ebca77);
        high ^= high >>> 13;
        low = (low + high) | 0;
        if (++at >= length) break;
      }
    }
    high = Math.imul(high ^ (low >>> 16), 0xc2b2ae3d);
    this.high = high ^ (high >>> 16);
    low = Math.imul(low ^ this.high, 0x27d4eb2f);
    this.low = low ^ (low >>> 15);
  }

  /** 52 of the bits, as a number above 0. */
  get number(): number {
    return (this.high >>> 12) * 2 ** 32 + (this.low >>> 0) + 1;
  }
}

/** For each range, the checksums of the source's rows minus those of the copy's. It takes 12 MB for any table. */
export class RangeSums {
  readonly #sums = new Int32Array(3 * rangeCount);

  add(range: number, { high, low }: RowChecksum, sign: 1 | -1): void {
    const [sums, at] = [this.#sums, 3 * range];
    sums[at]! += sign * low;
    sums[at + 1]! += sign * high;
    sums[at + 2]!++;
  }

  /** The ranges that differ, in batches that have about `rowsMax` rows on both sides together. */
  differing(rowsMax: number): Int32Array[] {
    const batches: Int32Array[] = [];
    let [ranges, rows] = [[] as number[], 0];
    for (let range = 0; range < rangeCount; range++) {
      if (this.#sums[3 * range] === 0 && this.#sums[3 * range + 1] === 0) continue;
      ranges.push(range);
      rows += this.#sums[3 * range + 2]!;
      if (rows < rowsMax) continue;
      batches.push(Int32Array.from(ranges));
      [ranges, rows] = [[], 0];
    }
    return ranges.length === 0 ? batches : [...batches, Int32Array.from(ranges)];
  }
}
