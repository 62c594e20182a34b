// `run` of a share consumer: handlers, retries and dead letters, with the same meaning as for a consumer in a group.
// Share groups keep no order, so a message whose handler takes long or that waits for a retry delays no other.
import { type Logger, mebibyte, rareBranch } from "@blumfeld/core/base";
import type { ClientFacts } from "../base/client-facts.ts";
import { clientError } from "../base/errors.ts";
import {
  checkHandlers,
  type FailureDecision,
  HandlerContext,
  HandlerRun,
  type RunContext,
  type RunHost,
  type RunningCall,
  warnOfUnknownOptions,
} from "../handlers/handler-run.ts";
import type { FailedMessages } from "../retry/failed-messages.ts";
import type { ShareRetryOptions } from "../retry/options.ts";
import type { JobSupply } from "./job-supply.ts";
import type { ShareMessage } from "./share-message.ts";

/** The options of `run` for a share consumer. */
export interface ShareRunOptions {
  /** The message is accepted when this returns, or when its promise resolves. */
  readonly eachMessage: (message: ShareMessage, context: RunContext) => unknown;
  /** The number of handlers that may run at a time. Default 1. */
  readonly concurrency?: number;
  /** When the signal aborts, the run ends as soon as the running handlers are done. It gives the other messages back. */
  readonly signal?: AbortSignal;
  /**
   * Decides what to do when the handler fails. Default: "stop", which ends the run with the error, and leaves the message
   * in the queue. "skip" accepts the message. `attempts` includes the earlier deliveries.
   */
  readonly onError?: (
    error: unknown,
    message: ShareMessage,
    attempts: number,
  ) => FailureDecision | Promise<FailureDecision>;
  /**
   * Retries failed messages, then sends them to a dead-letter topic. Without such a topic, `onError` decides after the
   * last attempt. Without that too, a group with a dead-letter topic in its settings has the message rejected.
   */
  readonly retry?: ShareRetryOptions;
}

/** The list includes `orderBy`, which has no effect here, because `ShareRunner` warns of it with the reason. */
const optionNames = ["concurrency", "eachMessage", "onError", "orderBy", "retry", "signal"];

/** Refuses what the types forbid, for programs in JavaScript. */
export function checkShareRunOptions(options: ShareRunOptions, logger: Logger): void {
  checkHandlers({ eachMessage: options.eachMessage ?? "undefined", onError: options.onError });
  const name = ["database", "transaction"].find((one) => Reflect.get(options, one) !== undefined);
  if (name !== undefined)
    throw clientError("CLIENT_INVALID_OPTION", `the option ${name} of run needs a Consumer instead of a ShareConsumer`);
  warnOfUnknownOptions(options, optionNames, logger);
}

export interface ShareRunHost extends RunHost {
  sleep(delayMs: number, signal: AbortSignal): Promise<void>;
  nowMs(): number;
  readonly client: ClientFacts;
}

export type Jobs = Pick<
  JobSupply,
  "clear" | "giveBack" | "isHeld" | "limits" | "next" | "pace" | "suspicionOf" | "takeRest"
>;

/** No job is acquired while those that wait for a retry keep this much in memory. Each keeps its whole response. */
const waitingBytesMax = 256 * mebibyte;
/** Kafka's default of share.delivery.count.limit, for a user who may not read the group's settings. */
const deliveryCountMaxDefault = 5;
const crashText = "its worker has crashed or frozen while it ran alone";
const releaseText = "was released or interrupted in its last delivery";

class ShareCall extends HandlerContext implements RunningCall {
  readonly message: ShareMessage;
  readonly client: ClientFacts;

  constructor(message: ShareMessage, client: ClientFacts) {
    super();
    this.message = message;
    this.client = client;
  }

  get place(): RunningCall["place"] {
    const { offset, partition, topic } = this.message;
    return { topic, partition, offset };
  }
}

export class ShareRunner extends HandlerRun<ShareCall> {
  readonly #options: ShareRunOptions;
  readonly #failed: FailedMessages | null;
  readonly #jobs: Jobs;
  readonly #host: ShareRunHost;
  readonly #ending = new AbortController();
  /** The messages that are being handled or wait for a retry. */
  readonly #inHand = new Set<ShareMessage>();
  /** The messages that the end of the run has interrupted. They return to the group when the run is over. */
  readonly #interrupted: ShareMessage[] = [];
  /** The messages that handlers have released in their last delivery. They go to the dead-letter topic instead. */
  readonly #released = new Set<ShareMessage>();
  /** For each block of memory, how many waiting messages lie in it. */
  readonly #waitingCounts = new Map<ArrayBufferLike, number>();
  #waitingBytes = 0;
  /** Whether a suspect runs, or waits until it can run alone. */
  #isIsolating = false;
  #keeping: Promise<void> | null = null;

  constructor(
    options: ShareRunOptions,
    concurrency: number,
    failed: FailedMessages | null,
    jobs: Jobs,
    host: ShareRunHost,
  ) {
    super(concurrency, options.signal, host);
    this.#options = options;
    this.#failed = failed;
    this.#jobs = jobs;
    this.#host = host;
    const orderBy: unknown = Reflect.get(options, "orderBy") ?? "none";
    if (orderBy !== "none")
      host.logger.warn({}, `orderBy=${orderBy} has no effect, because a share group keeps no order`);
  }

  protected override onStop(): void {
    this.#ending.abort();
    // This does not wait for the handlers, because the process may be killed before a slow one ends.
    this.#keeping = this.#jobs.takeRest((unstarted) => this.#keepUnstarted(unstarted));
  }

  override async drained(): Promise<void> {
    await super.drained();
    await this.#keeping;
  }

  /** Apache Kafka would archive a job in its last delivery when the share session ends, even if no handler has got it. */
  async #keepUnstarted(unstarted: readonly ShareMessage[]): Promise<void> {
    this.#interrupted.push(...unstarted);
    await Promise.all(unstarted.filter((one) => this.#isLastDelivery(one)).map((one) => this.#keepLast(one)));
  }

  protected override isDrained(): boolean {
    return this.#inHand.size === 0;
  }

  /** The messages that need their locks. Interrupted ones do too, because an expired lock counts as a failed delivery. */
  get unfinished(): ShareMessage[] {
    return [...this.#inHand, ...this.#interrupted];
  }

  /** Call this when messages have lost their locks, so that their handlers can give up. */
  onLost(lost: ReadonlySet<ShareMessage>): void {
    for (const call of [...this.running])
      if (lost.has(call.message)) call.abort(new Error("the message has lost its lock, so another member may have it"));
  }

  /** Call this when the program releases a message. Returns true if the run keeps it, because the broker would drop it. */
  takesRelease(message: ShareMessage): boolean {
    if (!this.#inHand.has(message) || !this.#isLastDelivery(message)) return false;
    if (this.#options.retry?.deadLetter === undefined) this.#warnOfLoss(message);
    else this.#released.add(message);
    return this.#released.has(message);
  }

  /** Whether the broker drops the message if this delivery counts. */
  #isLastDelivery({ deliveryCount }: ShareMessage): boolean {
    const { deliveryCountMax, hasDeadLetters } = this.#jobs.limits;
    return !hasDeadLetters && deliveryCount >= (deliveryCountMax || deliveryCountMaxDefault);
  }

  #warnOfLoss({ deliveryCount, offset, partition, topic }: ShareMessage): void {
    const text = `the broker gives up a job after ${deliveryCount} deliveries; set retry.deadLetter to keep such jobs`;
    this.#host.logger.warn({ topic, partition, offset }, text);
  }

  /** Whether the run has yet to decide about the message. */
  #isOpen(message: ShareMessage): boolean {
    return this.#jobs.isHeld(message) && !this.#released.has(message);
  }

  get #freeCount(): number {
    return this.#isIsolating ? 0 : this.concurrency - this.running.length;
  }

  protected override async takeAll(): Promise<void> {
    const { signal } = this.#ending;
    const freeCount = (): number => this.#freeCount;
    while (!this.isStopping) {
      if (this.#freeCount === 0 || this.#waitingBytes >= waitingBytesMax) {
        await this.changed();
        continue;
      }
      const message = await this.#jobs.next(this.concurrency, freeCount, signal).catch((error: unknown) => {
        if (signal.aborted) return null;
        throw error;
      });
      if (message === null) return;
      this.#inHand.add(message);
      void this.#work(message);
    }
  }

  async #work(message: ShareMessage): Promise<void> {
    const suspicion = this.#jobs.suspicionOf(message);
    const isSetAside = suspicion === "culprit" && this.#options.retry?.deadLetter !== undefined;
    try {
      if (isSetAside && !this.isStopping) await this.#setAside(message, message.deliveryCount - 1, crashText);
      for (let calls = 1; this.#isOpen(message); calls++) {
        // Nothing may be awaited between this check and the call, or a retry and a new message could both pass it.
        while (!this.isStopping && this.#freeCount === 0) await this.changed();
        if (this.isStopping || !this.#jobs.isHeld(message)) break;
        const delayMs = await (suspicion === "none" ? this.#call(message, calls) : this.#callAlone(message, calls));
        if (delayMs === null) break;
        await this.#wait(message, delayMs);
      }
    } catch (error) {
      this.fail(error);
    }
    if (this.#isOpen(message)) {
      rareBranch("sim-queue", "the end of a run interrupts a job");
      this.#jobs.giveBack([message]);
    }
    // Apache Kafka also counts a delivery that the end of the run has interrupted.
    if (this.#jobs.isHeld(message) && this.#isLastDelivery(message)) await this.#keepLast(message);
    this.#released.delete(message);
    if (this.#jobs.isHeld(message)) this.#interrupted.push(message);
    this.#inHand.delete(message);
    this.notify();
  }

  async #keepLast(message: ShareMessage): Promise<void> {
    if (this.#options.retry?.deadLetter === undefined) return this.#warnOfLoss(message);
    await this.#setAside(message, message.deliveryCount, releaseText).catch((error: unknown) => this.fail(error));
  }

  /** Writes a job to the dead-letter topic, because the broker would give it up after this delivery. */
  async #setAside(message: ShareMessage, count: number, reason: string): Promise<void> {
    rareBranch("sim-queue", "a job goes to the dead-letter topic in its last delivery");
    const error = new Error(`the job was delivered ${count} times, and ${reason}`);
    do {
      const fate = await this.#failed!.setAside(message, error, count);
      if (typeof fate === "object") await this.#wait(message, fate.retryAfterMs);
      else if (fate !== "done") return;
      else if (this.#jobs.isHeld(message)) message.accept();
    } while (!this.isStopping && this.#jobs.isHeld(message));
  }

  async #wait(message: ShareMessage, delayMs: number): Promise<void> {
    this.#countWaiting(message, 1);
    // The sleep only rejects when the run ends.
    await this.#host.sleep(delayMs, this.#ending.signal).catch(() => {});
    this.#countWaiting(message, -1);
    this.notify();
  }

  #countWaiting(message: ShareMessage, change: 1 | -1): void {
    const memory = (message.value ?? message.key)?.buffer;
    if (memory === undefined) return;
    const before = this.#waitingCounts.get(memory) ?? 0;
    if (before + change === 0) this.#waitingCounts.delete(memory);
    else this.#waitingCounts.set(memory, before + change);
    if (before === 0 || before + change === 0) this.#waitingBytes += change * memory.byteLength;
  }

  /** If the process crashes during this call, no other job is repeated or suspected for that. */
  async #callAlone(message: ShareMessage, calls: number): Promise<number | null> {
    rareBranch("sim-queue", "a suspect job waits until it can run alone");
    this.#isIsolating = true;
    try {
      await this.waitForHandlers(() => this.running.length === 0 || this.isStopping);
      if (!this.isStopping) await this.#jobs.clear();
      return this.isStopping || !this.#jobs.isHeld(message) ? null : await this.#call(message, calls);
    } finally {
      this.#isIsolating = false;
      this.notify();
    }
  }

  /** Calls the handler once. If it has to be called again for this message, resolves with the number of milliseconds until then; otherwise with null. */
  readonly #call = this.scope.mark(async (message: ShareMessage, calls: number): Promise<number | null> => {
    const call = new ShareCall(message, this.#host.client);
    const beganMs = this.#host.nowMs();
    this.running.push(call);
    try {
      await this.#options.eachMessage(message, call);
      if (!call.mayHaveGivenUp && this.#isOpen(message)) message.accept();
      return null;
    } catch (error) {
      // Another member may have the message by now, the handler may have acknowledged it, or the run has failed.
      if (!this.#isOpen(message) || call.isAborted) return null;
      const outcome = await this.decide(() => this.#ask(error, message, calls), error, calls);
      if (typeof outcome === "object") return outcome.retryAfterMs;
      if (!this.#isOpen(message)) return null;
      if (outcome === "skip") message.accept();
      else if (this.#mayRelease(message)) message.release();
      return null;
    } finally {
      this.#jobs.pace.onJob(this.#host.nowMs() - beganMs);
      this.onCallEnded(call);
      this.notify();
    }
  });

  #ask(error: unknown, message: ShareMessage, calls: number): unknown {
    const { onError } = this.#options;
    const askProgram = (): FailureDecision | Promise<FailureDecision> => {
      if (onError !== undefined) return onError(error, message, message.deliveryCount - 1 + calls);
      if (this.#failed === null || !this.#jobs.limits.hasDeadLetters) return "stop";
      if (this.#isOpen(message)) message.reject();
      return "skip";
    };
    // Earlier deliveries are no attempts, because another job may have ended them.
    return this.#failed === null ? askProgram() : this.#failed.decide(message, error, calls, askProgram);
  }

  /** Whether a message that has ended the run counts as delivered. That must never make the broker drop it. */
  #mayRelease({ deliveryCount }: ShareMessage): boolean {
    const { deliveryCountMax, hasDeadLetters } = this.#jobs.limits;
    // With a dead-letter topic, a bad message does not stop the run. A wrong configuration does.
    return this.#options.retry?.deadLetter === undefined && (hasDeadLetters || deliveryCount < deliveryCountMax);
  }
}
