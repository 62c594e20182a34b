// Decides how long to wait before something that failed is tried again. The first wait doubles with each further failure, up to a maximum. After a time limit
// there are no more attempts. Does no IO, and reads no clock: the caller passes the time.
import { backoffMs } from "@blumfeld/core/base";

export interface RetryLimits {
  readonly delayMsFirst: number;
  readonly delayMsMax: number;
  /** How long after an operation's first failure it is still retried. 0: it is not retried; -1: it is retried forever. */
  readonly timeoutMs: number;
}

export class RetrySchedule {
  readonly #limits: RetryLimits;
  #failureCount = 0;
  #sinceMs = 0;

  constructor(limits: RetryLimits) {
    this.#limits = limits;
  }

  /** The number of failures since the last success. */
  get failureCount(): number {
    return this.#failureCount;
  }

  /** Call this after each failure. Returns how long to wait before the next attempt, or null if `timeoutMs` has passed since the first failure. */
  failed(nowMs: number): number | null {
    const { delayMsFirst, delayMsMax, timeoutMs } = this.#limits;
    if (this.#failureCount === 0) this.#sinceMs = nowMs;
    const leftMs = timeoutMs < 0 ? Number.POSITIVE_INFINITY : this.#sinceMs + timeoutMs - nowMs;
    if (leftMs <= 0) return null;
    return Math.min(backoffMs(delayMsFirst, delayMsMax, this.#failureCount++), leftMs);
  }

  /** Call this after a success, so that the next failure counts as a first one again and is retried soon. */
  succeeded(): void {
    this.#failureCount = 0;
  }
}
