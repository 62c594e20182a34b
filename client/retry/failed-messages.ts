// Copies messages whose handler failed to the group's retry topics or the dead-letter topic. A message counts as processed only when the brokers have
// acknowledged its copy, so a crash may repeat it but never loses it.
//
// Anyone who may write to a topic may write any header. So failure headers are trusted only in this group's own retry topics, and only within the limits of
// the options: a record's producer cannot make it wait longer, fail earlier or go to another topic (CVE-2026-41727).
import { failureClassOf, isUnavailable, type Logger, outageDelayMs, withFailureClass } from "@blumfeld/core/base";
import { redeliveryTopic } from "@blumfeld/core/model";
import { Admin } from "../admin/admin.ts";
import { KafkaError } from "../base/errors.ts";
import { processWarnings } from "../base/process-warnings.ts";
import type { ProducerRecord } from "../base/records.ts";
import { thrownMessage } from "../base/thrown.ts";
import type { ClientOptions } from "../connection/options.ts";
import type { Message } from "../consumer/message.ts";
import type { FailureDecision } from "../handlers/handler-run.ts";
import {
  type Failure,
  type FailureOrigin,
  failureHeaders,
  failureOrigin,
  originalTimestampHeader,
} from "./failure-headers.ts";
import { retainFailedRecords } from "./failure-retention.ts";
import { CopyProducers, isTooLarge, raiseSizeLimit } from "./failure-size.ts";
import { prepareFailureTopic } from "./failure-topics.ts";
import { delayAfter, type ResolvedRetry } from "./options.ts";
import { hasUnreadLetters, RedeliveryRefused, readRefusal, redeliveredOrigin } from "./redelivery.ts";

/**
 * What happens to a message after its handler failed. "done": the message was copied to another topic. "exhausted": no attempts are left. `retryAfterMs`: this
 * consumer calls the handler again after that delay. "stop": the configuration is at fault, so the run ends.
 */
export type Fate = "done" | "exhausted" | "stop" | { readonly retryAfterMs: number };

/** Writes a copy in the caller's own way, such as in a transaction. False: it has to be written in the usual way. */
export type CopyWriter = (record: ProducerRecord) => Promise<boolean>;

/** How often a copy is tried again while a new size limit reaches the brokers. */
const sizeRefusalsMax = 4;

interface RetryTopic {
  /** The topic whose failed messages wait in this retry topic. */
  readonly topic: string;
  /** The number of this retry topic: 1 for the first retry topic of `topic`, and so on. Its messages have failed at least this many times. */
  readonly number: number;
}

export class FailedMessages {
  readonly #options: ClientOptions;
  readonly #retry: ResolvedRetry;
  readonly #groupId: string;
  readonly #wallMs: () => number;
  /** This group's retry topics, by name. */
  readonly #retryTopics = new Map<string, RetryTopic>();
  /** The sources that existed when `open` gave their retention to the retry and dead-letter topics. */
  readonly #knownSources = new Set<string>();
  /** For the other sources, by target and source: resolves when the target keeps records as long as the source. */
  readonly #retained = new Map<string, Promise<void>>();
  /** How many of a message's calls have failed because another system was unavailable. They are not attempts. */
  readonly #waits = new WeakMap<Message, number>();
  readonly #logger: Logger;
  readonly #sizeRefusals = new WeakMap<Message, number>();
  readonly #producers: CopyProducers;
  #redelivery: { readonly topic: string; readonly sources: readonly string[]; isWanted(): boolean } | null = null;

  constructor(options: ClientOptions, retry: ResolvedRetry, groupId: string, wallMs: () => number) {
    this.#options = options;
    this.#logger = options.logger ?? processWarnings();
    this.#producers = new CopyProducers(options);
    this.#retry = retry;
    this.#groupId = groupId;
    this.#wallMs = wallMs;
  }

  /**
   * Creates the missing retry and dead-letter topics. A retry topic gets as many partitions as the topic whose failed messages it receives, the dead-letter
   * topic as many as the first of `topics`. Returns the retry topics.
   */
  async open(topics: readonly string[], hasOffsetCopies = false): Promise<string[]> {
    const { deadLetter, hasTopics, warnings } = this.#retry;
    for (const warning of warnings) this.#logger.warn({ groupId: this.#groupId }, warning);
    if (hasTopics)
      for (const topic of topics)
        this.#retryTopicsOf(topic).forEach((name, at) => void this.#retryTopics.set(name, { topic, number: at + 1 }));
    const retryTopics = [...this.#retryTopics.keys()];
    if (topics.length === 0 || (deadLetter === null && retryTopics.length === 0)) return [];
    const admin = new Admin(this.#options);
    try {
      const described = await admin.describeTopics([...topics]);
      const countOf = new Map(described.map(({ name, partitions }) => [name, Math.max(1, partitions.length)]));
      const wanted = topics.flatMap((topic) =>
        (hasTopics ? this.#retryTopicsOf(topic) : []).map((name) => ({ name, partitions: countOf.get(topic) ?? 1 })),
      );
      if (deadLetter !== null) wanted.push({ name: deadLetter, partitions: countOf.get(topics[0]!) ?? 1 });
      if (!hasOffsetCopies) await this.#warnOfLostOffsets(admin, retryTopics);
      for (const topic of wanted) {
        const refusal = await prepareFailureTopic(admin, { topic, ...this.#retentionOf(topic.name, topics) });
        if (refusal !== null) throw refusal;
      }
      for (const { error, name } of described) if (error === null) this.#knownSources.add(name);
    } finally {
      await admin.close();
    }
    return retryTopics;
  }

  /** For a run that cannot read the redelivery topic, although an earlier version of its program may have. */
  async warnOfUnreadLetters(): Promise<void> {
    const groupId = this.#groupId;
    const admin = new Admin(this.#options);
    try {
      const topic = redeliveryTopic(groupId);
      const hasUnread = await hasUnreadLetters(admin, groupId).catch((error: unknown) => {
        // This run does not need the topic, so it starts all the same.
        this.#logger.warn({ groupId, error: String(error) }, `it is unknown whether replayed letters wait in ${topic}`);
        return false;
      });
      if (!hasUnread) return;
      const advice = `run \`blum topic replay ${topic} --all-groups\` after truncating what the group has read`;
      this.#logger.warn({ groupId }, `replayed letters wait in ${topic}, which this run cannot read; ${advice}`);
    } finally {
      await admin.close();
    }
  }

  /**
   * Creates the topic through which dead letters return to this group alone. Null if the group has to do without it.
   * A run that does not want it reads it only to return waiting letters to the dead-letter topic.
   */
  async openRedelivery(sources: readonly string[], isWanted: () => boolean): Promise<string | null> {
    const topic = redeliveryTopic(this.#groupId);
    const admin = new Admin(this.#options);
    try {
      if (!isWanted() && !(await hasUnreadLetters(admin, this.#groupId))) return null;
      const wanted = { topic: { name: topic, partitions: 1 }, sources, logger: this.#logger };
      const reason = (await prepareFailureTopic(admin, wanted))?.message ?? (await readRefusal(admin, topic));
      if (reason === null) this.#redelivery = { topic, sources, isWanted };
      else {
        const text = `dead letters cannot be replayed to this group alone: let the worker create and read the topic ${topic}`;
        this.#logger.warn({ groupId: this.#groupId, reason }, text);
      }
    } finally {
      await admin.close();
    }
    return this.#redelivery?.topic ?? null;
  }

  /** Only this group writes to its retry topics. So if they have had messages, the group is not new. */
  async #warnOfLostOffsets(admin: Admin, retryTopics: readonly string[]): Promise<void> {
    if (retryTopics.length === 0) return;
    const groupId = this.#groupId;
    try {
      const places = (await admin.describeTopics([...retryTopics])).flatMap(({ name, partitions }) =>
        partitions.map(({ partition }) => ({ topic: name, partition, spec: "latest" as const })),
      );
      if (places.length === 0 || !(await admin.listOffsets(places)).some(({ offset }) => offset > 0)) return;
      if ((await admin.listGroupOffsets(groupId)).some(({ offset }) => offset >= 0)) return;
      this.#logger.warn(
        { groupId },
        `the group ${groupId} has run before but has no offsets, so messages may be repeated or skipped; if they have expired, raise the brokers' offsets.retention.minutes`,
      );
    } catch (error) {
      this.#logger.info({ groupId, error: thrownMessage(error) }, "the group's offsets could not be checked");
    }
  }

  /** Gives a message from a retry or redelivery topic the timestamp that it had at its first attempt. */
  restoreTimestamp(message: Message): void {
    if (!this.#retryTopics.has(message.topic) && message.topic !== this.#redelivery?.topic) return;
    const value = Number(message.header(originalTimestampHeader)?.toString());
    // An own property hides the getter, so that all other messages need no field for this.
    if (Number.isSafeInteger(value)) Object.defineProperty(message, "timestamp", { value });
  }

  /** When the message may be handled, in milliseconds since 1970; 0: at once. */
  dueMs(message: Message): number {
    return this.#failureOf(message)?.dueMs ?? 0;
  }

  /**
   * Decides what happens to a message after its handler failed, and copies the message to another topic if needed. `attemptsHere`: how often the handler was
   * called since the message was read from its topic. Rejects if the copy is refused.
   */
  async fateOf(message: Message, error: unknown, attemptsHere: number, write?: CopyWriter): Promise<Fate> {
    const failureClass = failureClassOf(error);
    if (failureClass === "configuration") return "stop";
    if (failureClass === "unavailable") return this.#waitAfter(message, error);
    return this.#countAttempt(message, error, attemptsHere, write).catch((failure: unknown) => {
      if (!isUnavailable(failure)) throw failure;
      return this.#waitAfter(message, failure);
    });
  }

  /** What `run` does after a failure. `ask` decides about a message that has no attempt left and no dead-letter topic. */
  async decide(
    message: Message,
    error: unknown,
    attemptsHere: number,
    ask: () => FailureDecision | Promise<FailureDecision> | undefined,
  ): Promise<FailureDecision> {
    const fate = await this.fateOf(message, error, attemptsHere);
    if (fate === "exhausted") return (await ask()) ?? "stop";
    return fate === "done" ? "skip" : fate;
  }

  /** Writes a message to the dead-letter topic, whatever attempts it has left. */
  setAside(message: Message, error: unknown, attempts: number): Promise<Fate> {
    return this.#sendLetter(message, { from: message, attempts, error, dueMs: null }).catch((failure: unknown) => {
      if (!isUnavailable(failure)) throw failure;
      return this.#waitAfter(message, failure);
    });
  }

  #waitAfter(message: Message, error: unknown): Fate {
    const { offset, partition, topic } = message;
    const waits = this.#waits.get(message) ?? 0;
    this.#waits.set(message, waits + 1);
    const fields = { topic, partition, offset, error: thrownMessage(error) };
    // One line for each message is enough, because thousands of them may wait for hours.
    if (waits === 0) this.#logger.warn(fields, "another system is unavailable, so a message waits until it is back");
    return { retryAfterMs: outageDelayMs(waits) };
  }

  async #countAttempt(message: Message, error: unknown, attemptsHere: number, write?: CopyWriter): Promise<Fate> {
    const { topic } = message;
    const waits = this.#waits.get(message) ?? 0;
    const retry = this.#retry;
    const before = this.#failureOf(message);
    // A redelivered message of a topic that this member does not read keeps its origin, for the next replay.
    const isStray = before === null && topic === this.#redelivery?.topic;
    const from = (isStray ? failureOrigin(message) : before) ?? message;
    const attempts = (before?.attempts ?? 0) + attemptsHere - waits;
    const isFinal = isStray || error instanceof RedeliveryRefused;
    if (!isFinal && attempts < retry.attempts && (await retry.isRetriable(error))) {
      const delayMs = delayAfter(retry, attempts);
      if (!retry.hasTopics) return { retryAfterMs: delayMs };
      const names = this.#retryTopicsOf(from.topic);
      const name = names[Math.min(attempts, names.length) - 1]!;
      await this.#send(name, message, { from, attempts, error, dueMs: this.#wallMs() + delayMs }, write);
      return "done";
    }
    return this.#sendLetter(message, { from, attempts, error, dueMs: null }, write);
  }

  async #sendLetter(message: Message, failure: Omit<Failure, "groupId">, write?: CopyWriter): Promise<Fate> {
    const { offset, partition, topic } = message;
    const retry = this.#retry;
    // A subscription may include the dead-letter topic. A copy of a dead letter would then be read and copied for ever.
    if (retry.deadLetter === null || retry.deadLetter === message.topic) return "exhausted";
    await this.#send(retry.deadLetter, message, failure, write);
    // The error may quote the record, so it is only in the dead letter's headers.
    const text = `a message has failed, and was written to the dead-letter topic ${retry.deadLetter}`;
    this.#logger.warn({ topic, partition, offset, attempts: failure.attempts }, text);
    return "done";
  }

  async close(): Promise<void> {
    await this.#producers.close();
  }

  /** The failure headers of a message in this group's retry or redelivery topics; null for other messages. */
  #failureOf(message: Message): FailureOrigin | null {
    if (message.topic === this.#redelivery?.topic) {
      const origin = redeliveredOrigin(message, this.#redelivery.sources);
      return origin && { ...origin, attempts: 0, dueMs: 0 };
    }
    const where = this.#retryTopics.get(message.topic);
    const reported = where === undefined ? null : failureOrigin(message);
    if (where === undefined || reported === null) return null;
    const { attempts: attemptsMax, delays } = this.#retry;
    const { number, topic } = where;
    return {
      ...reported,
      topic,
      attempts: Math.max(number, Math.min(reported.attempts, attemptsMax - 1)),
      dueMs: Math.min(reported.dueMs, this.#wallMs() + delays[number - 1]!),
    };
  }

  /** A retry topic must also keep a message well beyond its delay. */
  #retentionOf(name: string, subscribed: readonly string[]) {
    const logger = this.#logger;
    const where = this.#retryTopics.get(name);
    if (where === undefined) return { logger, sources: subscribed };
    return { logger, sources: [where.topic], retentionMsMin: Math.ceil(2 * this.#retry.delays[where.number - 1]!) };
  }

  /** For a source that `open` did not know: a pattern has selected it, or it was created later. */
  async #retain(name: string, source: string): Promise<void> {
    const admin = new Admin(this.#options);
    try {
      await retainFailedRecords(admin, { topic: { name }, ...this.#retentionOf(name, [source]) });
    } finally {
      await admin.close();
    }
  }

  async #mayFitSoon(message: Message, topic: string, source: string): Promise<boolean> {
    const refusals = this.#sizeRefusals.get(message) ?? 0;
    this.#sizeRefusals.set(message, refusals + 1);
    if (refusals > 0) return refusals < sizeRefusalsMax;
    const admin = new Admin(this.#options);
    try {
      return await raiseSizeLimit(admin, topic, [source]);
    } finally {
      await admin.close();
    }
  }

  #retryTopicsOf(topic: string): string[] {
    return this.#retry.delays.map((_, at) => `${topic}.${this.#groupId}.retry-${at + 1}`);
  }

  async #send(topic: string, message: Message, failure: Omit<Failure, "groupId">, write?: CopyWriter): Promise<void> {
    const source = (this.#failureOf(message) ?? message).topic;
    if (!this.#knownSources.has(source)) {
      const pair = `${topic} ${source}`;
      if (!this.#retained.has(pair)) this.#retained.set(pair, this.#retain(topic, source));
      await this.#retained.get(pair);
    }
    const isRedeliverable = this.#redelivery?.isWanted() === true;
    const headers = failureHeaders(message, { ...failure, groupId: this.#groupId, isRedeliverable });
    const record = { topic, key: message.key, value: message.value, headers };
    if (await write?.(record)) return;
    if (write !== undefined)
      this.#logger.warn(
        { groupId: this.#groupId, topic, offset: message.offset },
        "a failed message is larger than requestBytesMax, so its copy is written outside of the transaction, and a crash can repeat it",
      );
    try {
      await this.#producers.for([message]).send(record);
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      if (isTooLarge(error) && (await this.#mayFitSoon(message, topic, source)))
        throw withFailureClass(new Error(`${topic} does not accept a record of this size yet`), "unavailable");
      const where = `${message.topic}-${message.partition} offset ${message.offset}`;
      throw new KafkaError({
        ...error,
        message: `${where} could not be written to ${topic}: ${error.message}`,
        cause: error,
      });
    }
  }
}
