// Decides how long the service rests between two reads of the same thing, so that a large cluster, which takes long to read, is read less often.

/** At most this share of the time is spent on reading one thing. */
const workShareMax = 0.05;

export class WorkPause {
  /** The shortest pause before the next read, in milliseconds. */
  ms = 0;
  #lastTookMs = Number.POSITIVE_INFINITY;

  /**
   * Call this after each read. The shorter of the last two reads counts, because a single read may have waited for a broker that was away. The page would
   * otherwise stay outdated for twenty times as long as the outage.
   */
  noteRead(tookMs: number): void {
    this.ms = Math.min(tookMs, this.#lastTookMs) / workShareMax;
    this.#lastTookMs = tookMs;
  }
}
