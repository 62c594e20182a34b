// The waiting rows of one join key, in the order of their times. Finding or removing some of them does not look at the
// others, of which an outer join has many: all rows whose key is null wait under one key.

interface Timed {
  readonly time: number;
  /** Rows that came later have higher ids. */
  readonly id: number;
}

export class TimedRows<Entry extends Timed> implements Iterable<Entry> {
  #rows: Entry[] = [];
  /** The rows before this index were removed. */
  #start = 0;

  get size(): number {
    return this.#rows.length - this.#start;
  }

  /** The lowest time; Infinity if there are no rows. */
  get firstTime(): number {
    return this.#rows[this.#start]?.time ?? Number.POSITIVE_INFINITY;
  }

  add(row: Entry): void {
    const rows = this.#rows;
    if (this.size === 0 || rows[rows.length - 1]!.time <= row.time) rows.push(row);
    else rows.splice(this.#indexAfter(row.time), 0, row);
  }

  /** The rows with times from `from` to `to`, both included, in the order of their arrival. */
  between(from: number, to: number): readonly Entry[] {
    const end = this.#indexAfter(to);
    let start = end;
    while (start > this.#start && this.#rows[start - 1]!.time >= from) start--;
    return this.#byArrival(start, end);
  }

  /** Removes the rows up to this time, and returns them in the order of their arrival. */
  takeUntil(time: number): readonly Entry[] {
    const end = this.#indexAfter(time);
    const taken = this.#byArrival(this.#start, end);
    this.#start = end;
    if (end * 2 > this.#rows.length) {
      this.#rows = this.#rows.slice(end);
      this.#start = 0;
    }
    return taken;
  }

  *[Symbol.iterator](): Iterator<Entry> {
    for (let at = this.#start; at < this.#rows.length; at++) yield this.#rows[at]!;
  }

  #byArrival(start: number, end: number): Entry[] {
    const rows = this.#rows.slice(start, end);
    return rows.length < 2 ? rows : rows.sort((one, other) => one.id - other.id);
  }

  /** The index of the first row whose time is later than this. */
  #indexAfter(time: number): number {
    let low = this.#start;
    let high = this.#rows.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#rows[middle]!.time > time) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
