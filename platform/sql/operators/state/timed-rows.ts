// The rows of one key that are in memory, in the order of their times. Adding, finding or removing some of them does not
// look at the others.

export interface Timed {
  readonly time: number;
  /** Rows that came later have higher ids. It decides the order of rows with equal times. */
  readonly id: number;
}

/** A longer chunk is split, so that a row in the middle moves only few others. */
const chunkLengthMax = 512;

const isBefore = (row: Timed, time: number, id: number): boolean =>
  row.time < time || (row.time === time && row.id < id);

export class TimedRows<Entry extends Timed> implements Iterable<Entry> {
  size = 1;
  /** None of them is empty. */
  readonly #chunks: Entry[][];

  /** Once the last row is removed, no further one can be added. */
  constructor(first: Entry) {
    this.#chunks = [[first]];
  }

  get first(): Entry | undefined {
    return this.#chunks[0]?.[0];
  }

  add(row: Entry): void {
    const chunks = this.#chunks;
    let number = chunks.length - 1;
    let chunk = chunks[number]!;
    if (isBefore(chunk[chunk.length - 1]!, row.time, row.id)) chunk.push(row);
    else {
      number = this.#chunkAt(row.time, row.id);
      chunk = chunks[number]!;
      chunk.splice(placeIn(chunk, row.time, row.id), 0, row);
    }
    this.size++;
    if (chunk.length > chunkLengthMax) chunks.splice(number + 1, 0, chunk.splice(chunkLengthMax / 2));
  }

  /** The row must be among these. */
  remove(row: Entry): void {
    const number = row === this.first ? 0 : this.#chunkAt(row.time, row.id);
    const chunk = this.#chunks[number]!;
    if (chunk.length === 1) this.#chunks.splice(number, 1);
    else if (row === chunk[0]) chunk.shift();
    else chunk.splice(placeIn(chunk, row.time, row.id), 1);
    this.size--;
  }

  /** The first row that is not before this time and id. */
  firstFrom(time: number, id = -1): Entry | undefined {
    const chunk = this.#chunks[this.#chunkAt(time, id)]!;
    return chunk[placeIn(chunk, time, id)];
  }

  /** The last row with this time or an earlier one. */
  lastUntil(time: number): Entry | undefined {
    const number = this.#chunkAt(time, Number.POSITIVE_INFINITY);
    const chunk = this.#chunks[number]!;
    const place = placeIn(chunk, time, Number.POSITIVE_INFINITY);
    return place > 0 ? chunk[place - 1] : this.#chunks[number - 1]?.at(-1);
  }

  /** The rows with times from `from` to `to`, both included. */
  between(from: number, to: number): Entry[] {
    const rows: Entry[] = [];
    const chunks = this.#chunks;
    let number = this.#chunkAt(from, -1);
    for (let at = placeIn(chunks[number]!, from, -1); number < chunks.length; number++, at = 0)
      for (const chunk = chunks[number]!; at < chunk.length; at++) {
        if (chunk[at]!.time > to) return rows;
        rows.push(chunk[at]!);
      }
    return rows;
  }

  *[Symbol.iterator](): Iterator<Entry> {
    for (const chunk of this.#chunks) yield* chunk;
  }

  /** The number of the first chunk whose last row is not before this time and id, or else of the last chunk. */
  #chunkAt(time: number, id: number): number {
    let low = 0;
    let high = this.#chunks.length - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(this.#chunks[middle]!.at(-1)!, time, id)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** The index of the first row that is not before this time and id. */
function placeIn(chunk: readonly Timed[], time: number, id: number): number {
  let low = 0;
  let high = chunk.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(chunk[middle]!, time, id)) low = middle + 1;
    else high = middle;
  }
  return low;
}
