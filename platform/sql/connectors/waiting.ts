// Functions that wait, but not forever: until their job is stopped, or for some time.
import type { TimerHandle, Timers } from "@blumfeld/core/base";

/** Settles like `work`. If the signal aborts first, rejects with the signal's reason. */
export function unlessAborted<Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener("abort", abort, { once: true });
    work.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
  });
}

/** Resolves after this time, or when the signal aborts. */
export function pause(timers: Timers, delayMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      signal.removeEventListener("abort", end);
      resolve();
    };
    const timer = timers.after(delayMs, end);
    signal.addEventListener("abort", end, { once: true });
  });
}

/** Resolves when `work` does, or after this time if `work` takes longer. */
export async function atMost(work: Promise<void>, waitMs: number, timers: Timers): Promise<void> {
  let timer: TimerHandle | null = null;
  const late = new Promise<void>((resolve) => {
    timer = timers.after(waitMs, resolve);
  });
  await Promise.race([work, late]).finally(() => timer?.cancel());
}
