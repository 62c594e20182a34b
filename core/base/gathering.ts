// The one rule by which services turn a steady stream into batches. See docs/decisions/0142-services-gather.md.

/** After a quiet time, this many batches need no pause, so that a few records in a row all go at once. */
const usualBurstCount = 10;
/** After a batch with a known duration, a step works at least this many times as long before the next. */
const pauseFactor = 8;
/** One slow sync does not make batches expensive, so the quickest of this many counts. */
const recentCount = 3;
const fetchPauseMs = 100;

/** Decides when a step may send, fetch or commit its next batch. In the long run, that is once in `pauseMs`. */
export class Gathering {
  /** Until this time of the monotonic clock, the step gathers records. */
  endMs = Number.NEGATIVE_INFINITY;
  readonly #pauseMs: number;
  readonly #burstCount: number;
  /** When the pauses of all batches so far would be over, if none had been omitted. */
  #owedUntilMs = Number.NEGATIVE_INFINITY;
  #recentMs: readonly number[] = [];

  constructor(pauseMs: number, burstCount = usualBurstCount) {
    this.#pauseMs = pauseMs;
    this.#burstCount = burstCount;
  }

  /** Call this after each batch. `tookMs`: how long it has held up the step, if that can be long. */
  onBatch(nowMs: number, tookMs?: number): void {
    const creditMs = this.#burstCount * this.#pauseMs;
    // Batches that were forced, as by a full buffer, do not make later pauses longer.
    this.#owedUntilMs = Math.min(Math.max(this.#owedUntilMs, nowMs), nowMs + creditMs) + this.#pauseMs;
    this.endMs = this.#owedUntilMs - creditMs;
    if (tookMs === undefined) return;
    this.#recentMs = [...this.#recentMs, tookMs].slice(-recentCount);
    this.endMs = Math.max(this.endMs, nowMs + pauseFactor * Math.min(...this.#recentMs));
  }
}

/** The consumer's option `gatherMsMax` for a service's input, given what the user has written about fetches. */
export function fetchGatherMs(written: { readonly fetchBytesMin?: number; readonly fetchWaitMsMax?: number }): number {
  return written.fetchBytesMin === undefined ? Math.min(fetchPauseMs, written.fetchWaitMsMax ?? fetchPauseMs) : 0;
}
