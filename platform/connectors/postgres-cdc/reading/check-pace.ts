// Decides how often a check of the catalog runs. With very many tables it takes long, and then it runs less often.

/** The share of the time that a check should take at most. */
const timeShareMax = 0.02;
/** However long a check takes, its interval grows to at most this many times the usual one. */
const stretchMax = 10;

export class CheckPace {
  readonly #usualMs: number;
  #lastTookMs = 0;

  constructor(usualMs: number) {
    this.#usualMs = usualMs;
  }

  /** Returns the interval after a check. A single slow one says nothing: the worker may have been busy or paused. */
  intervalAfter(tookMs: number): number {
    const costMs = Math.min(tookMs, this.#lastTookMs);
    this.#lastTookMs = tookMs;
    return Math.min(Math.max(this.#usualMs, costMs / timeShareMax), stretchMax * this.#usualMs);
  }
}
