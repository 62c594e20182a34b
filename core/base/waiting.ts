// Waits for a time, or for a promise until a signal aborts or a time is over. None of these stops the awaited work, and
// none leaves a timer or a listener behind.
import type { Timers } from "./ports.ts";

/** Whatever has `Timers.after`. */
type Delays = Pick<Timers, "after">;

/** Resolves after `delayMs`, or as soon as the signal aborts. Never rejects. */
export function sleep(timers: Delays, delayMs: number, signal?: AbortSignal): Promise<void> {
  if (signal === undefined) return new Promise((resolve) => void timers.after(delayMs, resolve));
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      forget();
      resolve();
    };
    const timer = timers.after(delayMs, end);
    const forget = onAbort(signal, end);
  });
}

/** What `within` resolves with if the time is over first. */
export const timedOut = Symbol.for("blumfeld.timedOut");

/** Settles like `work`. If that takes longer than `waitMs`, resolves with `timedOut`. */
export function within<Result>(
  timers: Delays,
  waitMs: number,
  work: Promise<Result>,
): Promise<Result | typeof timedOut> {
  return new Promise((resolve, reject) => {
    const timer = timers.after(waitMs, () => resolve(timedOut));
    work.finally(() => timer.cancel()).then(resolve, reject);
  });
}

/** Settles like `work`. If the signal aborts first, rejects with the signal's reason. */
export function unlessAborted<Result>(work: Promise<Result>, signal: AbortSignal | undefined): Promise<Result> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    work.then(resolve, reject).finally(onAbort(signal, () => reject(signal.reason)));
    if (signal.aborted) reject(signal.reason);
  });
}

/** Like `unlessAborted`, but resolves if the signal aborts first. */
export function settledOrAborted(work: Promise<unknown>, signal: AbortSignal): Promise<void> {
  return unlessAborted(work, signal).then(
    () => {},
    (error: unknown) => {
      if (!signal.aborted || error !== signal.reason) throw error;
    },
  );
}

const waiting = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * Calls back once when the signal aborts. The returned function cancels the callback. All waits for one signal share a
 * listener: a program may pass one signal to thousands of calls, and Node.js warns of a leak from eleven listeners on.
 */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const callbacks = waiting.get(signal) ?? new Set();
  if (callbacks.size === 0) {
    waiting.set(signal, callbacks);
    signal.addEventListener("abort", notify);
  }
  callbacks.add(callback);
  return () => {
    if (callbacks.delete(callback) && callbacks.size === 0) signal.removeEventListener("abort", notify);
  };
}

function notify(this: AbortSignal): void {
  const callbacks = waiting.get(this)!;
  for (const callback of [...callbacks]) if (callbacks.delete(callback)) callback();
  this.removeEventListener("abort", notify);
}

/** Whether `await` would wait for this value. The query builders of many database libraries are such objects. */
export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof value === "object" && value !== null && typeof (value as PromiseLike<unknown>).then === "function";
}
