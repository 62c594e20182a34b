// Connects `run` with its option `retry`: failed messages are retried, then sent to a retry or dead-letter topic by the rules of client/retry.

import type { TimerHandle } from "@blumfeld/core/base";
import { clientError } from "../base/errors.ts";
import type { FailureDecision } from "../handlers/handler-run.ts";
import type { FailedMessages } from "../retry/failed-messages.ts";
import { type ResolvedRetry, resolveRetry } from "../retry/options.ts";
import type { WorkerOffsets } from "../retry/worker-offsets.ts";
import type { Message } from "./message.ts";
import type { RunMessages } from "./run-options.ts";

const renewalDelayMs = 1000;

export interface RetriesContext {
  readonly copies: WorkerOffsets;
  after(delayMs: number, callback: () => void): TimerHandle;
  failed(retry: ResolvedRetry): FailedMessages;
  /** The topics whose messages the consumer reads; null if a pattern selects them. */
  topics(): readonly string[] | null;
  /** Subscribes to more topics. Returns a function that removes them again. */
  addTopics(names: readonly string[]): () => void;
  /** Makes a topic without a committed offset start at its beginning, whatever `autoOffsetReset` says. */
  readFromBeginning(topic: string): void;
  isSubscribed(): boolean;
  /** Whether the program has called `seek`, or its handler has read an offset. */
  usesOffsets(): boolean;
  readonly isAutoCommitted: boolean;
  isClosing(): boolean;
}

export interface RetriedRun extends RunMessages {
  /** Replaces `onError` in a transactional run, which writes the copies of failed messages in its transactions. */
  readonly decideInTransaction?: (
    error: unknown,
    message: Message,
    attempts: number,
    failed: FailedMessages,
  ) => Promise<FailureDecision>;
}

export class RunRetries {
  /** The program's options, with an `onError` that retries failed messages as `retry` says. */
  readonly options: RetriedRun;
  readonly #retry: ResolvedRetry;
  readonly #host: RetriesContext;
  readonly #failed: FailedMessages;
  #renewal: TimerHandle | null = null;
  #removeTopics: (() => void) | null = null;

  constructor(options: RetriedRun, host: RetriesContext) {
    this.#host = host;
    this.#retry = resolveRetry(options.retry!);
    this.#failed = host.failed(this.#retry);
    this.options = {
      ...options,
      eachMessage: (message, context) => {
        this.#failed.restoreTimestamp(message);
        return options.eachMessage(message, context);
      },
      onError: (error, message, attempts) =>
        options.decideInTransaction?.(error, message, attempts, this.#failed) ??
        this.#failed.decide(message, error, attempts, () => options.onError?.(error, message, attempts)),
    };
  }

  /** Creates the topics for failed messages, and subscribes to those from which they return. */
  async open(): Promise<void> {
    const topics = this.#host.topics();
    if (topics === null && this.#retry.hasTopics)
      throw clientError(
        "CLIENT_INVALID_OPTION",
        "retry.topics needs a subscription by topic names: with a pattern the names of the retry topics are not known",
      );
    const hasCopies = await this.#host.copies.open(this.options.signal);
    if (this.#host.isClosing()) return;
    this.#armRenewal();
    const retryTopics = await this.#failed.open(topics ?? [], hasCopies);
    const added = [...retryTopics, ...(await this.#openRedelivery(topics ?? []))];
    if (added.length > 0 && !this.#host.isClosing()) this.#removeTopics = this.#host.addTopics(added);
  }

  async #openRedelivery(sources: readonly string[]): Promise<string[]> {
    if (this.#retry.deadLetter === null) return [];
    // A program that commits by itself would commit the original place of a redelivered message, and so move back.
    const isCommitted = this.#host.isAutoCommitted || this.options.decideInTransaction !== undefined;
    if (!isCommitted || sources.length === 0 || !this.#host.isSubscribed()) {
      await this.#failed.warnOfUnreadLetters();
      return [];
    }
    const chosen = this.options.retry?.redelivery;
    const topic = await this.#failed.openRedelivery(sources, () => chosen ?? !this.#host.usesOffsets());
    if (topic === null) return [];
    this.#host.readFromBeginning(topic);
    return [topic];
  }

  dueMs(message: Message): number {
    return this.#retry.hasTopics ? this.#failed.dueMs(message) : 0;
  }

  async close(): Promise<void> {
    this.#renewal?.cancel();
    this.#renewal = null;
    if (!this.#host.isClosing()) this.#removeTopics?.();
    await this.#failed.close();
  }

  #armRenewal(): void {
    this.#renewal = this.#host.after(renewalDelayMs, async () => {
      await this.#host.copies.renew();
      if (this.#renewal !== null) this.#armRenewal();
    });
  }
}
