// Limits how much may be produced with the v3 API in a second. An unused allowance is saved up, but only that of one second. So a short burst is possible.
import type { Clock } from "@blumfeld/core/base";
import { HttpError } from "@blumfeld/service";

export interface RateLimits {
  readonly recordsPerSecond: number;
  readonly bytesPerSecond: number;
}

export const rateExceeded = (): HttpError =>
  new HttpError(429, "More is produced than api.v3.produce.rate.limit allows");

export class RateLimit {
  readonly #limits: RateLimits;
  readonly #clock: Clock;
  #records: number;
  #bytes: number;
  #filledMs: number;

  constructor(limits: RateLimits, clock: Clock) {
    this.#limits = limits;
    this.#clock = clock;
    this.#records = limits.recordsPerSecond;
    this.#bytes = limits.bytesPerSecond;
    this.#filledMs = clock.monotonicMs();
  }

  /** Whether one more record of this size may be produced now. */
  takes(bytes: number): boolean {
    const { bytesPerSecond, recordsPerSecond } = this.#limits;
    const nowMs = this.#clock.monotonicMs();
    const seconds = (nowMs - this.#filledMs) / 1000;
    this.#filledMs = nowMs;
    this.#records = Math.min(recordsPerSecond, this.#records + seconds * recordsPerSecond);
    this.#bytes = Math.min(bytesPerSecond, this.#bytes + seconds * bytesPerSecond);
    if (this.#records < 1 || this.#bytes <= 0) return false;
    this.#records -= 1;
    // A record may be larger than the rest of the allowance, which then becomes negative. The next records are refused until enough time has passed for it to
    // be positive again. Otherwise a record larger than the whole allowance would never be accepted.
    this.#bytes -= bytes;
    return true;
  }
}
