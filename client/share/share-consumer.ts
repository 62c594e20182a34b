// The share consumer, for using a topic as a queue. All members of a share group read the same partitions. One member acquires a record for a limited time, and
// accepts, releases or rejects it.
//
//   const worker = new ShareConsumer({ bootstrapServers: "localhost:9092", groupId: "mails" });
//   worker.subscribe(["mails"]);
//   for await (const message of worker) await send(message);        // accepted when the next one is asked for
//
//   const careful = new ShareConsumer({ bootstrapServers, groupId: "jobs", acknowledgement: "explicit" });
//   for await (const job of careful) {
//     try { await work(job); job.accept(); } catch { if (job.deliveryCount < 3) job.release(); else job.reject(); }
//   }
//
// Records are fetched only when the program asks for messages and none are buffered. Otherwise this member would hold records that it does not use yet, and
// that no other member could get.

import { unlessAborted } from "@blumfeld/core/base";
import { RecordCursor } from "@blumfeld/core/model";
import { ErrorCode, errorOf } from "@blumfeld/core/protocol";
import { clientFacts } from "../base/client-facts.ts";
import { clientError, errorFromCode, KafkaError } from "../base/errors.ts";
import { type TopicInput, topicNameOf } from "../base/records.ts";
import type { WaitOptions } from "../base/waiting.ts";
import { Wakers } from "../base/wakers.ts";
import { ClusterClient } from "../connection/cluster-client.ts";
import { checkedNumber, clientOptionsOf } from "../connection/options.ts";
import { pollIntervalMsDefault } from "../consumer/group/options.ts";
import { MessageOrigin } from "../consumer/message.ts";
import { isCalledByStream } from "../consumer/open-loops.ts";
import { CorruptBatchError } from "../log/corrupt-batch.ts";
import { FailedMessages } from "../retry/failed-messages.ts";
import { resolveRetry } from "../retry/options.ts";
import { acquiredBatches } from "./acquired-batches.ts";
import { acquiredOffsets, deliveryCountOf } from "./acquired-records.ts";
import { GroupSetup } from "./group-setup.ts";
import { JobSupply } from "./job-supply.ts";
import { type Acquisition, LockKeeper } from "./lock-keeper.ts";
import { type ResolvedShareOptions, resolveShareOptions, type ShareConsumerOptions } from "./options.ts";
import { type AssignedTopic, ShareMembership } from "./share-membership.ts";
import { type Acknowledger, ShareMessage } from "./share-message.ts";
import { type ShareAsk, type ShareFetchAnswer, ShareNode, type SharePartition, shareKey } from "./share-node.ts";
import { checkShareRunOptions, ShareRunner, type ShareRunOptions } from "./share-run.ts";

type PartitionData = ShareFetchAnswer["responses"][number]["partitions"][number];

/** The options of `poll` and `messages`. */
export interface ShareReadOptions {
  /** When this signal aborts, `poll` or the loop over `messages` throws the signal's reason. */
  readonly signal?: AbortSignal;
}

const streamWarning =
  "a stream reads this share consumer ahead, so messages are accepted before they are handled, and lost if that fails. " +
  'Use run(), or acknowledgement: "explicit"';

/** A member of a share group. Its messages are accepted, released or rejected one by one. */
export class ShareConsumer implements AsyncIterable<ShareMessage>, AsyncDisposable {
  readonly #cluster: ClusterClient;
  readonly #given: ShareConsumerOptions;
  readonly #options: ResolvedShareOptions;
  readonly #membership: ShareMembership;
  readonly #nodes = new Map<number, ShareNode>();
  readonly #acknowledger: Acknowledger;
  /** Messages that this member has acquired, but that the program has not got yet. */
  #atHand: ShareMessage[] = [];
  /** Acquired messages that are not acknowledged yet. */
  readonly #held = new Map<ShareMessage, Acquisition>();
  /** Implicit mode: messages that the program has got. They are accepted when the program asks for more. */
  #delivered: ShareMessage[] = [];
  #error: KafkaError | null = null;
  readonly #wakers = new Wakers();
  readonly #stopListening: () => void;
  #closing: Promise<void> | null = null;
  #isClosedByHandler = false;
  /** The messages that loops are working on. Another loop's read does not accept them. */
  readonly #inLoops = new Set<ShareMessage>();
  /** The messages whose loops `break` or an error has ended. */
  readonly #abandoned: ShareMessage[] = [];
  #waitingLoopCount = 0;
  #topics: readonly string[] = [];
  #runner: ShareRunner | null = null;
  #supply: JobSupply | null = null;
  readonly #keeper: LockKeeper;
  readonly #setup: GroupSetup;
  #preparing: Promise<void> | null = null;
  readonly #closed = new AbortController();
  /** When the program last took a message or renewed a lock. */
  #progressMs = 0;

  /** Connects at `subscribe`. Throws KafkaError CLIENT_INVALID_OPTION if an option is invalid. */
  constructor(options: ShareConsumerOptions) {
    this.#given = options;
    this.#options = resolveShareOptions(options);
    this.#cluster = new ClusterClient(options, {
      allowAutoTopicCreation: false,
      topicIdleMsMax: Number.MAX_SAFE_INTEGER,
    });
    this.#membership = new ShareMembership(this.#cluster, this.#options, () => this.#wake());
    this.#setup = new GroupSetup(clientOptionsOf(options), this.#cluster, this.#options);
    this.#stopListening = this.#cluster.metadata.onUpdate(() => this.#wake());
    this.#keeper = new LockKeeper(this.#cluster.context, {
      nodes: this.#nodes,
      held: this.#held,
      wanted: () => this.#wantedLocks(),
    });
    this.#acknowledger = {
      acknowledge: (message, type) => this.#acknowledge(message, type),
      renew: (message) => this.#renew(message),
    };
  }

  /** Joins the group for these topics, which replace earlier ones. */
  subscribe(topics: readonly TopicInput[]): void {
    this.#checkOpen();
    const names = topics.map(topicNameOf);
    this.#topics = names;
    for (const name of names) this.#cluster.metadata.touch(name);
    this.#membership.subscribe(names);
  }

  /**
   * Returns up to `pollRecordsMax` messages, or an empty list if none arrive within `timeoutMs`. In implicit mode it accepts the messages of the previous poll.
   */
  async poll(timeoutMs: number, options: ShareReadOptions = {}): Promise<ShareMessage[]> {
    this.#checkOpen();
    this.#onAsk();
    const { clock, deadlines } = this.#cluster.context;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      this.#throwError();
      if (this.#atHand.length > 0) return this.#handOut(this.#options.pollRecordsMax);
      const leftMs = deadlineMs - clock.monotonicMs();
      if (leftMs <= 0 || this.#closing !== null) return [];
      this.#fetchAll();
      const timer = deadlines.after(leftMs, () => this.#wake());
      await this.#wakers.woken(options.signal).finally(() => timer.cancel());
    }
  }

  /**
   * Iterates over messages. If `break` or an error ends the loop, its last message stays unacknowledged: `commit`
   * accepts it, and the next read or `close` releases it.
   */
  async *messages(options: ShareReadOptions = {}): AsyncIterableIterator<ShareMessage> {
    const isAccepting = this.#options.isImplicit && this.#runner === null;
    if (isAccepting && isCalledByStream()) this.#cluster.context.programLogger.warn({}, streamWarning);
    // Programs also make an iterator for a single `next`, and never end it. Its message must not stay unaccepted.
    let isLasting = false;
    for (;;) {
      this.#onLoopAsk();
      options.signal?.throwIfAborted();
      if (this.#closing !== null) return;
      this.#throwError();
      const [message] = this.#handOut(1);
      if (message !== undefined) {
        if (isAccepting && isLasting) this.#inLoops.add(message);
        let isAbandoned = true;
        try {
          yield message;
          isAbandoned = false;
        } finally {
          this.#inLoops.delete(message);
          if (isAccepting && isAbandoned) this.#abandoned.push(message);
        }
        isLasting = true;
        continue;
      }
      this.#fetchAll();
      isLasting ||= this.#waitingLoopCount > 0;
      this.#waitingLoopCount++;
      try {
        await this.#wakers.woken(options.signal);
        isLasting ||= this.#waitingLoopCount > 1;
      } finally {
        this.#waitingLoopCount--;
      }
    }
  }

  /**
   * Calls a handler for each message, up to `concurrency` at a time. Accepts a message when its handler is done. If the handler fails, the message is
   * retried, sent to a dead-letter topic or released, as the options say. Runs until the signal aborts or the consumer is closed, then resolves when running
   * handlers are done.
   */
  async run(options: ShareRunOptions): Promise<void> {
    this.#checkOpen();
    if (this.#runner !== null) throw clientError("CLIENT_INVALID_ARGUMENT", "the consumer is already running");
    checkShareRunOptions(options, this.#cluster.context.programLogger);
    const concurrency = checkedNumber("concurrency", options.concurrency, 1, 1);
    const { clock, deadlines, programLogger: logger } = this.#cluster.context;
    // No job waits behind a retry here, and nobody would read retry topics.
    const retry = options.retry === undefined ? null : { ...resolveRetry(options.retry ?? {}), hasTopics: false };
    const { groupId } = this.#options;
    const failed =
      retry === null ? null : new FailedMessages(clientOptionsOf(this.#given), retry, groupId, () => clock.wallMs());
    this.#onAsk();
    this.#supply = new JobSupply(this.#cluster.context, this.#options, this.#setup, {
      setsAside: retry?.deadLetter != null,
      nodes: this.#nodes,
      held: this.#held,
      buffered: () => this.#atHand,
      take: () => this.#takeJob(),
      takeAll: () => this.#atHand.splice(0),
      fetch: (ask) => this.#fetchAll(ask),
      woken: (signal) => this.#wakers.woken(signal),
      drop: (messages) => this.#drop(messages),
    });
    this.#runner = new ShareRunner(options, concurrency, failed, this.#supply, {
      after: (delayMs, callback) => deadlines.after(delayMs, callback),
      sleep: (delayMs, signal) => deadlines.sleep(delayMs, signal),
      nowMs: () => clock.monotonicMs(),
      logger,
      handlerMsMax: pollIntervalMsDefault,
      client: clientFacts(this.#cluster, groupId),
    });
    try {
      await failed?.open(this.#topics);
      await this.#runner.run();
    } finally {
      // After this, the program may exit without `close`: nothing is repeated, and no delivery is used up.
      await this.#supply.close();
      this.#supply = null;
      this.#runner = null;
      await failed?.close();
    }
    // A handler's own call of `close` has not waited, so the program learns here that the consumer is closed.
    if (this.#isClosedByHandler) await this.#closing;
  }

  /** Iterates over messages, for `for await`. */
  [Symbol.asyncIterator](): AsyncIterator<ShareMessage> {
    return this.messages();
  }

  /**
   * Sends the acknowledgements now. In implicit mode, first accepts the messages that the program has got. Rejects with the error of the first acknowledgement
   * that the brokers refuse.
   */
  async commit(options: WaitOptions = {}): Promise<void> {
    this.#acceptDelivered();
    const commits = Promise.allSettled([...this.#nodes.values()].map((node) => node.commit()));
    const outcomes = await unlessAborted(commits, options.signal);
    for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  }

  /** The number of messages that this consumer has acquired and not acknowledged. */
  get heldCount(): number {
    return this.#held.size;
  }

  /** Sends the acknowledgements, releases the messages that were not acknowledged, leaves the group, and closes every connection and timer. */
  close(): Promise<void> {
    // A handler would wait for itself. The consumer closes when that handler has returned.
    const isInHandler = this.#runner?.scope.isInside === true;
    this.#isClosedByHandler ||= isInHandler;
    this.#closing ??= this.#close();
    return isInHandler ? Promise.resolve() : this.#closing;
  }

  /** Closes the consumer at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#wake();
    this.#closed.abort();
    await this.#runner?.drained();
    await this.#preparing;
    this.#keeper.close();
    await Promise.all([...this.#nodes.values()].map((node) => node.close()));
    await this.#membership.leave();
    this.#stopListening();
    this.#cluster.close();
    this.#wake();
  }

  // --- acknowledging ----------------------------------------------------------------------------

  #acknowledge(message: ShareMessage, type: "accept" | "release" | "reject"): void {
    const held = this.#heldOf(message);
    if (type === "release" && this.#runner?.takesRelease(message) === true) return;
    this.#held.delete(message);
    held.node.acknowledgementsOf(held.where, this.#keeper.isAtRisk(held)).set(message.offset, type);
    this.#supply?.onAcknowledged();
  }

  async #renew(message: ShareMessage): Promise<void> {
    const { node, where } = this.#heldOf(message);
    this.#progressMs = this.#cluster.context.clock.monotonicMs();
    await node.renew(where, message.offset);
  }

  /** A loop may have been given up, so its buffered messages are left to the other members when it stalls. */
  #wantedLocks(): readonly ShareMessage[] {
    if (this.#runner !== null) return this.#runner.unfinished.concat(this.#atHand);
    const idleMs = this.#cluster.context.clock.monotonicMs() - this.#progressMs;
    return idleMs < this.#keeper.lockMs ? this.#atHand : [];
  }

  #heldOf(message: ShareMessage): Acquisition {
    const held = this.#held.get(message);
    if (held !== undefined) return held;
    const where = `${message.topic}-${message.partition} offset ${message.offset}`;
    throw clientError(
      "CLIENT_INVALID_ARGUMENT",
      `${where}: the record was already acknowledged, or this consumer no longer holds it`,
    );
  }

  /** The program asks for more messages, so it has processed those that it has got, unless their loop has ended. */
  #onAsk(): void {
    this.#inLoops.clear();
    this.#onLoopAsk();
  }

  #onLoopAsk(): void {
    this.#releaseAll(this.#abandoned);
    this.#acceptDelivered(this.#inLoops);
  }

  /** Empties the list. */
  #releaseAll(messages: ShareMessage[]): void {
    for (const message of messages.splice(0)) if (this.#held.has(message)) message.release();
  }

  #acceptDelivered(unfinished?: ReadonlySet<ShareMessage>): void {
    if (!this.#options.isImplicit) return;
    const delivered = this.#delivered;
    this.#delivered = [];
    for (const message of delivered) {
      if (unfinished?.has(message) === true) this.#delivered.push(message);
      else if (this.#held.has(message)) this.#acknowledge(message, "accept");
    }
  }

  #takeJob(): ShareMessage | null | "closed" {
    if (this.#closing !== null) return "closed";
    this.#throwError();
    return this.#atHand.shift() ?? null;
  }

  /** Forgets messages whose locks this member no longer has. */
  #drop(messages: Iterable<ShareMessage>): void {
    for (const message of messages) this.#held.delete(message);
    this.#atHand = this.#atHand.filter((message) => this.#held.has(message));
  }

  #handOut(count: number): ShareMessage[] {
    const messages = this.#atHand.splice(0, count);
    this.#progressMs = this.#cluster.context.clock.monotonicMs();
    this.#keeper.onHandedOut(messages, this.#progressMs);
    if (this.#options.isImplicit && this.#runner === null) this.#delivered.push(...messages);
    return messages;
  }

  // --- fetching ---------------------------------------------------------------------------------

  /** Sends a fetch to each broker that leads an assigned partition, unless one is already in flight to it. */
  #fetchAll(ask?: ShareAsk): void {
    const { clock, deadlines } = this.#cluster.context;
    const { acquireMode, fetchWaitMsMax, isPaced, pollRecordsMax } = this.#options;
    const now = clock.monotonicMs();
    const byLeader = this.#targets();
    if (byLeader.size > 0 && !this.#isPrepared()) return;
    const asked = ask ?? { recordCountMax: pollRecordsMax, acquireMode, waitMsMax: fetchWaitMsMax, isWorker: false };
    const recordCountMax = Math.ceil(asked.recordCountMax / (asked.isWorker && isPaced ? byLeader.size : 1));
    for (const node of this.#nodes.values()) {
      if (!byLeader.has(node.nodeId) && node.hasAcknowledgements) void node.commit().catch(() => {});
    }
    for (const [nodeId, targets] of byLeader) {
      const node = this.#nodeOf(nodeId);
      if (node.isFetching) continue;
      if (node.notBeforeMs > now) deadlines.after(node.notBeforeMs - now, () => this.#wake());
      else void this.#fetch(node, targets, { ...asked, recordCountMax });
    }
  }

  /** Whether the group is ready for a fetch. If not, this begins to prepare it, and wakes the readers afterwards. */
  #isPrepared(): boolean {
    const isRun = this.#runner !== null;
    if (this.#setup.isPrepared(this.#topics, isRun)) return true;
    this.#preparing ??= this.#setup
      .prepare(this.#topics, isRun, this.#closed.signal)
      .catch((error: unknown) => {
        // A call is retried until its timeout, and an outage must not end the reader.
        const isPassing = error instanceof KafkaError && error.retriable;
        if (this.#closing === null && !isPassing) this.#error ??= error as KafkaError;
      })
      .finally(() => {
        this.#preparing = null;
        this.#wake();
      });
    return false;
  }

  #targets(): Map<number, SharePartition[]> {
    const { metadata } = this.#cluster;
    const byLeader = new Map<number, SharePartition[]>();
    for (const { partitions, topicId } of this.#wantedPartitions()) {
      const topic = metadata.topicName(topicId);
      if (topic === undefined) {
        metadata.requestRefresh();
        continue;
      }
      for (const partition of partitions) {
        const leaderId = metadata.partition(topic, partition)?.leaderId ?? -1;
        if (leaderId < 0) metadata.requestRefresh();
        else {
          const target = { topic, topicId, partition };
          const targets = byLeader.get(leaderId);
          if (targets === undefined) byLeader.set(leaderId, [target]);
          else targets.push(target);
        }
      }
    }
    return byLeader;
  }

  /**
   * A worker takes jobs from all partitions, which brokers allow. With only the assigned ones, it would idle beside the
   * backlog of another worker, or of one that has crashed and is still a member.
   */
  #wantedPartitions(): readonly AssignedTopic[] {
    const { assigned } = this.#membership;
    if (this.#runner === null || !this.#options.isPaced || assigned.length === 0) return assigned;
    const { metadata } = this.#cluster;
    const known = this.#topics.flatMap((name) => metadata.topic(name) ?? []);
    const all = known.map(({ id, partitions }) => ({ topicId: id, partitions: [...partitions.keys()] }));
    // An assignment is the first news of a new topic or partition.
    const isKnown = ({ partitions, topicId }: AssignedTopic): boolean =>
      all.some((one) => one.topicId === topicId && partitions.every((index) => index < one.partitions.length));
    if (!assigned.every(isKnown)) metadata.requestRefresh();
    return all;
  }

  #nodeOf(nodeId: number): ShareNode {
    let node = this.#nodes.get(nodeId);
    if (node === undefined) {
      node = new ShareNode(this.#cluster, this.#options, this.#membership.memberId, nodeId);
      node.onLost = (key) => this.#onLost(nodeId, key);
      this.#nodes.set(nodeId, node);
    }
    return node;
  }

  /** The brokers deliver these messages again, so handling them now would only double the work. */
  #onLost(nodeId: number, key: string | null): void {
    const dropped = new Set(this.#atHand.concat(this.#runner?.unfinished ?? []));
    const lost = new Set<ShareMessage>();
    for (const [message, held] of this.#held) {
      if (held.node.nodeId !== nodeId || (key !== null && shareKey(held.where) !== key)) continue;
      // A loop may still acknowledge its message, which must not throw.
      if (dropped.has(message)) lost.add(message);
      else held.isLeftBehind = true;
    }
    this.#drop(lost);
    this.#runner?.onLost(lost);
  }

  async #fetch(node: ShareNode, targets: readonly SharePartition[], ask: ShareAsk): Promise<void> {
    node.isFetching = true;
    try {
      this.#onAnswer(node, targets, await node.fetch(targets, ask));
    } catch (error) {
      this.#onFailure(node, error);
    } finally {
      node.isFetching = false;
      this.#wake();
    }
  }

  #onFailure(node: ShareNode, error: unknown): void {
    if (this.#closing !== null || this.#cluster.isClosed) return;
    if (!(error instanceof KafkaError)) throw error;
    // The request to this broker has failed. The broker may have released the records that this consumer had acquired from it, and other members may have them
    // by now. So this consumer drops its messages with these records.
    this.#drop([...this.#held].flatMap(([message, held]) => (held.node === node ? message : [])));
    const { clock, options } = this.#cluster.context;
    node.notBeforeMs = clock.monotonicMs() + options.retryBackoffMs;
    const isSession = error.code === "SHARE_SESSION_NOT_FOUND" || error.code === "INVALID_SHARE_SESSION_EPOCH";
    if (isSession) node.notBeforeMs = 0;
    else if (error.retriable) this.#cluster.metadata.requestRefresh();
    else this.#error ??= error;
  }

  #onAnswer(node: ShareNode, targets: readonly SharePartition[], answer: ShareFetchAnswer): void {
    const byKey = new Map(targets.map((target) => [shareKey(target), target]));
    if (answer.acquisitionLockTimeoutMs > 0) this.#keeper.lockMs = answer.acquisitionLockTimeoutMs;
    for (const { partitions, topicId } of answer.responses) {
      for (const data of partitions) {
        const where = byKey.get(shareKey({ topicId, partition: data.partitionIndex }));
        if (where === undefined) continue;
        if (data.errorCode !== ErrorCode.NONE) this.#onPartitionError(node, where, data, answer);
        else if (data.acquiredRecords.length > 0) this.#acquire(node, where, data, answer.suspicion);
      }
    }
    this.#supply?.onFetched(answer);
  }

  #onPartitionError(node: ShareNode, where: SharePartition, data: PartitionData, answer: ShareFetchAnswer): void {
    const { metadata, context } = this.#cluster;
    const { leaderEpoch, leaderId } = data.currentLeader;
    const endpoint = answer.nodeEndpoints.find(({ nodeId }) => nodeId === leaderId) ?? null;
    if (metadata.applyLeaderHint(where.topic, where.partition, { leaderId, leaderEpoch, endpoint })) return;
    node.notBeforeMs = context.clock.monotonicMs() + context.options.retryBackoffMs;
    if (errorOf(data.errorCode).retriable) metadata.requestRefresh();
    else this.#error ??= errorFromCode(data.errorCode, `${where.topic}-${where.partition}`, data.errorMessage);
  }

  /** Turns acquired records into messages. Offsets without a message (control records, compacted records) are acknowledged as gaps. */
  #acquire(node: ShareNode, where: SharePartition, data: PartitionData, suspicion: number): void {
    const gaps = acquiredOffsets(data.acquiredRecords);
    if ("problem" in gaps) {
      this.#error ??= clientError("CLIENT_CORRUPT_BATCH", `${where.topic}-${where.partition}: ${gaps.problem}`);
      node.notBeforeMs = this.#cluster.context.clock.monotonicMs() + this.#cluster.context.options.retryBackoffMs;
      return;
    }
    const acquiredMs = this.#cluster.context.clock.monotonicMs();
    const acquisition = { where, node, suspicion, acquiredMs, lockedMs: acquiredMs, isLeftBehind: false };
    this.#keeper.start();
    try {
      const from = Number(data.acquiredRecords[0]?.firstOffset ?? 0);
      for (const batch of acquiredBatches(where, data.records ?? Buffer.alloc(0), from, this.#options)) {
        if (batch.view.isControl) continue;
        const cursor = new RecordCursor().openRecords(batch.view, batch.records);
        const origin = new MessageOrigin(where.topic, where.partition, cursor);
        while (cursor.next()) {
          const deliveryCount = deliveryCountOf(data.acquiredRecords, cursor.offset);
          if (deliveryCount === null || !gaps.delete(cursor.offset)) continue;
          const message = new ShareMessage(origin, cursor, deliveryCount, this.#acknowledger);
          this.#held.set(message, acquisition);
          this.#atHand.push(message);
        }
      }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      this.#error ??= error;
      // Records that cannot be decoded are rejected. Otherwise the broker would deliver them again when their acquisition lock expires.
      const acks = node.acknowledgementsOf(where);
      // But another replica may have damaged ones whole, and the batches behind them are sound. The delivery limit
      // bounds these attempts.
      const type = error instanceof CorruptBatchError ? "release" : "reject";
      for (const offset of gaps) acks.set(offset, type);
      return;
    }
    if (gaps.size === 0) return;
    const acks = node.acknowledgementsOf(where);
    // The broker keeps accepted neighbours as one range, however many there are behind a job that waits for its retry.
    const type = this.#runner === null ? "gap" : "accept";
    for (const offset of gaps) acks.set(offset, type);
  }

  // --- waiting ----------------------------------------------------------------------------------

  #throwError(): void {
    if (this.#membership.fatal !== null) throw this.#membership.fatal;
    const error = this.#error;
    this.#error = null;
    if (error !== null) throw error;
  }

  #wake(): void {
    this.#wakers.wake();
  }

  #checkOpen(): void {
    if (this.#closing !== null) throw clientError("CLIENT_CLOSED", "the consumer is closed");
  }
}
