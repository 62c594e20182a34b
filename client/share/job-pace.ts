// Decides how many jobs a worker acquires beyond those that it can start at once. Slow jobs are left to other workers,
// while a round trip for every few quick jobs would limit their rate.

/** A worker takes the jobs that it expects to start within this time. */
const horizonMs = 100;
/** The weight of the latest job in the mean. */
const latestWeight = 1 / 8;

export class JobPace {
  /** Null until a job has ended. */
  #meanMs: number | null = null;

  onJob(tookMs: number): void {
    this.#meanMs = this.#meanMs === null ? tookMs : this.#meanMs + latestWeight * (tookMs - this.#meanMs);
  }

  /** Call this when jobs have waited far longer than expected. */
  forget(): void {
    this.#meanMs = null;
  }

  /** How many jobs may wait for each handler. It is infinite if jobs take no time. */
  get aheadCount(): number {
    return this.#meanMs === null ? 0 : Math.floor(horizonMs / this.#meanMs);
  }
}
