// An answer of the cluster that is remembered for a short time. Callers that ask at the same time share one request.
import type { Clock } from "@blumfeld/core/base";

/** How often access is checked again. With the time that the answers take, a change has its effect within 30 s. */
export const recheckMs = 10_000;

export class RecentAnswer<Value> {
  readonly #clock: Clock;
  readonly #ask: () => Promise<Value>;
  #last: { readonly value: Promise<Value>; readonly askedMs: number } | null = null;
  #running: Promise<unknown> | null = null;
  #next: Promise<Value> | null = null;

  constructor(clock: Clock, ask: () => Promise<Value>) {
    this.#clock = clock;
    this.#ask = ask;
  }

  /** An answer to a request that was sent less than `ageMsMax` ago. With 0, the request is sent after this call. */
  get(ageMsMax: number): Promise<Value> {
    if (this.#last !== null && this.#clock.monotonicMs() - this.#last.askedMs < ageMsMax) return this.#last.value;
    if (this.#running === null) return this.#next ?? this.#send();
    this.#next ??= this.#running.then(() => {
      this.#next = null;
      return this.#send();
    });
    return this.#next;
  }

  #send(): Promise<Value> {
    const last = { askedMs: this.#clock.monotonicMs(), value: this.#ask() };
    this.#last = last;
    this.#running = last.value.then(
      () => {
        this.#running = null;
      },
      () => {
        // The callers get the error. It is not remembered.
        this.#running = null;
        this.#last = null;
      },
    );
    return last.value;
  }
}
