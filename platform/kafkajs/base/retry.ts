// kafkajs's retry settings. They count retries, but Blumfeld's client has a timeout, so this file computes how long the retries take.
import type { RetryOptions } from "../types/config.ts";
import { int32Max, numberOf } from "./numbers.ts";

export interface ResolvedRetry {
  readonly initialRetryTime: number;
  readonly maxRetryTime: number;
  readonly factor: number;
  readonly multiplier: number;
  readonly retries: number;
  readonly restartOnFailure?: (error: Error) => Promise<boolean>;
}

const defaults: ResolvedRetry = {
  initialRetryTime: 300,
  maxRetryTime: 30_000,
  factor: 0.2,
  multiplier: 2,
  retries: 5,
};

/** Merges retry settings with the defaults. If several arguments contain the same setting, the last one counts. */
export function resolveRetry(...given: readonly (RetryOptions | undefined)[]): ResolvedRetry {
  const resolved = { ...defaults };
  for (const options of given) {
    for (const name of ["initialRetryTime", "maxRetryTime", "factor", "multiplier", "retries"] as const) {
      const value = numberOf(`retry.${name}`, options?.[name]) ?? resolved[name];
      resolved[name] = Math.min(Math.max(value, 0), name === "retries" ? Number.MAX_SAFE_INTEGER : int32Max);
    }
    if (typeof options?.restartOnFailure === "function") resolved.restartOnFailure = options.restartOnFailure;
  }
  return resolved;
}

/**
 * How many milliseconds to wait before the next retry, if the last wait was `retryTime`. `chance` is a random number from 0 to 1, which makes the wait shorter
 * or longer.
 */
export function nextRetryTime(retry: ResolvedRetry, retryTime: number, chance: number): number {
  const spread = retryTime * retry.factor;
  return Math.min((retryTime - spread + 2 * spread * chance) * retry.multiplier, retry.maxRetryTime);
}

/** The shortest timeout of a call, so that a broker has time to answer once. */
const budgetMsMin = 1000;
/** The longest timeout of a call, for programs that retry without end: one day. */
const budgetMsMax = 86_400_000;

/** The sum of the waits between all retries. It does not include the time that brokers need to answer. */
export function retryBudgetMs(retry: ResolvedRetry): number {
  let totalMs = 0;
  let waitMs = retry.initialRetryTime;
  for (let count = 0; count < retry.retries && totalMs < budgetMsMax; count++) {
    totalMs += waitMs;
    const next = nextRetryTime(retry, waitMs, 0.5);
    if (Math.abs(next - waitMs) < 1e-9) {
      totalMs += (retry.retries - count - 1) * waitMs;
      break;
    }
    waitMs = next;
  }
  return Math.round(Math.min(Math.max(totalMs, budgetMsMin), budgetMsMax));
}
