// Finds out whether a worker can work, for GET /health.
import { type Logger, sleep, type Timers } from "@blumfeld/core/base";

export interface HealthParts {
  readonly timers: Timers;
  readonly logger: Logger;
  /** Whether the worker is in its group now. */
  readonly isMember: () => boolean;
  /** Reads the config topic to its end. */
  readonly readToEnd: (signal: AbortSignal) => Promise<void>;
}

const lookMs = 50;

/** Resolves with true if the worker is in its group, and can read the config topic to its end, within `msMax`. */
export async function canWork(parts: HealthParts, msMax: number): Promise<boolean> {
  const { isMember, logger, readToEnd, timers } = parts;
  const late = new AbortController();
  const timer = timers.after(msMax, () => late.abort(new Error(`no response within ${msMax} ms`)));
  try {
    // During a rebalance, a worker is out of the group for a moment.
    while (!isMember() && !late.signal.aborted) await sleep(timers, lookMs, late.signal);
    await readToEnd(late.signal);
    return !late.signal.aborted;
  } catch (error) {
    logger.warn({ err: error }, "this worker cannot read the config topic");
    return false;
  } finally {
    timer.cancel();
  }
}
