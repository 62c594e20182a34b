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
// Use one loop at a time: if two loops read from one consumer, each gets only some of the messages. After a loop has
// ended, the consumer is still open. `close` ends running loops.

import { unlessAborted } from "@blumfeld/core/base";
import type { InputEnds } from "@blumfeld/core/freshness";
import { topicPartitionKey } from "@blumfeld/core/model";
import { clientError } from "../base/errors.ts";
import { type EndOptions, lookUpOffsets, offsetSpecs } from "../base/offset-lookup.ts";
import { type TopicInput, type TopicPartitionInput, topicNameOf } from "../base/records.ts";
import { type Callback, callBack, type WaitOptions } from "../base/waiting.ts";
import { ClusterClient } from "../connection/cluster-client.ts";
import type { TopicInfo } from "../connection/metadata.ts";
import { checkedNumber } from "../connection/options.ts";
import { TransactionError } from "../producer/transaction-error.ts";
import type { WorkerOffsets } from "../retry/worker-offsets.ts";
import { ClientMetrics } from "../telemetry/client-metrics.ts";
import { type TelemetryPush, telemetryOf } from "../telemetry/telemetry-push.ts";
import type { AssignedPartition } from "./assigned-partition.ts";
import type { CommittedOffset, GroupMetadata } from "./group/group-offsets.ts";
import { GroupSession } from "./group/group-session.ts";
import { incompletePositions } from "./group/member-link.ts";
import { pollIntervalMsDefault } from "./group/options.ts";
import type { RebalanceListener } from "./group/rebalancer.ts";
import type { Subscription } from "./group/subscription.ts";
import { HandledTime } from "./handled-time.ts";
import { type InputEndsOptions, lookUpInputEnds } from "./input-ends.ts";
import { ConsumerInterceptors } from "./interceptors.ts";
import { withJoining } from "./joined-batch.ts";
import type { Message, MessageBatch, PartitionProgress } from "./message.ts";
import { type ConsumerOptions, type ResolvedConsumerOptions, resolveConsumerOptions } from "./options.ts";
import {
  type OffsetWithEpoch,
  type PartitionOffset,
  PartitionSet,
  type StartAt,
  takeBatch,
  takeMessage,
} from "./partition-set.ts";
import { Reading, type ReadOptions } from "./reading.ts";
import { Runner } from "./run.ts";
import { newWorkerOffsets } from "./run-copies.ts";
import { DatabaseRun, type OnWait } from "./run-database.ts";
import {
  checkRunOptions,
  type DatabaseRunOptions,
  type RunOptions,
  type TransactionalRunOptions,
} from "./run-options.ts";
import { type RetriedRun, RunRetries } from "./run-retries.ts";
import { TransactionalRun } from "./run-transactions.ts";
import { commitMetadataOf, retriesContext, withRedelivery } from "./run-worker.ts";
import { checkOffset, checkStartAt } from "./start-at.ts";

/** A partition to read, and where to start. */
export interface Assignment extends TopicPartitionInput {
  /**
   * Where to start. Default: the partition's current position. A new partition starts at the group's committed offset if there is one, otherwise as
   * `autoOffsetReset` says.
   */
  readonly startAt?: StartAt | OffsetWithEpoch;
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
  readonly #reading: Reading;
  readonly #telemetry: TelemetryPush | null;
  #runner: Runner | null = null;
  /** Set by the first run with `retry` or `transaction`. It outlasts the run, because `close` makes the last commit. */
  #copies: WorkerOffsets | null = null;
  readonly #handledTime = new HandledTime();
  #closing: Promise<void> | null = null;
  #isClosedByCallback = false;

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
    const interceptors = new ConsumerInterceptors(options.interceptors ?? [], this.#cluster.context.programLogger);
    const set = new PartitionSet(this.#cluster, this.#options);
    const isRunning = (): boolean => this.#runner !== null;
    const { group, pollRecordsMax } = this.#options;
    this.#set = set;
    this.#group =
      group === null
        ? null
        : new GroupSession(this.#cluster, group, {
            partitions: set,
            isRunning,
            settle: async (partitions, isLost) => this.#runner?.settle(partitions, isLost),
            onCommitted: (offsets) => {
              this.#copies?.onCommitted(offsets);
              interceptors.onCommit(offsets);
            },
          });
    this.#reading = new Reading({
      cluster: this.#cluster,
      partitions: set,
      group: this.#group,
      interceptors,
      pollRecordsMax,
      isAutoCommitted: group?.autoCommit === true,
      isClosing: () => this.#closing !== null,
      isRunning,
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
   * Commits these offsets. Without `offsets`, commits the position of every partition, so every message handed out
   * counts as processed; during `run`, only those whose handlers are done. Resolves when the group's coordinator has
   * stored the offsets. Rejects with REBALANCE_IN_PROGRESS, ILLEGAL_GENERATION or UNKNOWN_MEMBER_ID if another member
   * may own the partitions by now.
   */
  commit(
    offsets: readonly CommittedOffset[] | null = null,
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<void> {
    const given = offsets && this.#set.committable(offsets);
    return this.#needGroup("commit").committer.commit(given ?? this.#processed(), { signal: options.signal });
  }

  /** The same as `commit`, under its name in Kafka's Java client. */
  commitSync(offsets: readonly CommittedOffset[] | null = null, options: WaitOptions = {}): Promise<void> {
    return this.commit(offsets, options);
  }

  /** Commits in the background. The callback gets the result; without a callback a failure is logged. Commits are sent in the order of the calls. */
  commitAsync(
    offsets: readonly CommittedOffset[] | null = null,
    callback: Callback<readonly CommittedOffset[]> = (error) => {
      if (error !== null)
        this.#cluster.context.programLogger.warn({ error: String(error) }, "the offsets were not committed");
    },
  ): void {
    const given = offsets ?? this.#processed();
    callBack(
      this.commit(given).then(() => given),
      callback,
      this.#cluster.context.programLogger,
    );
  }

  /** The group's committed offsets, in the order of `partitions`; null for a partition without one. */
  committed(
    partitions: readonly TopicPartitionInput[],
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<(CommittedOffset | null)[]> {
    return this.#needGroup("committed").committed(partitions, options.signal);
  }

  /**
   * For the `sendOffsets` of a transaction: the offset after the messages that the program has got, in each partition
   * that has a position. In a handler of `run` that includes the handler's own message, if `concurrency` is 1. With more
   * handlers at a time it includes none of theirs, and `sendOffsets` refuses the result.
   */
  positions(): CommittedOffset[] {
    const runner = this.#runner;
    if (runner === null) return this.#processed();
    const offsets = this.#set.offsetsOf(this.#set.all, (partition) => runner.offsetWithRunning(partition));
    if (runner.leavesOutRunning) incompletePositions.add(offsets);
    return offsets;
  }

  /** This consumer's group membership, for offsets committed in a transaction. The coordinator refuses such offsets once another member owns the partitions. */
  groupMetadata(): GroupMetadata {
    return this.#needGroup("groupMetadata").committer.metadata;
  }

  /**
   * Moves back to the group's committed offsets, for example after an aborted transaction, so that the transaction's messages are read again. Partitions
   * assigned after the call are not moved.
   */
  async seekToCommitted(
    partitions: readonly TopicPartitionInput[] = this.assignment(),
    options: WaitOptions = {},
  ): Promise<void> {
    const { starts } = this.#needGroup("seekToCommitted");
    const assigned = partitions.map((where) => this.#set.get(where));
    for (const partition of assigned) this.#set.restart(partition);
    await unlessAborted(starts.start(assigned), options.signal);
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
    const leaving = this.#set.all.filter(({ key }) => !next.has(key));
    this.#group?.onAssign(leaving);
    for (const partition of leaving) this.#set.remove(partition);
    const fromCommitted: AssignedPartition[] = [];
    for (const { topic, partition, startAt } of assignments) {
      const known = this.#set.find({ topic, partition });
      const assigned = known ?? this.#set.add({ topic, partition });
      if (startAt !== undefined) this.#set.startAt(assigned, startAt);
      else if (known === undefined && this.#group !== null) fromCommitted.push(assigned);
      else if (known === undefined) this.#set.startByPolicy(assigned);
    }
    this.#group?.starts.startInBackground(fromCommitted);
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
    this.#set.seekForProgram(where, place);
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
    const partition = this.#set.get(where);
    // The committed offsets are normally fetched after onAssigned has returned, which may be waiting for this call.
    if (partition.tracker.ownership !== "owned" && partition.isStarting) await this.#group?.starts.start([partition]);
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
    this.#runner?.onResume();
    this.#set.wake();
    this.#set.fetcher.schedule();
  }

  /** The paused partitions. */
  paused(): TopicPartitionInput[] {
    return this.#set.all.filter(({ isPaused }) => isPaused).map(({ topic, partition }) => ({ topic, partition }));
  }

  /** The first available offset of each partition. */
  beginningOffsets(partitions: readonly TopicPartitionInput[], options: WaitOptions = {}): Promise<PartitionOffset[]> {
    return this.#set.offsets(partitions, offsetSpecs.earliest, options);
  }

  /** The end offset of each partition; with read_committed, the last stable offset. */
  endOffsets(partitions: readonly TopicPartitionInput[], options: EndOptions = {}): Promise<PartitionOffset[]> {
    return this.#set.offsets(partitions, offsetSpecs.latest, options);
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

  /** Asks the brokers where the assigned partitions end now, and how many partitions the consumer's topics have in all. */
  inputEnds({ signal, topics }: InputEndsOptions = {}): Promise<InputEnds> {
    const group = this.#group;
    const currentTopics = async (): Promise<readonly string[]> =>
      topics ?? (group?.isSubscribed === true ? group.lookUpTopics() : this.#set.all.map(({ topic }) => topic));
    return lookUpInputEnds(this.#cluster, this.#set, currentTopics, signal);
  }

  /**
   * Returns a time, in milliseconds since 1970, such that the program has handled all records that its partitions had
   * then. It is the time of this call or of an earlier one, so call it regularly, for example for a health check. Null
   * means that nothing is proven yet, or that the consumer has no partitions.
   */
  async completeUpToMs(options: WaitOptions = {}): Promise<number | null> {
    const { clock } = this.#cluster.context;
    const ends = await this.inputEnds(options);
    const handled = this.#set.offsetsOf(this.#set.all, ({ tracker }) => tracker.committable);
    return this.#handledTime.after(ends, handled, clock);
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

  /** What the consumer's metadata says about a topic, such as its id. Sends no request. Null if it does not know it. */
  topicInfo(topic: string): TopicInfo | null {
    return this.#cluster.metadata.topic(topic) ?? null;
  }

  /** Returns up to `pollRecordsMax` messages, or an empty list if none arrive within `timeoutMs`. */
  async poll(timeoutMs: number, options: { readonly signal?: AbortSignal } = {}): Promise<Message[]> {
    this.#checkOpen();
    this.#reading.checkFree("poll");
    return this.#reading.poll(timeoutMs, options.signal);
  }

  /**
   * Iterates over messages. If `break` or an error ends the loop of a consumer with a group, the message in hand is not
   * done: the next loop gets it again, unless `commit` is called first.
   */
  messages(options: ReadOptions = {}): AsyncIterableIterator<Message> {
    this.#reading.checkFree("a loop");
    return this.#reading.loop(takeMessage, options);
  }

  /** Iterates over batches as the producers sent them, without a promise per message. */
  batches(options: ReadOptions = {}): AsyncIterableIterator<MessageBatch> {
    this.#reading.checkFree("a loop");
    return this.#reading.loop(takeBatch, options);
  }

  /**
   * Calls a handler for each message or batch, up to `concurrency` at a time, in the order that `orderBy` sets. In each
   * partition, commits only the offsets below the first unfinished message. Runs until the signal aborts or the consumer
   * is closed, then resolves when running handlers are done. Rejects with the error of a handler or of the group.
   */
  // The overloads are generic, because the compiler then chooses one before it types the argument of `topic.handler`.
  run<None extends undefined>(options: RunOptions & { readonly database?: None }): Promise<void>;
  /** Each call of the handler is a transaction that also commits the offsets, so that its results exist exactly once. */
  run<None extends undefined>(options: TransactionalRunOptions & { readonly database?: None }): Promise<void>;
  /** Each call of the handler is a transaction of PostgreSQL that also stores the position. */
  run<Client>(options: DatabaseRunOptions<Client>): Promise<void>;
  async run(given: RunOptions | TransactionalRunOptions | DatabaseRunOptions<unknown>): Promise<void> {
    this.#checkOpen();
    this.#reading.checkFree("run");
    checkRunOptions(given, this.#cluster.context.programLogger);
    this.#set.commitMetadata = commitMetadataOf(given);
    const joined = withJoining(given, this.#set, this.#cluster.context.clock);
    const options = withRedelivery(joined, this.#group, this.#cluster, this.#set);
    if (options.transaction !== undefined) await this.#runInTransactions(options);
    else if (options.database !== undefined) {
      const onWait: OnWait = (partition, isWaiting) => void this.#group?.committer.noteWait(partition, isWaiting);
      const stored = new DatabaseRun(options, this.#given, this.#options, this.#cluster, this.#set, onWait);
      await this.#run(stored.options, () => stored.open(), stored).finally(() => stored.close());
    } else await this.#run(options, async () => {});
    // A handler's own call of `close` has not waited, so the program learns here that the consumer is closed.
    if (this.#isClosedByCallback) await this.#closing;
  }

  async #run(options: RunOptions, prepare: () => Promise<void>, stored?: DatabaseRun): Promise<void> {
    const concurrency = checkedNumber("concurrency", options.concurrency, 1, 1);
    const items = this.#reading.forRun(options.eachMessage === undefined);
    const retries = options.retry === undefined ? null : this.#retries(options);
    const { clock, deadlines, programLogger: logger } = this.#cluster.context;
    const retried = retries?.options ?? options;
    this.#runner = new Runner(stored?.guard(retried) ?? retried, concurrency, {
      handlerMsMax: this.#options.group?.pollIntervalMsMax ?? pollIntervalMsDefault,
      logger,
      nextAtOnce: () => items.nextAtOnce(),
      next: () => items.next(),
      partitionOf: (item) => this.#set.find(item),
      partitions: () => this.#set.all,
      rewind: (partition) => this.#set.rewind(partition),
      end: () => void items.return?.(),
      delayMs: (item) => (retries === null ? 0 : retries.dueMs(item as Message) - clock.wallMs()),
      after: (delayMs, callback) => deadlines.after(delayMs, callback),
      wake: () => this.#set.wake(),
    });
    try {
      await prepare();
      await retries?.open();
      await this.#runner.run();
    } finally {
      this.#runner = null;
      await retries?.close();
    }
  }

  async #runInTransactions(options: TransactionalRunOptions): Promise<void> {
    const group = this.#needGroup("run with the option transaction");
    const copies = this.#copiesOf(group);
    const run = new TransactionalRun(options, {
      copies,
      consumerOptions: this.#options,
      partitions: this.#set,
      groupMetadata: () => group.committer.metadata,
      position: (where, signal) => this.position(where, { signal }),
      fail: (error) => this.#runner?.fail(error),
    });
    // Fetched offsets are copied by the renewal, because a copy outside a transaction could replace a later one.
    group.starts.useCopies({ restored: (partitions) => copies.restored(partitions) });
    const ended = new AbortController();
    const renewing = run.keepRenewing(this.#cluster.context, ended.signal);
    try {
      await this.#run(run.options, () => group.stopAutoCommit());
    } catch (error) {
      // The last transaction may have been committed although its producer never learnt that. Only the group knows.
      if (this.#closing === null && error instanceof TransactionError && error.fate !== "abort") {
        const owned = this.#set.all.filter(({ tracker }) => tracker.ownership === "owned");
        for (const partition of owned) this.#set.restart(partition);
        group.starts.startInBackground(owned);
      }
      throw error;
    } finally {
      ended.abort();
      await renewing;
    }
  }

  /** The offsets after all messages that the program has got or, during `run`, after those whose handlers are done. */
  #processed(): CommittedOffset[] {
    return this.#set.offsetsOf(this.#set.all, ({ tracker }) => (this.#runner ? tracker.committable : tracker.position));
  }

  #copiesOf(group: GroupSession): WorkerOffsets {
    this.#copies ??= newWorkerOffsets(this.#given, this.#cluster, this.#set, group, (options) => new Consumer(options));
    return this.#copies;
  }

  #retries(options: RetriedRun): RunRetries {
    const group = this.#needGroup("run with retry");
    const copies = this.#copiesOf(group);
    // A transactional run has connected the copies in its own way.
    if (options.decideInTransaction === undefined) group.starts.useCopies(copies);
    const context = retriesContext(this.#given, this.#cluster, this.#set, group);
    return new RunRetries(options, { ...context, copies, isClosing: () => this.#closing !== null });
  }

  /** Iterates over messages, for `for await`. */
  [Symbol.asyncIterator](): AsyncIterator<Message> {
    return this.messages();
  }

  /**
   * Ends running loops, waits for running handlers, calls `onRevoked`, commits, leaves the group, and closes every
   * connection and timer. If `onRevoked` fails, its error is logged and nothing is committed.
   * In a handler or a listener it resolves at once, and the consumer closes when that callback has returned.
   */
  close(): Promise<void> {
    const isInCallback = this.#runner?.scope.isInside === true || this.#group?.isInListener === true;
    if (this.#closing === null) {
      this.#isClosedByCallback = isInCallback;
      // The work begins after this assignment, so that the callbacks that it calls find the consumer closing.
      this.#closing = Promise.resolve().then(() => this.#close());
      this.#runner?.stop();
    }
    return isInCallback ? Promise.resolve() : this.#closing;
  }

  /** Closes the consumer at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#set.wake();
    await this.#runner?.drained();
    await this.#group?.close();
    await this.#copies?.close();
    await this.#set.close();
    await this.#telemetry?.close();
    this.#cluster.close();
    this.#set.wake();
  }

  #needGroup(what: string): GroupSession {
    if (this.#group === null) throw clientError("CLIENT_INVALID_OPTION", `${what} needs the option groupId`);
    return this.#group;
  }

  #checkOpen(): void {
    if (this.#closing !== null) throw clientError("CLIENT_CLOSED", "the consumer is closed");
  }
}
