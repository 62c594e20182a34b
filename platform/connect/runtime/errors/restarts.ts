// Decides whether a failed connector or task starts again by itself, and when. In Kafka Connect it always stays FAILED; with `restartsMax` 0 it does so here
// too. Does no IO.
import { backoffMs, failureClassOf, outageDelayMsMax } from "@blumfeld/core/base";
import { RetriableError } from "../../api/connector.ts";

export interface RestartLimits {
  /** How often a failed connector or task starts again by itself before it stays FAILED. */
  readonly restartsMax: number;
  readonly delayMsFirst: number;
  readonly delayMsMax: number;
  /** How long a start that finds another system unavailable is repeated without counting. -1: forever. Default: 0. */
  readonly outageMsMax?: number;
}

export interface Restart {
  readonly delayMs: number;
  /** The number of this restart. The first one has the number 1. Null: it follows an outage, and does not count. */
  readonly number: number | null;
}

/** A running task has waited for another system for all of `blumfeld.task.retry.timeout.ms`. */
export class WaitedTooLong extends Error {}

export class Restarts {
  readonly #limits: RestartLimits;
  #count = 0;
  #outage = { waits: 0, lastedMs: 0 };

  constructor(limits: RestartLimits) {
    this.#limits = limits;
  }

  /**
   * Call this when the task has failed after running for `ranMs`. Returns the delay and the number of the next restart; null if the task stays failed. If the
   * task ran for at least twice the longest delay, it was healthy, so its earlier failures do not count any more.
   */
  failed(ranMs: number, error?: unknown): Restart | null {
    const { delayMsFirst, delayMsMax, outageMsMax = 0, restartsMax } = this.#limits;
    if (ranMs >= 2 * delayMsMax) {
      this.#count = 0;
      this.#outage = { waits: 0, lastedMs: 0 };
    }
    const isLate = error instanceof WaitedTooLong;
    const isOutage =
      failureClassOf(error, isLate || error instanceof RetriableError ? "unavailable" : "record") === "unavailable";
    if (isOutage && (outageMsMax < 0 || (!isLate && this.#outage.lastedMs < outageMsMax))) {
      // The task has to notice soon that the other system is back.
      const longestMs = Math.min(delayMsMax, Math.max(delayMsFirst, outageDelayMsMax));
      const delayMs = backoffMs(delayMsFirst, longestMs, this.#outage.waits++);
      this.#outage.lastedMs += delayMs;
      return { delayMs, number: null };
    }
    if (this.#count >= restartsMax) return null;
    const delayMs = backoffMs(delayMsFirst, delayMsMax, this.#count++);
    return { delayMs, number: this.#count };
  }

  /**
   * Returns the text that follows the error in the status of a failed connector or task. It says when the worker starts the connector or task again, or that it
   * does so no more. Empty if restarts are turned off.
   */
  describe(restart: Restart | null): string {
    const { restartsMax } = this.#limits;
    if (restart?.number === null)
      return `The worker starts it again in ${seconds(restart.delayMs)}, and until the other system is back (blumfeld.task.retry.timeout.ms).`;
    if (restart !== null)
      return `The worker starts it again in ${seconds(restart.delayMs)}: restart ${restart.number} of ${restartsMax} (blumfeld.task.restarts.max).`;
    if (restartsMax === 0) return "";
    return `The worker has started it again ${restartsMax} times (blumfeld.task.restarts.max) and does so no more. Remove the cause, then restart it.`;
  }
}

function seconds(ms: number): string {
  return ms < 1000 ? `${ms} ms` : `${Math.round(ms / 1000)} s`;
}
