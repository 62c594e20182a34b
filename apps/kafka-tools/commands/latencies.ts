// Collects durations in whole milliseconds. It counts how often each one occurs, so memory depends on the number of different durations and not on the number
// of measurements.

/** Longer durations are counted as if they were this long. */
const latencyMsMax = 600_000;

export class Latencies {
  readonly #counts = new Map<number, number>();
  #count = 0;
  #sumMs = 0;
  #maxMs = 0;

  get count(): number {
    return this.#count;
  }
  get averageMs(): number {
    return this.#count === 0 ? 0 : this.#sumMs / this.#count;
  }
  get maxMs(): number {
    return this.#maxMs;
  }

  add(ms: number): void {
    const whole = Math.min(Math.floor(ms), latencyMsMax);
    this.#counts.set(whole, (this.#counts.get(whole) ?? 0) + 1);
    this.#count++;
    this.#sumMs += ms;
    this.#maxMs = Math.max(this.#maxMs, whole);
  }

  /** Returns a percentile: the duration that this fraction of the measurements did not exceed. */
  percentileMs(fraction: number): number {
    const durations = [...this.#counts.keys()].sort((one, other) => one - other);
    let seen = 0;
    for (const ms of durations) {
      seen += this.#counts.get(ms)!;
      if (seen > this.#count * fraction) return ms;
    }
    return durations.at(-1) ?? 0;
  }
}
