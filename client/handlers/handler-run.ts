// What `run` of a consumer and `run` of a share consumer have in common: they limit the number of concurrent handlers, end at a signal or a failure, and then
// wait for running handlers. The subclasses decide which messages are handled, in which order, and what the broker is told.
import type { ClientFacts } from "../base/client-facts.ts";

/** What a handler gets with its message. */
export interface RunContext {
  /** Aborts when the partition is lost or the run ends with a failure: the handler's result no longer counts. */
  readonly signal: AbortSignal;
  /** The consumer that has read the message. Missing if a program calls the handler itself. */
  readonly client?: ClientFacts;
}

/**
 * What to do after a handler failed: "stop" ends the run with the error, "retry" and `retryAfterMs` call the handler again, "skip" counts the message as
 * processed.
 */
export type FailureDecision = "stop" | "retry" | "skip" | { readonly retryAfterMs: number };

/** The context of one handler call. Creates the signal only when the handler asks for it: creating one costs more than most handlers do. */
export class HandlerContext implements RunContext {
  #controller: AbortController | null = null;
  #ended: { readonly reason: unknown } | null = null;

  get signal(): AbortSignal {
    if (this.#controller === null) {
      this.#controller = new AbortController();
      if (this.#ended !== null) this.#controller.abort(this.#ended.reason);
    }
    return this.#controller.signal;
  }

  get isAborted(): boolean {
    return this.#ended !== null;
  }

  abort(reason: unknown): void {
    if (this.#ended !== null) return;
    this.#ended = { reason };
    this.#controller?.abort(reason);
  }
}

export abstract class HandlerRun {
  protected readonly concurrency: number;
  /** The number of running handlers. */
  protected running = 0;
  protected isStopping = false;
  protected failure: { readonly error: unknown } | null = null;
  readonly #signal: AbortSignal | undefined;
  #waiters: (() => void)[] = [];

  constructor(concurrency: number, signal: AbortSignal | undefined) {
    this.concurrency = concurrency;
    this.#signal = signal;
  }

  /** Takes messages and starts handlers, until the run is stopped or there are no more messages. */
  protected abstract takeAll(): Promise<void>;
  protected abstract isDrained(): boolean;
  /** Stops taking messages. Called when the consumer's `run` has to end: after a failure, when the program's signal aborts, or when the consumer is closed. */
  protected abstract onStop(): void;
  /** Called when no handler runs any more, before `run` settles. */
  protected onDrained(): void {}
  protected onFailure(_error: unknown): void {}

  /** Resolves when the run was stopped, or rejects with the failure that ended it. No handler runs after that. */
  async run(): Promise<void> {
    const stop = (): void => this.stop();
    this.#signal?.addEventListener("abort", stop, { once: true });
    if (this.#signal?.aborted === true) this.stop();
    try {
      await this.takeAll();
    } catch (error) {
      this.fail(error);
    } finally {
      this.#signal?.removeEventListener("abort", stop);
    }
    await this.drained();
    this.onDrained();
    if (this.failure !== null) throw this.failure.error;
  }

  stop(): void {
    if (this.isStopping) return;
    this.isStopping = true;
    this.onStop();
    this.notify();
  }

  async drained(): Promise<void> {
    while (!this.isDrained()) await this.changed();
  }

  /**
   * Returns what `ask` decides after a handler has failed with `error`. After "stop", the run ends with `error`. If `ask` throws, the run ends with what it has
   * thrown.
   */
  protected async decide(
    ask: () => FailureDecision | Promise<FailureDecision> | undefined,
    error: unknown,
  ): Promise<FailureDecision> {
    try {
      const decision = (await ask()) ?? "stop";
      if (decision === "stop") this.fail(error);
      return decision;
    } catch (own) {
      this.fail(own);
      return "stop";
    }
  }

  /** Ends the run. `run` rejects with the first failure. */
  protected fail(error: unknown): void {
    this.failure ??= { error };
    this.onFailure(error);
    this.stop();
  }

  /** Resolves at the next call of `notify`, which reports that a handler has ended or something else has changed. */
  protected changed(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiters.push(resolve);
    });
  }

  protected notify(): void {
    if (this.#waiters.length === 0) return;
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const resolve of waiters) resolve();
  }
}
