// Repeats a piece of work beside a seed's steps, until it is stopped or has failed.
import { setTimeout as delay } from "node:timers/promises";

export class Repeater implements AsyncDisposable {
  failure: string | null = null;
  readonly #work: () => Promise<number>;
  #stopping = new AbortController();
  #ended: Promise<void> = Promise.resolve();

  /** `work` resolves with the milliseconds until its next turn. */
  constructor(work: () => Promise<number>) {
    this.#work = work;
  }

  start(): void {
    this.#stopping = new AbortController();
    this.#ended = this.#repeat(this.#stopping.signal);
  }

  async #repeat(signal: AbortSignal): Promise<void> {
    try {
      for (;;) await delay(await this.#work(), undefined, { signal });
    } catch (error) {
      if ((error as Error).name !== "AbortError") this.failure ??= (error as Error).message;
    }
  }

  /** Lets the current turn end. */
  stop(): Promise<void> {
    this.#stopping.abort();
    return this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
