// All timeouts of a client on one timer. Deadlines are grouped into buckets of `deadlineTickMs`, and the timer waits for the earliest bucket. So adding or
// cancelling a deadline changes only a set, and a request's timeout needs no timer of its own. A deadline never fires early, and at most one tick late.
import { type Clock, onAbort, type TimerHandle, type Timers, timedOut, within } from "@blumfeld/core/base";
import { clientError } from "../base/errors.ts";

export const deadlineTickMs = 16;

interface Entry {
  readonly bucket: number;
  readonly callback: () => void;
}

export class Deadlines {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #buckets = new Map<number, Set<Entry>>();
  #armed: { readonly bucket: number; readonly handle: TimerHandle } | null = null;
  readonly #sleepers = new Set<(error: Error) => void>();
  #closed = false;

  constructor(clock: Clock, timers: Timers) {
    this.#clock = clock;
    this.#timers = timers;
  }

  /** Calls `callback` once after `delayMs`, unless the returned handle cancels the call or the deadlines are closed. */
  after(delayMs: number, callback: () => void): TimerHandle {
    const bucket = Math.ceil((this.#clock.monotonicMs() + Math.max(0, delayMs)) / deadlineTickMs);
    const entry: Entry = { bucket, callback };
    if (this.#closed) return { cancel: () => {} };
    let entries = this.#buckets.get(bucket);
    if (entries === undefined) {
      entries = new Set();
      this.#buckets.set(bucket, entries);
    }
    entries.add(entry);
    if (this.#armed === null || bucket < this.#armed.bucket) this.#arm(bucket);
    return { cancel: () => this.#remove(entry) };
  }

  /** Resolves after `delayMs`. Rejects with the signal's reason if the signal aborts first, and with CLIENT_CLOSED if the client is closed first. */
  sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted === true) return reject(signal.reason);
      if (this.#closed) return reject(closedError());
      const end = (): void => {
        handle.cancel();
        this.#sleepers.delete(reject);
        forget?.();
      };
      const handle = this.after(delayMs, () => {
        end();
        resolve();
      });
      this.#sleepers.add(reject);
      const forget =
        signal &&
        onAbort(signal, () => {
          end();
          reject(signal.reason);
        });
    });
  }

  /** Settles like `promise`. If `promise` takes longer than `delayMs`, rejects with the error that `late` returns. The work behind `promise` continues. */
  async within<Result>(promise: Promise<Result>, delayMs: number, late: () => Error): Promise<Result> {
    const result = await within(this, delayMs, promise);
    if (result === timedOut) throw late();
    return result;
  }

  /** Waits until the promise has resolved or rejected, but at most for `delayMs`. Never rejects. */
  async settled(promise: Promise<unknown>, delayMs: number): Promise<void> {
    await within(this, delayMs, promise).catch(() => {});
  }

  /** Cancels every deadline, and the timer that all of them share. */
  close(): void {
    this.#closed = true;
    this.#armed?.handle.cancel();
    this.#armed = null;
    this.#buckets.clear();
    for (const reject of [...this.#sleepers]) reject(closedError());
    this.#sleepers.clear();
  }

  get pendingCount(): number {
    let count = 0;
    for (const entries of this.#buckets.values()) count += entries.size;
    return count;
  }

  #remove(entry: Entry): void {
    const entries = this.#buckets.get(entry.bucket);
    if (entries === undefined) return;
    entries.delete(entry);
    // The timer for this bucket keeps running, although the bucket is empty now. Under load, almost every request would otherwise set a timer and cancel it
    // again, which the buckets are there to avoid.
    if (entries.size === 0) this.#buckets.delete(entry.bucket);
  }

  #arm(bucket: number): void {
    this.#armed?.handle.cancel();
    const delayMs = Math.max(0, bucket * deadlineTickMs - this.#clock.monotonicMs());
    this.#armed = { bucket, handle: this.#timers.after(delayMs, () => this.#onTimer()) };
  }

  #onTimer(): void {
    this.#armed = null;
    const now = Math.floor(this.#clock.monotonicMs() / deadlineTickMs);
    const due = [...this.#buckets.keys()].filter((bucket) => bucket <= now).sort((a, b) => a - b);
    for (const bucket of due) {
      const entries = this.#buckets.get(bucket);
      this.#buckets.delete(bucket);
      for (const entry of entries ?? []) entry.callback();
    }
    if (this.#closed || this.#buckets.size === 0) return;
    const next = Math.min(...this.#buckets.keys());
    const armed = this.#armed as { readonly bucket: number } | null;
    if (armed === null || next < armed.bucket) this.#arm(next);
  }
}

function closedError(): Error {
  return clientError("CLIENT_CLOSED", "the client is closed");
}
