// Numbers in ascending order, each with its count. Finding the n-th one, or changing a count, looks at few of them.
import { sum } from "@blumfeld/core/base";

interface Chunk {
  readonly numbers: number[];
  readonly counts: number[];
  total: number;
}

const chunkLengthMax = 1024;

/** NaN is the greatest number, and -0 is below 0. */
function isBelow(one: number, other: number): boolean {
  if (one === 0 && other === 0) return Object.is(one, -0) && Object.is(other, 0);
  return one < other || (Number.isNaN(other) && !Number.isNaN(one));
}

/** The first index below `length` whose number is not below `number`, or else `length`. */
function placeOf(number: number, length: number, numberAt: (index: number) => number): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBelow(numberAt(middle), number)) low = middle + 1;
    else high = middle;
  }
  return low;
}

export class SortedCounts {
  total = 0;
  /** Only the last one may be empty. */
  readonly #chunks: Chunk[] = [{ numbers: [], counts: [], total: 0 }];

  /** The count must not fall below 0. */
  change(number: number, by: number): void {
    const chunks = this.#chunks;
    const chunkAt = placeOf(number, chunks.length - 1, (index) => chunks[index]!.numbers.at(-1)!);
    const chunk = chunks[chunkAt]!;
    const { counts, numbers } = chunk;
    const at = placeOf(number, numbers.length, (index) => numbers[index]!);
    if (at === numbers.length || isBelow(number, numbers[at]!)) {
      numbers.splice(at, 0, number);
      counts.splice(at, 0, 0);
    }
    counts[at]! += by;
    chunk.total += by;
    this.total += by;
    if (counts[at] === 0) {
      numbers.splice(at, 1);
      counts.splice(at, 1);
    }
    if (numbers.length === 0 && chunkAt < chunks.length - 1) chunks.splice(chunkAt, 1);
    if (numbers.length <= chunkLengthMax) return;
    const moved = counts.splice(chunkLengthMax / 2);
    const total = sum(moved, (count) => count);
    chunk.total -= total;
    chunks.splice(chunkAt + 1, 0, { numbers: numbers.splice(chunkLengthMax / 2), counts: moved, total });
  }

  /** The index must be below `total`. */
  at(index: number): number {
    let left = index;
    let chunkAt = 0;
    while (left >= this.#chunks[chunkAt]!.total) left -= this.#chunks[chunkAt++]!.total;
    const { counts, numbers } = this.#chunks[chunkAt]!;
    let at = 0;
    while (left >= counts[at]!) left -= counts[at++]!;
    return numbers[at]!;
  }
}
