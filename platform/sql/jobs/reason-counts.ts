// Counts what a job has dropped or changed, by reason, and keeps the last sample of each reason.

export interface ReasonCount {
  readonly reason: string;
  readonly count: number;
  /** Describes the last row or value that was counted for this reason. Empty if nothing is known of it. */
  readonly sample: string;
  /** The name of the step that has dropped the rows, such as `WindowAggregate`. Missing for a connector. */
  readonly step?: string | undefined;
}

/** A reason may quote the record, so bad input could make any number of them. Those that come after this many are counted together. */
export const reasonCountMax = 100;

export class ReasonCounts {
  readonly #counts = new Map<string, { count: number; sample: string; step?: string }>();

  get all(): readonly ReasonCount[] {
    return [...this.#counts].map(([reason, counted]) => ({ reason, ...counted }));
  }

  /** Returns the counts, and starts over. */
  take(): readonly ReasonCount[] {
    const { all } = this;
    this.#counts.clear();
    return all;
  }

  add(reason: string, sample: string, count = 1, step?: string): void {
    const name = this.#counts.size < reasonCountMax || this.#counts.has(reason) ? reason : "other reasons";
    const counted = this.#counts.get(name);
    if (counted === undefined)
      this.#counts.set(name, { count, sample, ...(step !== undefined && name === reason && { step }) });
    else {
      counted.count += count;
      counted.sample = sample;
    }
  }
}
