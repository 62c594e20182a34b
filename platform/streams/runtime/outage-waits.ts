// Decides whether an application waits for an unavailable system, such as the brokers or a registry, and how long.

import { type Clock, errorMessage, failureClassOf, type Logger, outageDelayMs } from "@blumfeld/core/base";
import { alert } from "./alerts.ts";

export interface OutageOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
  readonly outageMsMax: number;
}

/** The waits of one outage. */
export class OutageWaits {
  readonly #options: OutageOptions;
  readonly #sinceMs: number;
  #count = 0;
  #dueMs = 0;

  constructor(options: OutageOptions) {
    this.#options = options;
    this.#sinceMs = options.clock.monotonicMs();
  }

  /** The time until the next attempt. */
  get leftMs(): number {
    return Math.max(0, this.#dueMs - this.#options.clock.monotonicMs());
  }

  /** Begins the next wait. False: the error is not an outage, or the outage has lasted too long. */
  waitsAfter(error: unknown): boolean {
    const { clock, logger, outageMsMax } = this.#options;
    const nowMs = clock.monotonicMs();
    if (failureClassOf(error) !== "unavailable" || nowMs - this.#sinceMs >= outageMsMax) return false;
    this.#dueMs = nowMs + outageDelayMs(this.#count++);
    logger.warn(
      { ...alert, error: errorMessage(error) },
      "another system is unavailable, so the streams application waits",
    );
    return true;
  }
}
