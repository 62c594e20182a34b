// How long to wait before a request is sent again: longer after each failure, and with a random part, so that tasks that failed at the same time do not retry
// at the same time.

import { backoffMs, withJitter } from "@blumfeld/core/base";
import { systemRandom } from "@blumfeld/host/process";

export const waitMsMax = 60_000;

/**
 * How long to wait before a request is sent again: a random time between half of the full wait and all of it. The full wait doubles with each attempt.
 * `attempt`: 1 before the first repetition.
 */
export function retryWaitMs(firstMs: number, attempt: number): number {
  const fullMs = backoffMs(firstMs, waitMsMax, attempt - 1);
  return Math.round(withJitter(0.75 * fullMs, systemRandom, 1 / 3));
}
