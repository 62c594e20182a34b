// One run of a consumer, from joining its group to leaving it. It polls the consumer of Blumfeld's client all the time, so that the member stays in the group
// however long a handler takes. A partition is paused while a handler works on its batch or the batch waits for a handler.
//
//   poll → a batch for each partition → `partitionsConsumedConcurrently` handlers → offsets resolved → committed
//
// If a handler fails, its partition goes back to the first unresolved message, and no handler is started for a while. After `retries` failures at the same
// offset the run ends and calls `onCrash`.

import type { GroupMetadata, Message } from "@blumfeld/client";
import { CallbackScope, groupBy } from "@blumfeld/core/base";
import { isRebalancing, singleError } from "../base/client-errors.ts";
import { deferred } from "../base/deferred.ts";
import type { Offsets, TopicPartition } from "../types/metadata.ts";
import { Batch } from "./batch.ts";
import { Commits } from "./commits.ts";
import { consumerEvents } from "./events.ts";
import { Failures } from "./failures.ts";
import { type HandlerContext, handleBatch, handleMessages, type Work } from "./handlers.ts";
import type { LocalMember } from "./local-members.ts";
import { MemberEvents } from "./member-events.ts";
import { byTopic, keyOf, type NextOffset, ResolvedOffsets, whereOf } from "./offsets.ts";
import type { RunParts } from "./run-parts.ts";
import { earliestOffset, latestOffset } from "./seeks.ts";
import { Starts } from "./starts.ts";
import { Works } from "./works.ts";

/**
 * For each of the `partitionsConsumedConcurrently` handlers, this many batches may wait. When the waiting batches of all handlers together reach their limit,
 * all partitions are paused.
 */
const waitingPerHandler = 1;
/** The part of `rebalanceTimeout` that a rebalance waits for handlers. The rest is left to commit and to join again. */
const handlersShare = 0.9;

export class ConsumerRun implements HandlerContext, LocalMember {
  isRunning = true;
  isClosed = false;
  readonly #parts: RunParts;
  readonly #concurrency: number;
  readonly #offsets = new ResolvedOffsets();
  readonly #commits: Commits;
  readonly #works: Works;
  readonly #starts: Starts;
  readonly #memberEvents: MemberEvents;
  readonly #held = new Set<string>();
  /** Revoked partitions. Nothing is read from them until they are assigned again. */
  readonly #leaving = new Set<string>();
  readonly #scope = new CallbackScope("kafkajsHandler");
  readonly #stopping = new AbortController();
  readonly #joined = deferred();
  readonly #failures: Failures;
  #retryTimer: NodeJS.Timeout | null = null;
  #failure: Error | null = null;
  #ended: Promise<void> = Promise.resolve();

  constructor(parts: RunParts) {
    this.#parts = parts;
    this.#concurrency = parts.config.partitionsConsumedConcurrently ?? 1;
    this.#failures = new Failures(parts.retry);
    this.#commits = new Commits(parts, this.#offsets);
    this.#starts = new Starts(parts, this.#offsets);
    this.#works = new Works(parts.logger);
    this.#memberEvents = new MemberEvents(parts);
  }

  /** Joins the group and starts to poll. Resolves when this member has its partitions or the run has ended. */
  start(): Promise<void> {
    this.#parts.client.subscribe([...this.#parts.topics.keys()], {
      onAssigned: (partitions) => this.#onAssigned(partitions),
      onRevoked: (partitions) => this.#onRevoked(partitions, false),
      onLost: (partitions) => this.#onRevoked(partitions, true),
      onRebalance: (event) => {
        this.#parts.members.add(this);
        this.#memberEvents.onJoined(event);
        this.#joined.resolve();
      },
    });
    this.#ended = this.#loop();
    return this.#joined.promise;
  }

  /** Waits for the running handlers, commits their offsets, then leaves the group. */
  stop(): Promise<void> {
    this.isRunning = false;
    this.#stopping.abort();
    if (this.#retryTimer !== null) clearTimeout(this.#retryTimer);
    return this.#ended;
  }

  // --- for transactions -------------------------------------------------------------------------

  get groupId(): string {
    return this.#parts.groupId;
  }

  get isInHandler(): boolean {
    return this.#scope.isInside;
  }

  isHandling(where: TopicPartition): boolean {
    return this.#works.of(where)?.isRunning === true;
  }

  isAssigned(where: TopicPartition): boolean {
    return this.#parts.client.assignment().some((one) => keyOf(one) === keyOf(where));
  }

  checkOwner(partitions: readonly TopicPartition[]): void {
    this.#works.checkOwner(partitions);
  }

  groupMetadata(): GroupMetadata {
    return this.#parts.client.groupMetadata();
  }

  // --- called by handlers -----------------------------------------------------------------------

  resolve(offset: NextOffset): void {
    this.#offsets.resolve(offset);
  }

  uncommitted() {
    return byTopic(this.#offsets.uncommitted());
  }

  async commit({ topics }: Offsets): Promise<void> {
    const offsets = topics.flatMap(({ partitions, topic }) =>
      partitions.map(({ offset, partition, ...more }) => {
        const { metadata } = more as { metadata?: string | null };
        return {
          topic,
          partition: Number(partition),
          offset: Number(offset),
          ...(metadata == null ? {} : { metadata }),
        };
      }),
    );
    this.checkOwner(offsets);
    await this.#commits.send(offsets);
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
    if (this.isClosed) return;
    const { client, pauses, topics } = this.#parts;
    const isFull = this.#retryTimer !== null || this.#works.waitingCount >= this.#concurrency * waitingPerHandler;
    const toHold: TopicPartition[] = [];
    const toFree: TopicPartition[] = [];
    for (const where of client.assignment()) {
      const key = keyOf(where);
      const isHeld =
        isFull ||
        this.#works.of(where) !== undefined ||
        this.#leaving.has(key) ||
        this.#starts.isUnknown(where) ||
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
    if (this.isClosed) return;
    const { client, seeks } = this.#parts;
    for (const where of client.assignment()) {
      if (!seeks.has(where)) continue;
      const work = this.#works.of(where);
      if (work?.isRunning === true) {
        work.isSought = true;
        continue;
      }
      if (work !== undefined) this.#works.remove(work);
      const offset = seeks.take(where)!;
      this.#starts.skip(where);
      this.#offsets.forget([where]);
      this.#offsets.expect({ ...where, offset: -1 });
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
    for (const where of partitions) this.#leaving.delete(keyOf(where));
    if (!this.isRunning) return;
    const fromEnd = partitions.filter(({ topic }) => this.#parts.topics.get(topic)?.fromBeginning === false);
    this.#starts.find(fromEnd).then(
      () => this.hold(),
      (error: unknown) => this.#crash(singleError(error)),
    );
    this.applySeeks();
  }

  async #onRevoked(partitions: readonly TopicPartition[], isLost: boolean): Promise<void> {
    // The client also gives up its partitions when it is closed, which kafkajs does not report as a rebalance.
    if (this.isRunning) this.#memberEvents.onRebalancing();
    this.#starts.cancel();
    for (const where of partitions) this.#leaving.add(keyOf(where));
    const works = partitions.flatMap((where) => this.#works.of(where) ?? []);
    for (const work of works) {
      work.isRevoked = true;
      work.isLost ||= isLost;
      if (!work.isRunning) this.#works.remove(work);
    }
    // Another member may own lost partitions already, so there is nothing to wait for and nothing to commit.
    if (!isLost) {
      const owned = works.filter((work) => !work.isLost);
      await this.#works.settle(owned, this.#parts.rebalanceTimeout * handlersShare);
      await this.#commits.resolved();
    }
    this.#offsets.forget(partitions);
    for (const where of partitions) this.#held.delete(keyOf(where));
  }

  // --- polling ----------------------------------------------------------------------------------

  async #loop(): Promise<void> {
    const { client, heartbeatInterval, rebalanceTimeout } = this.#parts;
    while (this.isRunning) {
      this.#works.reportSlow(rebalanceTimeout);
      this.hold();
      try {
        const messages = await client.poll(heartbeatInterval, { signal: this.#stopping.signal });
        this.#memberEvents.beat();
        if (this.isRunning) this.#take(messages);
      } catch (error) {
        if (this.isRunning) this.#fail(singleError(error));
      }
      // If a partition has only transaction markers to read, its position moves on without any message. No handler runs then, so such offsets are committed
      // here.
      if (this.#works.runningCount === 0) await this.#commits.resolved();
    }
    await this.#end();
  }

  async #end(): Promise<void> {
    const { client, onCrash, rebalanceTimeout } = this.#parts;
    await this.#works.settle(this.#works.all, rebalanceTimeout);
    await this.#commits.resolved();
    this.#starts.cancel();
    this.isClosed = true;
    await client.close();
    this.#leaveMembers();
    this.#joined.resolve();
    if (this.#failure !== null) onCrash(this.#failure);
  }

  #take(messages: readonly Message[]): void {
    const { client, seeks } = this.#parts;
    const byPartition = groupBy(messages, keyOf);
    for (const { offset: position, partition, topic } of client.positions()) {
      const where = { topic, partition };
      const key = keyOf(where);
      const list = byPartition.get(key);
      if (seeks.has(where) || this.#leaving.has(key) || this.#starts.isUnknown(where)) continue;
      if (this.#works.of(where) !== undefined) {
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
      this.#works.add(new Batch(list, position, client.progress(where)?.highWatermark ?? position));
    }
    this.applySeeks();
    this.#startNext();
  }

  #startNext(): void {
    while (this.isRunning && this.#retryTimer === null && this.#works.waitingCount > 0) {
      if (this.#works.runningCount >= this.#concurrency) return;
      void this.#process(this.#works.startNext());
    }
  }

  async #process(work: Work): Promise<void> {
    // The `await` keeps this function in the stack trace, where the scope looks for it.
    const handle = this.#scope.mark(async () => await this.#handle(work));
    try {
      if (!this.isPaused(work.batch)) await handle();
    } catch (error) {
      // The partition's next owner gets the messages of a lost batch again, so its failure is no reason to crash.
      if (work.isLost) this.#parts.logger.warn(`A handler failed after its partition was lost: ${String(error)}`);
      else if (!isOfRebalance(error)) this.#fail(error, work);
    }
    if (!work.isRevoked) await this.#commits.resolved();
    this.#leave(work);
  }

  async #handle(work: Work): Promise<void> {
    const { config, events } = this.#parts;
    const startedMs = Date.now();
    const facts = work.batch.facts();
    events.emit(consumerEvents.START_BATCH_PROCESS, facts);
    if (config.eachMessage != null) await handleMessages(work, config.eachMessage, this);
    else if (config.eachBatch != null) await handleBatch(work, config, this);
    else this.resolve({ ...whereOf(work.batch), offset: work.batch.nextOffset });
    events.emit(consumerEvents.END_BATCH_PROCESS, { ...facts, duration: Date.now() - startedMs });
    this.#failures.forget(keyOf(work.batch));
  }

  /** Ends the handling of a batch. The partition continues at the first unresolved offset, so messages that the handler has skipped are delivered again. */
  #leave(work: Work): void {
    const { client, seeks } = this.#parts;
    const { batch } = work;
    const where = whereOf(batch);
    this.#works.remove(work);
    if (this.isClosed) {
      this.#leaveMembers();
      return;
    }
    if (!work.isRevoked && !seeks.has(where)) {
      const next = this.#offsets.next(where) ?? Number(batch.firstOffset());
      if (next !== batch.nextOffset) client.seek(where, next);
    }
    this.applySeeks();
    this.#startNext();
  }

  /** A handler that outlives its run must still be fenced. */
  #leaveMembers(): void {
    if (this.#works.runningCount === 0) this.#parts.members.delete(this);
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
    if (this.#retryTimer !== null || !this.isRunning) return;
    this.#retryTimer = setTimeout(() => {
      this.#retryTimer = null;
      this.hold();
      this.#startNext();
    }, consequence.retryAfterMs);
  }

  #crash(error: Error): void {
    this.#failure ??= error;
    void this.stop();
  }
}

/** Whether the error only says that the group has moved on, as when the offsets of a transaction are refused. */
function isOfRebalance(error: unknown): boolean {
  return isRebalancing(error) || (error as { type?: unknown } | null)?.type === "UNKNOWN_MEMBER_ID";
}
