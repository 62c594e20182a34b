// Waits for a condition in real time. It does not import Vitest, so tests and the programs of the checks can share it.

/** The two durations are in milliseconds and named as in `expect.poll`, so that one object serves both. */
export interface Patience {
  /** Default: as long as a system test may take, because the limit only ends a wait that would hang. */
  readonly timeout?: number;
  readonly interval?: number;
}

export interface UntilOptions extends Patience {
  /** Describes the condition in the error. A function is called only when the time is over. Default: its source text. */
  readonly what?: string | (() => string);
}

const timeoutMsDefault = 240_000;
const intervalMsDefault = 10;

/** Returns the first value that is final, or the last one when the time is over. An error of `look` ends the wait. */
export async function poll<Value>(
  look: () => Value | Promise<Value>,
  isFinal: (value: Value) => boolean,
  { interval = intervalMsDefault, timeout = timeoutMsDefault }: Patience = {},
): Promise<Value> {
  const endMs = performance.now() + timeout;
  for (;;) {
    const value = await look();
    if (isFinal(value) || performance.now() > endMs) return value;
    await new Promise((wake) => setTimeout(wake, interval));
  }
}

/** Waits until `holds` returns a truthy value. Rejects if it throws, or when the time is over. */
export async function until(holds: () => unknown, options: UntilOptions = {}): Promise<void> {
  if (await poll(holds, Boolean, options)) return;
  const { timeout = timeoutMsDefault, what = String(holds) } = options;
  throw new Error(`timed out after ${timeout / 1000} s: ${typeof what === "string" ? what : what()}`);
}

/** Repeats `check` until it does not throw, and returns its result. Rejects with its last error when the time is over. */
export async function eventually<Result>(check: () => Result | Promise<Result>, patience?: Patience): Promise<Result> {
  const attempt = async (): Promise<{ result: Result } | { error: unknown }> => {
    try {
      return { result: await check() };
    } catch (error) {
      return { error };
    }
  };
  const last = await poll(attempt, (outcome) => "result" in outcome, patience);
  if ("error" in last) throw last.error;
  return last.result;
}
