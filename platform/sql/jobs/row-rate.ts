// Measures how many rows a source has delivered per second lately. It needs no timer, and is told of whole batches, not of each row.

/** The rate is the mean of the present second and of those before it, this many in all. */
const secondCount = 10;

export class RowRate {
  readonly #startedMs: number;
  /** The rows of each of the last seconds that had any. The seconds are numbered from the start. */
  #seconds: { readonly number: number; rows: number }[] = [];

  constructor(nowMs: number) {
    this.#startedMs = nowMs;
  }

  add(rows: number, nowMs: number): void {
    const number = Math.floor((nowMs - this.#startedMs) / 1000);
    const last = this.#seconds.at(-1);
    if (last?.number === number) last.rows += rows;
    else this.#seconds = [...this.#seconds.slice(1 - secondCount), { number, rows }];
  }

  perSecond(nowMs: number): number {
    const now = (nowMs - this.#startedMs) / 1000;
    const first = Math.max(0, Math.floor(now) + 1 - secondCount);
    const rows = this.#seconds.reduce((sum, { number, rows }) => (number < first ? sum : sum + rows), 0);
    // Divides by a second at least. Otherwise the first batch of a job would look like a huge rate.
    return rows / Math.max(1, now - first);
  }
}
