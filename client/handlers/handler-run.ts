// What `run` of a consumer and `run` of a share consumer have in common: they limit the number of concurrent handlers,
// end at a signal or a failure, and then wait for running handlers. The subclasses decide which messages are handled, in
// which order, and what the broker is told.

import { backoffMs, type Logger, type TimerHandle } from "@blumfeld/core/base";
import { nearestName } from "@blumfeld/core/model/settings";
import { CallbackScope } from "../base/callbacks.ts";
import type { ClientFacts } from "../base/client-facts.ts";
import { clientError } from "../base/errors.ts";
import { thrownText } from "../base/thrown.ts";

/** What a handler gets with its message. */
export interface RunContext {
  /** Aborts when the partition is lost or the run ends with a failure: the handler's result no longer counts. */
  readonly signal: AbortSignal;
  /** The consumer that has read the message. Missing if a program calls the handler itself. */
  readonly client?: ClientFacts;
}

/**
 * What to do after a handler failed: "stop" ends the run with the error, "retry" and `retryAfterMs` call the handler
 * again, "skip" counts the message as processed. "retry" waits with an exponential backoff of up to a second.
 */
export type FailureDecision = "stop" | "retry" | "skip" | { readonly retryAfterMs: number };

/** A decision in which "retry" has become a delay. */
export type FailureOutcome = Exclude<FailureDecision, "retry">;

export interface RunHost {
  /** How long a handler may keep a rebalance or the end of the run waiting. */
  readonly handlerMsMax: number;
  readonly logger: Logger;
  after(delayMs: number, callback: () => void): TimerHandle;
}

const retryMsMin = 1;
const retryMsMax = 1000;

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

  /** Whether the handler may have returned early because of its signal. One that never took the signal has done its work. */
  get mayHaveGivenUp(): boolean {
    return this.#ended !== null && this.#controller !== null;
  }

  abort(reason: unknown): void {
    if (this.#ended !== null) return;
    this.#ended = { reason };
    this.#controller?.abort(reason);
  }
}

/** A handler call that is running, or waits for `onError`. */
export interface RunningCall extends HandlerContext {
  /** Where the message is from, for a log line. */
  readonly place: { readonly topic: string; readonly partition: number; readonly offset: number };
}

export abstract class HandlerRun<Call extends RunningCall> {
  /** Handlers and `onError` are called in this scope. */
  readonly scope = new CallbackScope();
  protected readonly concurrency: number;
  protected readonly running: Call[] = [];
  protected isStopping = false;
  protected failure: { readonly error: unknown } | null = null;
  readonly #signal: AbortSignal | undefined;
  readonly #host: RunHost;
  #waiters: (() => void)[] = [];
  #watchTimer: TimerHandle | null = null;
  #draining: Promise<void> | null = null;

  constructor(concurrency: number, signal: AbortSignal | undefined, host: RunHost) {
    this.concurrency = concurrency;
    this.#signal = signal;
    this.#host = host;
  }

  /** Takes messages and starts handlers, until the run is stopped or there are no more messages. */
  protected abstract takeAll(): Promise<void>;
  protected abstract isDrained(): boolean;
  /** Stops taking messages. Called when the consumer's `run` has to end: after a failure, when the program's signal aborts, or when the consumer is closed. */
  protected abstract onStop(): void;
  /** Called once when no handler runs any more, or the run no longer waits for those that do. */
  protected onDrained(): void {}

  /** Resolves when the run was stopped, or rejects with the failure that ended it. No handler begins after that. */
  async run(): Promise<void> {
    const stop = (): void => this.stop();
    this.#signal?.addEventListener("abort", stop, { once: true });
    if (this.#signal?.aborted === true) this.stop();
    this.#watch([]);
    try {
      await this.takeAll();
    } catch (error) {
      this.fail(error);
    } finally {
      this.#signal?.removeEventListener("abort", stop);
      this.#watchTimer?.cancel();
    }
    await this.drained();
    if (this.failure !== null) throw this.failure.error;
  }

  stop(): void {
    if (this.isStopping) return;
    this.isStopping = true;
    this.onStop();
    this.notify();
  }

  /** Stops the run, and resolves when its handlers have ended. One that takes too long is given up, as in a rebalance. */
  drained(): Promise<void> {
    this.stop();
    this.#draining ??= this.#drain();
    return this.#draining;
  }

  async #drain(): Promise<void> {
    if (!(await this.waitForHandlers(() => this.isDrained()))) {
      const { handlerMsMax, logger } = this.#host;
      const message = `a handler has not returned within ${handlerMsMax} ms, so run ends without its message`;
      for (const call of [...this.running]) {
        logger.warn(call.place, message);
        call.abort(clientError("CLIENT_TIMEOUT", message));
      }
    }
    this.onDrained();
  }

  /** Waits until `isOver` returns true. Resolves with false if that takes longer than a handler may. */
  protected async waitForHandlers(isOver: () => boolean): Promise<boolean> {
    if (isOver()) return true;
    let isLate = false;
    const timer = this.#host.after(this.#host.handlerMsMax, () => {
      isLate = true;
      this.notify();
    });
    while (!isLate && !isOver()) await this.changed();
    timer.cancel();
    return isOver();
  }

  /** Logs the handlers that were already running at the last look, so that one that never returns does not stall in silence. */
  #watch(before: readonly Call[]): void {
    const { handlerMsMax, logger } = this.#host;
    for (const { place } of this.running.filter((call) => before.includes(call)))
      logger.warn(place, `a handler has been running for more than ${handlerMsMax} ms`);
    const now = [...this.running];
    this.#watchTimer = this.#host.after(handlerMsMax, () => this.#watch(now));
  }

  protected onCallEnded(call: Call): void {
    const last = this.running.pop()!;
    if (last !== call) this.running[this.running.lastIndexOf(call)] = last;
  }

  /**
   * Returns what `ask` decides after a handler has failed with `error`. After "stop", the run ends with `error`. If `ask`
   * throws, the run ends with what it has thrown.
   */
  protected readonly decide = this.scope.mark(
    async (ask: () => unknown, error: unknown, attempts: number): Promise<FailureOutcome> => {
      try {
        const outcome = outcomeOf((await ask()) ?? "stop", error, attempts);
        if (outcome === "stop") this.fail(error);
        return outcome;
      } catch (own) {
        this.fail(own);
        return "stop";
      }
    },
  );

  /** Ends the run. `run` rejects with the first failure. */
  fail(error: unknown): void {
    this.failure ??= { error };
    for (const call of [...this.running]) call.abort(error);
    this.stop();
    this.notify();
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

/** Refuses options that are not functions. Otherwise the mistake would count as the failure of each message. */
export function checkHandlers(handlers: Readonly<Record<string, unknown>>): void {
  for (const [name, handler] of Object.entries(handlers)) {
    if (handler == null || typeof handler === "function") continue;
    throw clientError("CLIENT_INVALID_OPTION", `${name}=${thrownText(handler)} is not a function`);
  }
}

/** Warns of the options that `run` does not know. Refusing them would break programs of earlier releases. */
export function warnOfUnknownOptions(options: object, known: readonly string[], logger: Logger): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || known.includes(name)) continue;
    const near = nearestName(name, known);
    const hint = near === null ? "" : `; did you mean ${near}?`;
    logger.warn({}, `${name} is not an option of run, and has no effect${hint}`);
  }
}

function outcomeOf(decision: unknown, error: unknown, attempts: number): FailureOutcome {
  if (decision === "stop" || decision === "skip") return decision;
  // Without a delay, a handler that fails at once would keep all timers and sockets of the process from running.
  if (decision === "retry") return { retryAfterMs: backoffMs(retryMsMin, retryMsMax, attempts - 1) };
  const { retryAfterMs } = decision as { readonly retryAfterMs?: unknown };
  if (Number.isFinite(retryAfterMs)) return { retryAfterMs: Math.max(0, retryAfterMs as number) };
  const given = typeof decision === "object" ? `retryAfterMs=${retryAfterMs}` : String(decision);
  const wanted = '"stop", "retry", "skip" or { retryAfterMs }';
  throw clientError("CLIENT_INVALID_ARGUMENT", `onError has returned ${given} instead of ${wanted}`, error);
}
