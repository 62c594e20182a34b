// One run of a consumer, from joining its group to leaving it. It polls the consumer of Blumfeld's client all the time, so that the member stays in the group
// however long a handler takes. A partition is paused while a handler works on its batch or the batch waits for a handler.
//
//   poll → a batch for each partition → `partitionsConsumedConcurrently` handlers → offsets resolved → committed
//
// If a handler fails, its partition goes back to the first unresolved message, and no handler is started for a while. After `retries` failures at the same
// offset the run ends and calls `onCrash`.

import type { Consumer as Client, Message, RebalanceEvent } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import { topicPartitionKey } from "@blumfeld/core/model";
import { isRebalancing, singleError } from "../base/client-errors.ts";
import { type Deferred, deferred } from "../base/deferred.ts";
import type { Instrumentation } from "../base/instrumentation.ts";
import type { ResolvedRetry } from "../base/retry.ts";
import type { ConsumerRunConfig } from "../types/consumer.ts";
import type { Logger } from "../types/logger.ts";
import type { Offsets, TopicPartition } from "../types/metadata.ts";
import { Batch } from "./batch.ts";
import { Commits } from "./commits.ts";
import { consumerEvents } from "./events.ts";
import { Failures } from "./failures.ts";
import { type HandlerContext, handleBatch, handleMessages, type Work } from "./handlers.ts";
import { byTopic, type NextOffset, ResolvedOffsets } from "./offsets.ts";
import type { Pauses } from "./pauses.ts";
import { earliestOffset, latestOffset, type Seeks } from "./seeks.ts";

export interface RunParts {
  readonly client: Client;
  readonly config: ConsumerRunConfig;
  readonly groupId: string;
  /** Subscribed topics. `fromBeginning`: true to start at the beginning of a partition without a committed offset, false to start at its end. */
  readonly topics: ReadonlyMap<string, { readonly fromBeginning: boolean }>;
  /**
   * Where the consumer of Blumfeld's client starts in a partition without a committed offset: at the beginning (true) or at the end (false). `#begin` handles
   * topics whose `fromBeginning` differs from this.
   */
  readonly isFromBeginning: boolean;
  readonly heartbeatInterval: number;
  readonly retry: ResolvedRetry;
  readonly pauses: Pauses;
  readonly seeks: Seeks;
  readonly events: Instrumentation;
  readonly logger: Logger;
  /** Called after the run has ended because of an error. */
  onCrash(error: Error): void;
}

/**
 * For each of the `partitionsConsumedConcurrently` handlers, this many batches may wait. When the waiting batches of all handlers together reach their limit,
 * all partitions are paused.
 */
const waitingPerHandler = 1;

export class ConsumerRun implements HandlerContext {
  isRunning = true;
  readonly #parts: RunParts;
  readonly #concurrency: number;
  readonly #offsets = new ResolvedOffsets();
  readonly #commits: Commits;
  /** The current batch of each partition. A partition has at most one. */
  readonly #works = new Map<string, Work>();
  readonly #waiting: Work[] = [];
  readonly #held = new Set<string>();
  /** Revoked partitions. Nothing is read from them until they are assigned again. */
  readonly #leaving = new Set<string>();
  /** Partitions whose start offset is not known yet. Nothing is read from them until then. */
  readonly #beginning = new Set<string>();
  readonly #stopping = new AbortController();
  readonly #joined = deferred();
  readonly #failures: Failures;
  #busy = 0;
  #changed: Deferred = deferred();
  #retryTimer: NodeJS.Timeout | null = null;
  #failure: Error | null = null;
  #ended: Promise<void> = Promise.resolve();
  #joinStartedMs = Date.now();
  #lastHeartbeatMs = 0;

  constructor(parts: RunParts) {
    this.#parts = parts;
    this.#concurrency = Math.max(1, parts.config.partitionsConsumedConcurrently ?? 1);
    this.#failures = new Failures(parts.retry);
    this.#commits = new Commits(parts, this.#offsets);
  }

  /** Joins the group and starts to poll. Resolves when this member has its partitions or the run has ended. */
  start(): Promise<void> {
    this.#parts.client.subscribe([...this.#parts.topics.keys()], {
      onAssigned: (partitions) => this.#onAssigned(partitions),
      onRevoked: (partitions) => this.#onRevoked(partitions, false),
      onLost: (partitions) => this.#onRevoked(partitions, true),
      onRebalance: (event) => this.#onRebalance(event),
    });
    this.#ended = this.#loop();
    return this.#joined.promise;
  }

  /** Waits for the running handlers, commits their offsets, then leaves the group. */
  async stop(): Promise<void> {
    this.isRunning = false;
    this.#stopping.abort();
    if (this.#retryTimer !== null) clearTimeout(this.#retryTimer);
    await this.#ended;
  }

  // --- called by handlers -----------------------------------------------------------------------

  resolve(offset: NextOffset): void {
    this.#offsets.resolve(offset);
  }

  uncommitted() {
    return byTopic(this.#offsets.uncommitted());
  }

  commit({ topics }: Offsets): Promise<void> {
    return this.#commits.send(
      topics.flatMap(({ partitions, topic }) =>
        partitions.map(({ offset, partition, ...more }) => {
          const { metadata } = more as { metadata?: string | null };
          return { topic, partition, offset: Number(offset), ...(metadata == null ? {} : { metadata }) };
        }),
      ),
    );
  }

  commitIfDue(): Promise<void> | null {
    return this.#commits.resolvedIfDue();
  }

  pause({ partition, topic }: TopicPartition): () => void {
    const where = [{ topic, partitions: [partition] }];
    this.#parts.pauses.pause(where);
    return () => {
      this.#parts.pauses.resume(where, this.#parts.client.assignment());
      this.hold();
    };
  }

  isPaused(where: TopicPartition): boolean {
    return this.#parts.pauses.has(where);
  }

  // --- pauses and seeks -------------------------------------------------------------------------

  /**
   * Pauses the partitions that may not be read now, for example because a handler is still working on their messages or the program has paused them, and
   * resumes the others.
   */
  hold(): void {
    const { client, pauses, topics } = this.#parts;
    const isFull = this.#retryTimer !== null || this.#waiting.length >= this.#concurrency * waitingPerHandler;
    const toHold: TopicPartition[] = [];
    const toFree: TopicPartition[] = [];
    for (const where of client.assignment()) {
      const key = keyOf(where);
      const isHeld =
        isFull ||
        this.#works.has(key) ||
        this.#leaving.has(key) ||
        this.#beginning.has(key) ||
        pauses.has(where) ||
        !topics.has(where.topic);
      if (isHeld === this.#held.has(key)) continue;
      if (isHeld) this.#held.add(key);
      else this.#held.delete(key);
      (isHeld ? toHold : toFree).push(where);
    }
    if (toHold.length > 0) client.pause(toHold);
    if (toFree.length > 0) client.resume(toFree);
  }

  /** Carries out the program's seeks for assigned partitions. If a partition's handler is running, the seek waits until the handler is done. */
  applySeeks(): void {
    const { client, seeks } = this.#parts;
    for (const where of client.assignment()) {
      const key = keyOf(where);
      if (!seeks.has(where)) continue;
      const work = this.#works.get(key);
      if (work?.isRunning === true) {
        work.isSought = true;
        continue;
      }
      if (work !== undefined) this.#drop(work);
      const offset = seeks.take(where)!;
      this.#offsets.forget([where]);
      if (offset === latestOffset) client.seekToEnd([where]);
      else if (offset === earliestOffset) client.seekToBeginning([where]);
      else {
        client.seek(where, offset);
        // The new offset counts as resolved, so it is committed, as in kafkajs. If the partition moves to another member, that member starts at this offset.
        this.#offsets.resolve({ ...where, offset });
      }
    }
    this.hold();
  }

  #onAssigned(partitions: readonly TopicPartition[]): void {
    const { isFromBeginning, topics } = this.#parts;
    for (const where of partitions) this.#leaving.delete(keyOf(where));
    const others = partitions.filter(({ topic }) => (topics.get(topic)?.fromBeginning ?? false) !== isFromBeginning);
    if (others.length > 0) void this.#begin(others);
    this.applySeeks();
  }

  /**
   * Sets where reading begins in the partitions `others`. The client has a single setting for partitions without a committed offset, `isFromBeginning`, but the
   * topics of these partitions have the opposite `fromBeginning`. Nothing is read from `others` until the coordinator has returned their committed offsets. The
   * rebalance does not wait for that, because the coordinator may answer only when an open transaction has ended.
   */
  async #begin(others: readonly TopicPartition[]): Promise<void> {
    const { client, isFromBeginning, seeks } = this.#parts;
    for (const where of others) this.#beginning.add(keyOf(where));
    try {
      const committed = await client.committed(others, { signal: this.#stopping.signal });
      const assigned = new Set(client.assignment().map(keyOf));
      const unknown = others.filter(
        (where, index) =>
          committed[index] === null &&
          assigned.has(keyOf(where)) &&
          !seeks.has(where) &&
          this.#offsets.next(where) === null,
      );
      if (isFromBeginning) client.seekToEnd(unknown);
      else client.seekToBeginning(unknown);
    } catch (error) {
      if (!this.isRunning) return;
      if ((error as { retriable?: boolean }).retriable === true) {
        // The client gives up at once if its next backoff would outlast the call's timeout, so wait here.
        await new Promise((resolve) => setTimeout(resolve, this.#parts.retry.initialRetryTime).unref());
        return this.isRunning ? this.#begin(others) : undefined;
      }
      this.#fail(singleError(error));
    }
    for (const where of others) this.#beginning.delete(keyOf(where));
    this.hold();
  }

  async #onRevoked(partitions: readonly TopicPartition[], isLost: boolean): Promise<void> {
    const { client, events, groupId } = this.#parts;
    this.#joinStartedMs = Date.now();
    // The client also gives up its partitions when it is closed, which kafkajs does not report as a rebalance.
    if (this.isRunning) events.emit(consumerEvents.REBALANCING, { groupId, memberId: client.groupMetadata().memberId });
    for (const where of partitions) this.#leaving.add(keyOf(where));
    const works = partitions.flatMap((where) => this.#works.get(keyOf(where)) ?? []);
    for (const work of works) {
      work.isRevoked = true;
      work.isLost = isLost;
      if (!work.isRunning) this.#drop(work);
    }
    // Another member may own lost partitions already, so there is nothing to wait for and nothing to commit.
    while (!isLost && works.some((work) => this.#works.get(keyOf(work.batch)) === work)) await this.#changed.promise;
    if (!isLost) await this.#commits.resolved();
    this.#offsets.forget(partitions);
    for (const where of partitions) this.#held.delete(keyOf(where));
  }

  #onRebalance({ assignor, leaderId, memberId, owned }: RebalanceEvent): void {
    const { events, groupId, logger, topics } = this.#parts;
    const memberAssignment: { [topic: string]: number[] } = {};
    for (const { partition, topic } of owned)
      if (topics.has(topic)) memberAssignment[topic] = [...(memberAssignment[topic] ?? []), partition];
    const payload = {
      groupId,
      memberId,
      leaderId: leaderId ?? "",
      isLeader: leaderId === memberId,
      memberAssignment,
      groupProtocol: assignor ?? "",
      duration: Date.now() - this.#joinStartedMs,
    };
    this.#reportUnsubscribed(owned, memberId);
    events.emit(consumerEvents.GROUP_JOIN, payload);
    logger.info("Consumer has joined the group", payload);
    this.#joined.resolve();
  }

  /**
   * Reports partitions of topics that this member has not subscribed to, by an instrumentation event and in the log. Some group leaders assign such partitions
   * while the subscriptions in a group change.
   */
  #reportUnsubscribed(owned: readonly TopicPartition[], memberId: string): void {
    const { client, events, groupId, logger, topics } = this.#parts;
    const assignedTopics = [...new Set(owned.map(({ topic }) => topic))];
    const topicsNotSubscribed = assignedTopics.filter((topic) => !topics.has(topic));
    if (topicsNotSubscribed.length === 0) return;
    const { generation } = client.groupMetadata();
    const payload = {
      groupId,
      generationId: generation,
      memberId,
      assignedTopics,
      topicsNotSubscribed,
      topicsSubscribed: [...topics.keys()],
    };
    events.emit(consumerEvents.RECEIVED_UNSUBSCRIBED_TOPICS, payload);
    logger.warn("Partitions of topics that this consumer has not subscribed to are ignored", payload);
  }

  // --- polling ----------------------------------------------------------------------------------

  async #loop(): Promise<void> {
    const { client, heartbeatInterval } = this.#parts;
    while (this.isRunning && this.#failure === null) {
      this.hold();
      try {
        const messages = await client.poll(heartbeatInterval, { signal: this.#stopping.signal });
        this.#beat();
        if (this.isRunning) this.#take(messages);
      } catch (error) {
        if (this.isRunning && this.#failure === null) this.#fail(singleError(error));
      }
      // If a partition has only transaction markers to read, its position moves on without any message. No handler runs then, so such offsets are committed
      // here.
      if (this.#busy === 0) await this.#commits.resolved();
    }
    await this.#end();
  }

  async #end(): Promise<void> {
    const { client, onCrash } = this.#parts;
    this.isRunning = false;
    while (this.#busy > 0) await this.#changed.promise;
    await this.#commits.resolved();
    await client.close();
    this.#joined.resolve();
    if (this.#failure !== null) onCrash(this.#failure);
  }

  /** Emits a heartbeat event if one is due. Programs for kafkajs use these events to check that the consumer is alive. */
  #beat(): void {
    const { client, events, groupId, heartbeatInterval } = this.#parts;
    const nowMs = Date.now();
    const { generation, memberId } = client.groupMetadata();
    if (memberId === "" || nowMs < this.#lastHeartbeatMs + heartbeatInterval) return;
    this.#lastHeartbeatMs = nowMs;
    events.emit(consumerEvents.HEARTBEAT, { groupId, memberId, groupGenerationId: generation });
  }

  #take(messages: readonly Message[]): void {
    const { client, seeks } = this.#parts;
    const byPartition = groupBy(messages, keyOf);
    for (const { offset: position, partition, topic } of client.positions()) {
      const where = { topic, partition };
      const key = keyOf(where);
      const list = byPartition.get(key);
      if (seeks.has(where) || this.#leaving.has(key) || this.#beginning.has(key)) continue;
      if (this.#works.has(key)) {
        // The partition was lost and assigned again while a handler was still working on an earlier batch of it. The new messages have to wait for that
        // handler. So go back to the first of them, and read them again later.
        if (list !== undefined) client.seek(where, list[0]!.offset);
        continue;
      }
      this.#offsets.begin({ ...where, offset: list?.[0]?.offset ?? position });
      if (list === undefined) {
        if (position > this.#offsets.next(where)!) this.#offsets.resolve({ ...where, offset: position });
        continue;
      }
      const batch = new Batch(list, position, client.progress(where)?.highWatermark ?? position);
      const work = { batch, isRunning: false, isSought: false, isRevoked: false, isLost: false, isCutShort: false };
      this.#works.set(key, work);
      this.#waiting.push(work);
    }
    this.applySeeks();
    this.#startNext();
  }

  #startNext(): void {
    while (this.isRunning && this.#retryTimer === null && this.#busy < this.#concurrency && this.#waiting.length > 0) {
      const work = this.#waiting.shift()!;
      work.isRunning = true;
      this.#busy++;
      void this.#process(work);
    }
  }

  async #process(work: Work): Promise<void> {
    const { config, events } = this.#parts;
    const startedMs = Date.now();
    const facts = work.batch.facts();
    events.emit(consumerEvents.START_BATCH_PROCESS, facts);
    try {
      if (config.eachMessage != null) await handleMessages(work, config.eachMessage, this);
      else if (config.eachBatch != null) await handleBatch(work, config, this);
      else this.resolve({ ...whereOf(work.batch), offset: work.batch.nextOffset });
      events.emit(consumerEvents.END_BATCH_PROCESS, { ...facts, duration: Date.now() - startedMs });
      this.#failures.forget(keyOf(work.batch));
    } catch (error) {
      if (!isRebalancing(error)) this.#fail(error, work);
    }
    if (!work.isRevoked) await this.#commits.resolved();
    this.#busy--;
    this.#leave(work);
  }

  /** Ends the handling of a batch. The partition continues at the first unresolved offset, so messages that the handler has skipped are delivered again. */
  #leave(work: Work): void {
    const { client, seeks } = this.#parts;
    const { batch } = work;
    const where = whereOf(batch);
    this.#works.delete(keyOf(where));
    if (!work.isRevoked && !seeks.has(where)) {
      const next = this.#offsets.next(where) ?? Number(batch.firstOffset());
      if (next !== batch.nextOffset) client.seek(where, next);
    }
    this.applySeeks();
    this.#startNext();
    this.#notify();
  }

  #drop(work: Work): void {
    this.#works.delete(keyOf(work.batch));
    const at = this.#waiting.indexOf(work);
    if (at >= 0) this.#waiting.splice(at, 1);
  }

  #notify(): void {
    const { resolve } = this.#changed;
    this.#changed = deferred();
    resolve();
  }

  // --- failures ---------------------------------------------------------------------------------

  #fail(thrown: unknown, work?: Work): void {
    const error = thrown instanceof Error ? thrown : new Error(String(thrown));
    const place = work === undefined ? null : this.#offsets.next(work.batch);
    const consequence = this.#failures.add(work === undefined ? "" : keyOf(work.batch), place, error);
    this.#parts.logger.error(work === undefined ? error.message : `A handler failed: ${error.message}`, {
      ...(work === undefined ? {} : { ...whereOf(work.batch), offset: place }),
      ...("crash" in consequence ? {} : consequence),
      stack: error.stack,
    });
    if ("crash" in consequence) {
      this.#crash(consequence.crash);
      return;
    }
    if (this.#retryTimer !== null) return;
    this.#retryTimer = setTimeout(() => {
      this.#retryTimer = null;
      this.hold();
      this.#startNext();
    }, consequence.retryAfterMs);
  }

  #crash(error: Error): void {
    this.#failure ??= error;
    this.#stopping.abort();
  }
}

function keyOf({ partition, topic }: TopicPartition): string {
  return topicPartitionKey(topic, partition);
}

function whereOf({ partition, topic }: TopicPartition): TopicPartition {
  return { topic, partition };
}
