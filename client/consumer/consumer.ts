// The consumer's public API: reads assigned partitions by message, by batch or by `poll`.
//
//   const consumer = new Consumer({ bootstrapServers: "localhost:9092", autoOffsetReset: "earliest" });
//   await consumer.assignTopics(["orders"]);
//   for await (const message of consumer) console.log(message.offset, message.valueText());
//
//   const worker = new Consumer({ bootstrapServers, groupId: "billing" });
//   worker.subscribe(["orders"]);
//   for await (const message of worker) await handle(message);   // commits offsets every five seconds, and on close
//
// Use one loop at a time: if two loops read from one consumer, each gets only some of the messages. After a loop has ended, the consumer is still open, and the
// next loop continues with the records that are already fetched. `close` ends running loops.
import { unlessAborted } from "@blumfeld/core/base";
import { topicPartitionKey } from "@blumfeld/core/model";
import { clientError } from "../base/errors.ts";
import { lookUpOffsets, offsetSpecs } from "../base/offset-lookup.ts";
import { type TopicInput, type TopicPartitionInput, topicNameOf } from "../base/records.ts";
import { type Callback, callBack, type WaitOptions } from "../base/waiting.ts";
import { ClusterClient } from "../connection/cluster-client.ts";
import type { TopicInfo } from "../connection/metadata.ts";
import { checkedNumber, clientOptionsOf } from "../connection/options.ts";
import { FailedMessages } from "../retry/failed-messages.ts";
import { ClientMetrics } from "../telemetry/client-metrics.ts";
import { type TelemetryPush, telemetryOf } from "../telemetry/telemetry-push.ts";
import type { AssignedPartition } from "./assigned-partition.ts";
import type { CommittedOffset, GroupMetadata } from "./group/group-offsets.ts";
import { GroupSession, type RebalanceListener } from "./group/group-session.ts";
import type { Subscription } from "./group/subscription.ts";
import { ConsumerInterceptors } from "./interceptors.ts";
import type { Message, MessageBatch, PartitionProgress } from "./message.ts";
import { type ConsumerOptions, type ResolvedConsumerOptions, resolveConsumerOptions } from "./options.ts";
import {
  type OffsetWithEpoch,
  type PartitionOffset,
  PartitionSet,
  type StartAt,
  type Take,
  takeBatch,
  takeMessage,
} from "./partition-set.ts";
import { createReader, type Reader } from "./reader.ts";
import { type RunMessages, Runner, type RunOptions } from "./run.ts";
import { RunRetries } from "./run-retries.ts";
import { checkOffset, checkStartAt } from "./start-at.ts";
import { TurnWatch } from "./turn-watch.ts";

/** A partition to read, and where to start. */
export interface Assignment extends TopicPartitionInput {
  /**
   * Where to start. Default: the partition's current position. A new partition starts at the group's committed offset if there is one, otherwise as
   * `autoOffsetReset` says.
   */
  readonly startAt?: StartAt | OffsetWithEpoch;
}

/** The options of a loop over messages or batches. They decide when the loop ends. */
export interface ReadOptions {
  /** When this signal aborts, the loop ends by throwing the signal's reason. */
  readonly signal?: AbortSignal;
  /**
   * The loop ends when it has reached the given offset in every partition of this list. "end": the end that each partition has when the loop begins. A loop
   * over batches never divides a batch, so its last batch may go beyond the given offset.
   */
  readonly until?: "end" | readonly PartitionOffset[];
}

/** How far the consumer is behind the end of a partition. */
export interface PartitionLag extends TopicPartitionInput {
  /** The offset of the next message. */
  readonly position: number;
  readonly endOffset: number;
  readonly lag: number;
}

/** The offset and timestamp of a message. */
export interface OffsetAndTimestamp extends TopicPartitionInput {
  readonly offset: number;
  readonly timestamp: number;
}

/** Reads topics, alone or as a member of a consumer group. Connects at the first call that needs a broker. */
export class Consumer implements AsyncIterable<Message>, AsyncDisposable {
  readonly #cluster: ClusterClient;
  readonly #given: ConsumerOptions;
  readonly #options: ResolvedConsumerOptions;
  readonly #set: PartitionSet;
  readonly #group: GroupSession | null;
  readonly #turn: TurnWatch;
  readonly #interceptors: ConsumerInterceptors;
  readonly #telemetry: TelemetryPush | null;
  #runner: Runner | null = null;
  #closing: Promise<void> | null = null;

  /** Connects at the first call that needs a broker. Throws KafkaError CLIENT_INVALID_OPTION if an option is invalid. */
  constructor(options: ConsumerOptions) {
    this.#given = options;
    this.#options = resolveConsumerOptions(options);
    const { allowAutoTopicCreation } = this.#options;
    const metrics = new ClientMetrics("consumer");
    this.#cluster = new ClusterClient(
      options,
      { allowAutoTopicCreation, topicIdleMsMax: Number.MAX_SAFE_INTEGER },
      metrics,
    );
    this.#interceptors = new ConsumerInterceptors(options.interceptors ?? [], this.#cluster.context.logger);
    this.#set = new PartitionSet(this.#cluster, this.#options);
    this.#turn = new TurnWatch(this.#cluster.context.clock, this.#cluster.context.timers);
    const { group } = this.#options;
    const set = this.#set;
    this.#group =
      group === null
        ? null
        : new GroupSession(this.#cluster, group, {
            assigned: () => set.all,
            done: () => set.done(),
            add: (partitions) => partitions.map((where) => set.add(where)),
            remove: (partitions) => {
              for (const where of partitions) set.remove(set.get(where));
            },
            start: (partition, committed) => set.startCommitted(partition, committed),
            settle: async (partitions, isLost) =>
              this.#runner?.settle(
                partitions.map((where) => set.get(where)),
                isLost,
              ),
            wake: () => set.wake(),
            notify: (error) => set.notify(error),
            committed: (offsets) => this.#interceptors.onCommit(offsets),
          });
    metrics.gauge("coordinator.assigned.partitions", () => set.all.length);
    this.#telemetry = telemetryOf(this.#cluster, () => this.#group?.labels ?? {});
  }

  /**
   * Subscribes to topics as a member of the group. A pattern must match the whole topic name; the consumer looks for new topics every `metadataAgeMsMax`
   * milliseconds. The consumer joins the group when you ask for messages. Needs `groupId`.
   */
  subscribe(topics: Subscription, listener: RebalanceListener = {}): void {
    this.#checkOpen();
    const group = this.#needGroup("subscribe");
    if (this.#set.all.length > 0 && !group.isSubscribed) {
      throw clientError("CLIENT_INVALID_ARGUMENT", "partitions are assigned manually; call assign([]) first");
    }
    group.subscribe(topics, listener);
  }

  /**
   * Commits these offsets. Without `offsets`, commits the position of every partition, so every message handed out counts as processed. Resolves when the
   * group's coordinator has stored the offsets. Rejects with REBALANCE_IN_PROGRESS, ILLEGAL_GENERATION or UNKNOWN_MEMBER_ID if another member may own the
   * partitions by now.
   */
  commit(
    offsets: readonly CommittedOffset[] | null = null,
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<void> {
    return this.#needGroup("commit").commit(offsets, options.signal);
  }

  /** The same as `commit`, under its name in Kafka's Java client. */
  commitSync(offsets: readonly CommittedOffset[] | null = null, options: WaitOptions = {}): Promise<void> {
    return this.commit(offsets, options);
  }

  /** Commits in the background. The callback gets the result; without a callback a failure is logged. Commits are sent in the order of the calls. */
  commitAsync(
    offsets: readonly CommittedOffset[] | null = null,
    callback: Callback<readonly CommittedOffset[]> = (error) => {
      if (error !== null) this.#cluster.context.logger.warn({ error: String(error) }, "the offsets were not committed");
    },
  ): void {
    const given = offsets ?? this.positions();
    callBack(
      this.commit(given).then(() => given),
      callback,
      this.#cluster.context.logger,
    );
  }

  /** The group's committed offsets, in the order of `partitions`; null for a partition without one. */
  committed(
    partitions: readonly TopicPartitionInput[],
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<(CommittedOffset | null)[]> {
    return this.#needGroup("committed").committed(partitions, options.signal);
  }

  /** The position in each partition that has one, for the `sendOffsets` of a transaction. */
  positions(): CommittedOffset[] {
    return this.#set.done();
  }

  /** This consumer's group membership, for offsets committed in a transaction. The coordinator refuses such offsets once another member owns the partitions. */
  groupMetadata(): GroupMetadata {
    return this.#needGroup("groupMetadata").metadata;
  }

  /**
   * Moves back to the group's committed offsets, for example after an aborted transaction, so that the transaction's messages are read again. Partitions
   * assigned after the call are not moved.
   */
  async seekToCommitted(
    partitions: readonly TopicPartitionInput[] = this.assignment(),
    options: WaitOptions = {},
  ): Promise<void> {
    const assigned = partitions.map((where) => this.#set.get(where));
    for (const partition of assigned) this.#set.restart(partition);
    await unlessAborted(this.#needGroup("seekToCommitted").startFromCommitted(assigned), options.signal);
  }

  /**
   * Replaces the assigned partitions. Partitions that stay assigned keep their position unless `startAt` is given. New ones start at the group's committed
   * offset if there is one, otherwise as `autoOffsetReset` says.
   */
  assign(assignments: readonly Assignment[]): void {
    this.#checkOpen();
    if (this.#group?.isSubscribed === true) {
      throw clientError("CLIENT_INVALID_ARGUMENT", "the consumer is subscribed; its group assigns the partitions");
    }
    for (const { startAt } of assignments) if (startAt !== undefined) checkStartAt(startAt);
    const next = new Set(assignments.map(({ topic, partition }) => topicPartitionKey(topic, partition)));
    for (const partition of this.#set.all) if (!next.has(partition.key)) this.#set.remove(partition);
    const fromCommitted: AssignedPartition[] = [];
    for (const { topic, partition, startAt } of assignments) {
      const known = this.#set.find({ topic, partition });
      const assigned = known ?? this.#set.add({ topic, partition });
      if (startAt !== undefined) this.#set.startAt(assigned, startAt);
      else if (known === undefined && this.#group !== null) fromCommitted.push(assigned);
      else if (known === undefined) this.#set.startByPolicy(assigned);
    }
    void this.#group?.startAssigned(fromCommitted);
    this.#set.fetcher.schedule();
  }

  /** Assigns all partitions of these topics, and resolves with them. */
  async assignTopics(
    topics: readonly TopicInput[],
    startAt?: StartAt,
    options: WaitOptions = {},
  ): Promise<TopicPartitionInput[]> {
    const assignments: Assignment[] = [];
    for (const topic of topics.map(topicNameOf)) {
      const partitions = await this.partitionsFor(topic, options);
      for (const { partition } of partitions) assignments.push({ topic, partition, startAt });
    }
    this.assign(assignments);
    return assignments.map(({ topic, partition }) => ({ topic, partition }));
  }

  /** The partitions that are assigned now. */
  assignment(): TopicPartitionInput[] {
    return this.#set.all.map(({ topic, partition }) => ({ topic, partition }));
  }

  /**
   * Moves to `offset`: the next message handed out is the one at this offset, or the first one after it. Fetched records are dropped. `leaderEpoch` is the
   * epoch of the record before `offset`, as `positions()` returns it. With it, the consumer notices if an election has truncated the log below `offset`.
   */
  seek(where: TopicPartitionInput, offset: number, options: { readonly leaderEpoch?: number } = {}): void {
    const place = { offset, leaderEpoch: options.leaderEpoch };
    checkOffset(place);
    this.#set.startAt(this.#set.get(where), place);
    this.#set.fetcher.schedule();
  }

  /** Moves to the first message of each partition. */
  seekToBeginning(partitions: readonly TopicPartitionInput[] = this.assignment()): void {
    for (const where of partitions) this.#set.startAt(this.#set.get(where), "beginning");
    this.#set.fetcher.schedule();
  }

  /** Moves to the end of each partition: only new messages are read. */
  seekToEnd(partitions: readonly TopicPartitionInput[] = this.assignment()): void {
    for (const where of partitions) this.#set.startAt(this.#set.get(where), "end");
    this.#set.fetcher.schedule();
  }

  /** Moves to the first message at or after `timestamp`, or to the end if there is none. Resolves when the positions are known. */
  async seekToTimestamp(
    timestamp: number,
    partitions: readonly TopicPartitionInput[] = this.assignment(),
    options: WaitOptions = {},
  ): Promise<void> {
    checkStartAt({ timestamp });
    for (const where of partitions) this.#set.startAt(this.#set.get(where), { timestamp });
    this.#set.fetcher.schedule();
    await Promise.all(partitions.map((where) => this.position(where, options)));
  }

  /** The offset of the next message. Waits if it still has to be looked up, and rejects if the partition is revoked meanwhile. */
  async position(where: TopicPartitionInput, options: { readonly signal?: AbortSignal } = {}): Promise<number> {
    while (this.#set.get(where).position < 0) {
      this.#set.throwError();
      this.#checkOpen();
      await this.#set.woken(options.signal);
    }
    return this.#set.get(where).position;
  }

  /** Stops fetching these partitions and handing out their messages until `resume`. Fetched records are kept. */
  pause(partitions: readonly TopicPartitionInput[] = this.assignment()): void {
    for (const where of partitions) this.#set.get(where).isPaused = true;
  }

  /** Continues reading paused partitions. */
  resume(partitions: readonly TopicPartitionInput[] = this.assignment()): void {
    for (const where of partitions) this.#set.get(where).isPaused = false;
    this.#set.wake();
    this.#set.fetcher.schedule();
  }

  /** The paused partitions. */
  paused(): TopicPartitionInput[] {
    return this.#set.all.filter(({ isPaused }) => isPaused).map(({ topic, partition }) => ({ topic, partition }));
  }

  /** The first available offset of each partition. */
  beginningOffsets(partitions: readonly TopicPartitionInput[], options: WaitOptions = {}): Promise<PartitionOffset[]> {
    return this.#set.offsets(partitions, offsetSpecs.earliest, options.signal);
  }

  /** The end offset of each partition; with read_committed, the last stable offset. */
  endOffsets(partitions: readonly TopicPartitionInput[], options: WaitOptions = {}): Promise<PartitionOffset[]> {
    return this.#set.offsets(partitions, offsetSpecs.latest, options.signal);
  }

  /**
   * Looks up the first message at or after the given timestamp in each partition. The results have the order of `questions`; null if there is no such message.
   */
  async offsetsForTimes(
    questions: readonly (TopicPartitionInput & { readonly timestamp: number })[],
    { signal }: WaitOptions = {},
  ): Promise<(OffsetAndTimestamp | null)[]> {
    const { isReadCommitted } = this.#options;
    const answers = await lookUpOffsets(this.#cluster, questions, { isReadCommitted, signal });
    return answers.map(({ topic, partition, offset, timestamp }) =>
      offset < 0 ? null : { topic, partition, offset, timestamp },
    );
  }

  /** The partition's high watermark, last stable offset and log start offset as of the last fetch; null before the first fetch. */
  progress(where: TopicPartitionInput): PartitionProgress | null {
    return this.#set.get(where).progress;
  }

  /**
   * How far the consumer is behind the end of each partition, as of the last fetches. Sends no request. Partitions that have not been fetched yet are left out.
   * With read_committed the end is the last stable offset.
   */
  lags(): PartitionLag[] {
    return this.#set.all.flatMap(({ partition, position, progress, topic }) => {
      if (progress === null || position < 0) return [];
      const endOffset = this.#options.isReadCommitted ? progress.lastStableOffset : progress.highWatermark;
      return [{ topic, partition, position, endOffset, lag: Math.max(0, endOffset - position) }];
    });
  }

  /** The id of this client's metrics (KIP-714): the cluster's operator finds them by it. Null until a broker has assigned one. */
  get clientInstanceId(): string | null {
    return this.#telemetry?.clientInstanceId ?? null;
  }

  /** The partitions of a topic. If the topic does not exist, waits up to `timeoutMs` (default apiTimeoutMs) for it to be created. */
  async partitionsFor(
    topic: string,
    options: { readonly timeoutMs?: number; readonly signal?: AbortSignal } = {},
  ): Promise<TopicInfo["partitions"]> {
    const { clock, options: settings } = this.#cluster.context;
    const deadlineMs = clock.monotonicMs() + (options.timeoutMs ?? settings.apiTimeoutMs);
    return (await this.#cluster.metadata.waitForTopic(topic, deadlineMs, options.signal)).partitions;
  }

  /** Returns up to `pollRecordsMax` messages, or an empty list if none arrive within `timeoutMs`. */
  async poll(timeoutMs: number, options: { readonly signal?: AbortSignal } = {}): Promise<Message[]> {
    this.#checkOpen();
    const deadlineMs = this.#cluster.context.clock.monotonicMs() + timeoutMs;
    const messages: Message[] = [];
    this.#set.markConsumed();
    this.#group?.asking();
    try {
      return await this.#pollUntil(deadlineMs, messages, options.signal);
    } finally {
      this.#group?.asked();
    }
  }

  async #pollUntil(deadlineMs: number, messages: Message[], signal: AbortSignal | undefined): Promise<Message[]> {
    const take = this.#interceptors.around(takeMessage);
    const { clock, deadlines } = this.#cluster.context;
    for (;;) {
      await this.#prepare(deadlineMs, signal);
      this.#fill(messages, take);
      const leftMs = deadlineMs - clock.monotonicMs();
      if (messages.length > 0 || leftMs <= 0 || this.#closing !== null) return messages;
      const timer = deadlines.after(leftMs, () => this.#set.wake());
      await this.#set.woken(signal).finally(() => timer.cancel());
    }
  }

  /**
   * Adds the buffered messages to `messages`, up to `pollRecordsMax`. If an error occurs when `messages` already has some, the program gets these messages now,
   * and the error from the next `poll`. The position is already past these messages, so they would be lost if the error were thrown now.
   */
  #fill(messages: Message[], take: Take<Message>): void {
    while (messages.length < this.#options.pollRecordsMax) {
      if (messages.length > 0 && this.#set.hasError) return;
      let message: Message | null;
      try {
        message = this.#set.take(take);
      } catch (error) {
        // First hand out the messages that come before the damaged records. The damaged records stay in the partition's buffer, so the next `poll` throws the
        // error.
        if (messages.length > 0) return;
        throw error;
      }
      if (message === null) return;
      messages.push(message);
    }
  }

  /** Iterates over messages. */
  messages(options: ReadOptions = {}): AsyncIterableIterator<Message> {
    return this.#read(takeMessage, options);
  }

  /** Iterates over batches as the producers sent them, without a promise per message. */
  batches(options: ReadOptions = {}): AsyncIterableIterator<MessageBatch> {
    return this.#read(takeBatch, options);
  }

  /**
   * Calls a handler for each message or batch, up to `concurrency` at a time, in the order that `orderBy` sets. In each partition, commits only the offsets
   * below the first unfinished message. Runs until the signal aborts or the consumer is closed, then resolves when running handlers are done. Rejects with the
   * error of a handler or of the group.
   */
  async run(options: RunOptions): Promise<void> {
    this.#checkOpen();
    if (this.#runner !== null) throw clientError("CLIENT_INVALID_ARGUMENT", "the consumer is already running");
    if ((options.eachMessage === undefined) === (options.eachBatch === undefined))
      throw clientError("CLIENT_INVALID_ARGUMENT", "run needs either the option eachMessage or eachBatch");
    const concurrency = checkedNumber("concurrency", options.concurrency, 1, 1);
    const items: Reader<Message | MessageBatch> =
      options.eachMessage === undefined ? this.#read(takeBatch, {}) : this.#read(takeMessage, {});
    const retries = options.retry === undefined ? null : this.#retries(options);
    this.#set.markConsumed();
    this.#set.isTracked = true;
    const { clock, deadlines } = this.#cluster.context;
    this.#runner = new Runner(retries?.options ?? options, concurrency, {
      nextAtOnce: () => items.nextAtOnce(),
      next: () => items.next(),
      partitionOf: (item) => this.#set.find(item),
      rewind: (partition, offset) => this.#set.startAt(partition, offset),
      end: () => void items.return?.(),
      delayMs: (item) => (retries === null ? 0 : retries.dueMs(item as Message) - clock.wallMs()),
      after: (delayMs, callback) => deadlines.after(delayMs, callback),
      wake: () => this.#set.wake(),
    });
    try {
      await retries?.open();
      await this.#runner.run();
    } finally {
      this.#runner = null;
      // `run` has ended. From now on, messages count as processed when the program asks a loop or `poll` for the next ones.
      this.#set.isTracked = false;
      await retries?.close();
    }
  }

  #retries(options: RunMessages): RunRetries {
    const group = this.#needGroup("run with retry");
    const { clock } = this.#cluster.context;
    const topics = (): readonly string[] | null =>
      group.isSubscribed ? group.topicNames : [...new Set(this.assignment().map(({ topic }) => topic))];
    return new RunRetries(options, {
      failed: (retry) =>
        new FailedMessages(clientOptionsOf(this.#given), retry, group.metadata.groupId, () => clock.wallMs()),
      topics,
      addTopics: (names) => group.addTopics(names),
      isClosing: () => this.#closing !== null,
    });
  }

  /** Iterates over messages, for `for await`. */
  [Symbol.asyncIterator](): AsyncIterator<Message> {
    return this.messages();
  }

  /** Ends running loops, commits and leaves the group, and closes every connection and timer. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Closes the consumer at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#set.wake();
    this.#runner?.stop();
    await this.#runner?.drained();
    await this.#group?.close();
    await this.#set.close();
    await this.#telemetry?.close();
    this.#cluster.close();
    this.#set.wake();
  }

  #read<Item extends Message | MessageBatch>(takeAny: Take<Item>, options: ReadOptions): Reader<Item> {
    const take = this.#interceptors.around(takeAny);
    let ends: ReadonlyMap<AssignedPartition, number> | null = null;
    // With the option `until`, hands out only records before the end offset. Later records, which may have arrived after the loop began, stay in the
    // partition's buffer.
    const takeBefore: Take<Item> = (partition, decode) =>
      partition.position < (ends?.get(partition) ?? Number.MAX_SAFE_INTEGER) ? take(partition, decode) : null;
    const { until, signal } = options;
    return createReader<Item>(
      {
        isClosed: () => this.#closing !== null,
        begin: () =>
          until === undefined
            ? null
            : this.#ends(until).then((found) => {
                ends = found;
              }),
        asks: () => {
          this.#set.markConsumed();
          this.#group?.touch();
        },
        takeAtOnce: () =>
          !this.#set.hasReady || this.#group?.needsWork === true || this.#turn.isLong()
            ? null
            : this.#set.take(takeBefore),
        prepare: (stop) => this.#prepare(Number.POSITIVE_INFINITY, stop),
        take: () => this.#set.take(takeBefore),
        isAtEnd: () => {
          if (ends === null) return false;
          for (const [partition, end] of ends) if (!partition.isRevoked && partition.position < end) return false;
          return true;
        },
        woken: (stop) => this.#set.woken(stop),
        wake: () => this.#set.wake(),
        waits: () => this.#group?.asking(),
        rests: () => this.#group?.asked(),
      },
      signal,
    );
  }

  async #ends(until: "end" | readonly PartitionOffset[]): Promise<Map<AssignedPartition, number>> {
    const partitions = this.#set.all;
    const ends = until === "end" ? await this.#set.offsets(partitions, offsetSpecs.latest) : until;
    const unlessRevoked = (partition: AssignedPartition, error: unknown) =>
      partition.isRevoked || Promise.reject(error);
    await Promise.all(partitions.map((one) => this.position(one).catch((error) => unlessRevoked(one, error))));
    const byKey = new Map(ends.map((end) => [topicPartitionKey(end.topic, end.partition), end.offset]));
    return new Map(partitions.map((partition) => [partition, byKey.get(partition.key) ?? Number.MAX_SAFE_INTEGER]));
  }

  /**
   * Joins the group and commits offsets, if either is due. Returns when that is done, but no later than the deadline; the rest is then done in the background.
   */
  async #prepare(deadlineMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (this.#turn.isOver) await this.#turn.ended();
    const group = this.#group;
    if (group === null || !group.needsWork) return;
    const { clock, deadlines } = this.#cluster.context;
    const prepared = group.prepare();
    let isLate = false;
    const timer = Number.isFinite(deadlineMs)
      ? deadlines.after(Math.max(0, deadlineMs - clock.monotonicMs()), () => {
          isLate = true;
          this.#set.wake();
        })
      : null;
    let isDone = false;
    const done = prepared.finally(() => {
      isDone = true;
    });
    done.catch(() => {});
    try {
      while (!isDone && !isLate && this.#closing === null) await Promise.race([done, this.#set.woken(signal)]);
      if (isDone) await prepared;
    } finally {
      timer?.cancel();
    }
  }

  #needGroup(what: string): GroupSession {
    if (this.#group === null) throw clientError("CLIENT_INVALID_OPTION", `${what} needs the option groupId`);
    return this.#group;
  }

  #checkOpen(): void {
    if (this.#closing !== null) throw clientError("CLIENT_CLOSED", "the consumer is closed");
  }
}
