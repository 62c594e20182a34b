// Connects a consumer with its group: handles the subscription, commits offsets, and does what is needed when partitions are assigned or revoked. So the code
// of the group protocols knows nothing of positions, and the consumer nothing of the group protocols.
//
// A message counts as consumed when the program asks for the next one. So an automatic commit never includes a message that is still being processed.
import { clientBackoffMs, type TimerHandle } from "@blumfeld/core/base";
import { topicPartitionKey } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { commitChannel, rebalanceChannel } from "../../base/diagnostics.ts";
import { clientError, errorFromCode, KafkaError } from "../../base/errors.ts";
import { type TopicPartitionInput, topicNameOf } from "../../base/records.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";
import type { AssignedPartition } from "../assigned-partition.ts";
import { type CommittedOffset, commitOffsets, fetchCommitted, type GroupMetadata } from "./group-offsets.ts";
import type { Partitions, RebalanceEvent } from "./membership.ts";
import { NegotiatedMembership } from "./negotiated-membership.ts";
import type { ResolvedGroupOptions } from "./options.ts";
import { isBrokerPattern, isNames, matchingTopics, type Subscription } from "./subscription.ts";

/** Called when partitions are assigned or revoked. */
export interface RebalanceListener {
  /** Called before messages of the new partitions are handed out. A program that stores its own offsets calls `seek` here. */
  onAssigned?(partitions: readonly TopicPartitionInput[]): void | Promise<void>;
  /** Called before the partitions move to another member: save here whatever your program keeps for them. */
  onRevoked?(partitions: readonly TopicPartitionInput[]): void | Promise<void>;
  /** Called when another member may already own the partitions, so that nothing can be committed for them. Default: calls `onRevoked`. */
  onLost?(partitions: readonly TopicPartitionInput[]): void | Promise<void>;
  /** Called when a rebalance is over for this member, with what changed and why. */
  onRebalance?(event: RebalanceEvent): void;
}

/** What the consumer provides to its group session: its assigned partitions, and functions that add, remove and start them. */
export interface GroupSessionContext {
  assigned(): readonly AssignedPartition[];
  /** The offsets after the last messages that count as processed. `commit` uses them if the program gives none. */
  done(): readonly CommittedOffset[];
  /** Adds partitions to the consumer. They have no position until `start` is called. */
  add(partitions: readonly TopicPartitionInput[]): readonly AssignedPartition[];
  remove(partitions: readonly TopicPartitionInput[]): void;
  /** Starts reading the partition at its committed offset or, if there is none, where `autoOffsetReset` says. */
  start(partition: AssignedPartition, committed: CommittedOffset | null): void;
  /**
   * Waits until the messages that are being processed are finished, so that the last commit for these partitions includes them. Does not wait if `isLost`,
   * because their results can no longer be committed.
   */
  settle(partitions: Partitions, isLost: boolean): Promise<void>;
  wake(): void;
  /** Stores the error, so that the program's next read throws it. */
  notify(error: unknown): void;
  /** Called with offsets that the coordinator has stored. */
  committed(offsets: readonly CommittedOffset[]): void;
}

const commitMsMax = 5000;
const rebalanceCodes: ReadonlySet<string> = new Set(["ILLEGAL_GENERATION", "REBALANCE_IN_PROGRESS"]);

interface CommitOptions {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number;
}

const staleRetriesMax = 10;

export class GroupSession {
  readonly #cluster: ClusterClient;
  readonly #options: ResolvedGroupOptions;
  readonly #host: GroupSessionContext;
  readonly #membership: NegotiatedMembership;
  readonly #committed = new Map<string, number>();
  #subscription: Subscription | null = null;
  #listener: RebalanceListener = {};
  #topics: readonly string[] = [];
  #partitionCounts = "";
  #commitTimer: TimerHandle | null = null;
  #topicsTimer: TimerHandle | null = null;
  #isCommitDue = false;
  /** Resolves when every commit sent so far has succeeded or failed. */
  #commitsDone: Promise<void> = Promise.resolve();
  #openCommits = 0;
  #stopListening: () => void = () => {};

  constructor(cluster: ClusterClient, options: ResolvedGroupOptions, host: GroupSessionContext) {
    this.#cluster = cluster;
    this.#options = options;
    this.#host = host;
    this.#membership = new NegotiatedMembership(cluster, options, {
      topics: () => this.#currentTopics(),
      pattern: () => (isBrokerPattern(this.#subscription) ? this.#subscription.pattern : null),
      rebalanced: (event) => {
        rebalanceChannel.publish(event);
        this.#listener.onRebalance?.(event);
      },
      owned: () => host.assigned().map(({ topic, partition }) => ({ topic, partition })),
      revoke: (partitions, isLost) => this.#revoke(partitions, isLost),
      take: (partitions) => this.#take(partitions),
      wake: () => host.wake(),
    });
  }

  get metadata(): GroupMetadata {
    return this.#membership.committer;
  }

  get isSubscribed(): boolean {
    return this.#subscription !== null;
  }

  /** Whether `prepare` has to be called before messages are handed out, because the member has to join the group or an automatic commit is due. */
  get needsWork(): boolean {
    return this.#isCommitDue || (this.#subscription !== null && this.#membership.needsWork);
  }

  subscribe(subscription: Subscription, listener: RebalanceListener): void {
    this.#subscription = subscription;
    this.#listener = listener;
    this.#markUnsubscribed();
    this.#armCommit();
    this.#stopListening();
    this.#stopListening = this.#cluster.metadata.onUpdate(() => this.#onMetadata());
    if (!Array.isArray(subscription)) this.#armTopics();
    this.#membership.rejoin("the member joined the group or changed its subscription");
  }

  /** The subscribed topics; null if a pattern selects them. */
  get topicNames(): readonly string[] | null {
    return this.#subscription === null || !isNames(this.#subscription) ? null : this.#subscription.map(topicNameOf);
  }

  /** Subscribes to more topics. The returned function removes them, unless `subscribe` was called in the meantime. */
  addTopics(topics: readonly string[]): () => void {
    const before = this.#subscription;
    if (before === null || !isNames(before))
      throw clientError("CLIENT_INVALID_ARGUMENT", "the consumer has no subscription; subscribe to topics by name");
    const wider = [...new Set([...before.map(topicNameOf), ...topics])];
    this.subscribe(wider, this.#listener);
    return () => {
      if (this.#subscription === wider) this.subscribe(before, this.#listener);
    };
  }

  /**
   * Call this when the program has taken a buffered message, as a sign that it still asks for messages. Only sets a flag, since it may be called a million
   * times a second.
   */
  touch(): void {
    this.#membership.watch.wasAsked = true;
  }

  /**
   * Call this when the program begins to wait for messages, and `asked` when the wait is over. A program that neither waits for messages nor takes any for too
   * long counts as stuck, and its member has to leave the group.
   */
  asking(): void {
    this.#membership.asking();
  }

  asked(): void {
    this.#membership.asked();
  }

  /** The labels of the client's metrics, as KIP-714 defines them. */
  get labels(): Readonly<Record<string, string>> {
    const { groupId, groupInstanceId, memberId } = this.metadata;
    return {
      group_id: groupId,
      group_member_id: memberId,
      ...(groupInstanceId == null ? {} : { group_instance_id: groupInstanceId }),
    };
  }

  /** Does what is due before messages are handed out: joins the group if needed, and starts an automatic commit. */
  async prepare(): Promise<void> {
    if (this.#isCommitDue) {
      this.#isCommitDue = false;
      this.#armCommit();
      // If another commit is still in flight, skip this automatic commit. The next automatic commit is due soon, and includes everything that this one would
      // have committed.
      if (this.#openCommits === 0)
        void this.#commitConsumed().catch((error: unknown) => this.#reportFailedCommit(error));
    }
    if (this.#subscription !== null && this.#membership.needsWork) await this.#membership.ensureStable();
  }

  /** Commits these offsets. With null, commits the positions of all partitions, so every message handed out counts as processed. */
  async commit(offsets: readonly CommittedOffset[] | null, signal?: AbortSignal): Promise<void> {
    const list = offsets ?? this.#host.done();
    await this.#commit(list, { signal });
    const byKey = new Map(list.map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]));
    // Remember these offsets as consumed, so that the next automatic commit does not overwrite them with older ones.
    for (const partition of this.#host.assigned()) partition.consumed = byKey.get(partition.key) ?? partition.consumed;
  }

  committed(partitions: readonly TopicPartitionInput[], signal?: AbortSignal): Promise<(CommittedOffset | null)[]> {
    return fetchCommitted(this.#cluster, this.#options.groupId, partitions, { signal });
  }

  /** Sets the partitions' first positions to the committed offsets. */
  async startFromCommitted(partitions: readonly AssignedPartition[]): Promise<void> {
    const generations = partitions.map(({ generation }) => generation);
    const found = await this.committed(partitions);
    partitions.forEach((partition, index) => {
      // Keep the position if the program has called `seek` while the committed offsets were being fetched, for example in `onAssigned`.
      if (partition.isRevoked || partition.generation !== generations[index]) return;
      const committed = found[index] ?? null;
      if (committed !== null) this.#committed.set(partition.key, committed.offset);
      this.#host.start(partition, committed);
    });
  }

  /**
   * Like `startFromCommitted`, but in the background and with retries: an open transaction may delay the coordinator's answer, and the group must be able to
   * rebalance meanwhile. The partitions are not read before the answer.
   */
  async startAssigned(partitions: readonly AssignedPartition[]): Promise<void> {
    const { deadlines, options, random } = this.#cluster.context;
    const policy = { initialMs: options.retryBackoffMs, maxMs: options.retryBackoffMsMax };
    for (let open = partitions, retry = 0; open.length > 0; retry++) {
      try {
        return await this.startFromCommitted(open);
      } catch (error) {
        if (this.#cluster.isClosed) return;
        const isSilent = error instanceof KafkaError && error.retriable && (this.isSubscribed || isUnstable(error));
        if (isSilent)
          this.#cluster.context.logger.warn(
            { error: error.message },
            "the committed offsets were not received in time",
          );
        else this.#host.notify(error);
      }
      await deadlines.sleep(clientBackoffMs(policy, retry, random)).catch(() => {});
      open = open.filter(({ isRevoked, isStarting }) => isStarting && !isRevoked);
    }
  }

  /** Commits consumed offsets and leaves the group. */
  async close(): Promise<void> {
    this.#stopListening();
    this.#commitTimer?.cancel();
    this.#topicsTimer?.cancel();
    if (this.#options.autoCommit)
      await this.#commitConsumed().catch((error: unknown) => this.#reportFailedCommit(error));
    await this.#membership.leave();
  }

  /** Sends one commit at a time. If two were retried in parallel, the older could arrive last and overwrite the newer one. */
  #commit(offsets: readonly CommittedOffset[], options: CommitOptions): Promise<void> {
    this.#openCommits++;
    const keys = new Set(offsets.map(({ topic, partition }) => topicPartitionKey(topic, partition)));
    const held = this.#host.assigned().filter(({ key }) => keys.has(key));
    const committed = this.#commitsDone.then(() => this.#commitNow(offsets, held, options));
    const end = (): void => void this.#openCommits--;
    this.#commitsDone = committed.then(end, end);
    return committed;
  }

  async #commitNow(
    offsets: readonly CommittedOffset[],
    held: readonly AssignedPartition[],
    options: CommitOptions,
  ): Promise<void> {
    for (let retry = 0; ; retry++) {
      this.#refuseLostCommit(offsets, held);
      const { committer, isExchanging } = this.#membership;
      try {
        // Behind a JoinGroup that the coordinator holds back, the commit would arrive only in the next generation.
        await commitOffsets(this.#cluster, committer, offsets, isExchanging ? { ...options, lane: "main" } : options);
        this.#publishCommit(offsets, null);
        break;
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        this.#publishCommit(offsets, error);
        // The member has got a new epoch or generation since the commit was sent, or is about to. If it still owns the
        // partitions, as a cooperative member does, the commit can be sent again with the new one.
        const now = this.#membership;
        const isOvertaken =
          rebalanceCodes.has(error.code) &&
          (isExchanging || now.isExchanging || now.committer.generation !== committer.generation);
        const isStale = error.code === "STALE_MEMBER_EPOCH" || (isOvertaken && held.length === offsets.length);
        if (!isStale || retry >= staleRetriesMax) {
          // A refusal for an earlier generation says nothing about the present one.
          if (!isOvertaken) this.#membership.onRefusedCommit(error);
          throw error;
        }
        const { deadlines, options: settings } = this.#cluster.context;
        if (now.committer.generation === committer.generation)
          await deadlines.sleep(settings.retryBackoffMs, options.signal);
      }
    }
    for (const { topic, partition, offset } of offsets) this.#committed.set(`${topic}-${partition}`, offset);
  }

  /**
   * Refuses to commit offsets of partitions that this member has lost, because the new owner may have read further. The coordinator might accept such a commit:
   * this member has a new, valid epoch by now, and an empty group accepts commits from anyone.
   */
  #refuseLostCommit(offsets: readonly CommittedOffset[], held: readonly AssignedPartition[]): void {
    if (offsets.length === 0 || this.#subscription === null) return;
    const lost = held.find(({ isRevoked }) => isRevoked);
    if (lost === undefined && this.#membership.committer.generation >= 0) return;
    const what = `commit of ${lost?.key ?? "offsets"} by group ${this.#options.groupId}`;
    throw errorFromCode(
      ErrorCode.UNKNOWN_MEMBER_ID,
      what,
      "the partition was taken from this consumer before it could commit",
    );
  }

  #publishCommit(offsets: readonly CommittedOffset[], error: KafkaError | null): void {
    if (error === null && offsets.length > 0) this.#host.committed(offsets);
    if (!commitChannel.hasSubscribers || offsets.length === 0) return;
    const { clientId } = this.#cluster.context.options;
    commitChannel.publish({ clientId, groupId: this.#options.groupId, offsets, error });
  }

  /** Commits consumed offsets. Waits only for a limited time, so that an unreachable coordinator blocks neither a rebalance nor closing. */
  async #commitConsumed(among: readonly AssignedPartition[] = this.#host.assigned()): Promise<void> {
    if (!this.#options.autoCommit) return;
    const late = (): Error => clientError("CLIENT_TIMEOUT", "the previous commit has not finished");
    await this.#cluster.context.deadlines.within(this.#commitsDone, commitMsMax, late);
    const offsets = among
      .filter(({ key, consumed }) => consumed >= 0 && this.#committed.get(key) !== consumed)
      .map(({ topic, partition, consumed, epochs }) => ({
        topic,
        partition,
        offset: consumed,
        leaderEpoch: epochs.before(consumed),
      }));
    await this.#commit(offsets, { timeoutMs: commitMsMax });
  }

  #reportFailedCommit(error: unknown): void {
    this.#cluster.context.logger.warn(
      { groupId: this.#options.groupId, error: String(error) },
      "the offsets were not committed",
    );
  }

  async #revoke(partitions: readonly TopicPartitionInput[], isLost: boolean): Promise<void> {
    if (partitions.length === 0) return;
    const keys = new Set(partitions.map(({ topic, partition }) => `${topic}-${partition}`));
    await this.#host.settle(partitions, isLost);
    const leaving = this.#host.assigned().filter(({ key }) => keys.has(key));
    if (!isLost) await this.#commitConsumed(leaving).catch((error: unknown) => this.#reportFailedCommit(error));
    const listener = this.#listener;
    if (isLost && listener.onLost !== undefined) await listener.onLost(partitions);
    else await listener.onRevoked?.(partitions);
    this.#host.remove(partitions);
    for (const key of keys) this.#committed.delete(key);
  }

  async #take(partitions: readonly TopicPartitionInput[]): Promise<void> {
    if (partitions.length === 0) return;
    const added = this.#host.add(partitions);
    this.#markUnsubscribed();
    await this.#listener.onAssigned?.(partitions);
    void this.startAssigned(added.filter(({ isStarting }) => isStarting));
  }

  /** The coordinator may take a while to assign by a new subscription. Until then, earlier topics yield no messages. */
  #markUnsubscribed(): void {
    const names = this.topicNames === null ? null : new Set(this.topicNames);
    for (const partition of this.#host.assigned()) partition.isUnsubscribed = names?.has(partition.topic) === false;
  }

  async #currentTopics(): Promise<readonly string[]> {
    const subscription = this.#subscription;
    if (subscription === null) throw clientError("CLIENT_INVALID_ARGUMENT", "subscribe first");
    this.#topics = isNames(subscription)
      ? subscription.map(topicNameOf)
      : await matchingTopics(this.#cluster, subscription);
    for (const topic of this.#topics) this.#cluster.metadata.touch(topic);
    if (this.#topics.some((topic) => this.#cluster.metadata.topic(topic) === undefined)) {
      await this.#cluster.metadata.refresh();
    }
    this.#partitionCounts = this.#countText();
    return this.#topics;
  }

  /** Called when the metadata has changed. If a subscribed topic was created, deleted or got more partitions, the group has to divide the partitions again. */
  #onMetadata(): void {
    if (this.#subscription === null || this.#membership.needsWork) return;
    const text = this.#countText();
    if (text === this.#partitionCounts) return;
    this.#partitionCounts = text;
    this.#membership.rejoin("a topic was created or deleted, or has more partitions");
  }

  #countText(): string {
    return this.#topics
      .map((topic) => `${topic}:${this.#cluster.metadata.topic(topic)?.partitions.length ?? 0}`)
      .join(",");
  }

  #armCommit(): void {
    this.#commitTimer?.cancel();
    if (!this.#options.autoCommit) return;
    this.#commitTimer = this.#cluster.context.deadlines.after(this.#options.autoCommitIntervalMs, () => {
      this.#isCommitDue = true;
      this.#host.wake();
    });
  }

  #armTopics(): void {
    const { deadlines, options } = this.#cluster.context;
    this.#topicsTimer?.cancel();
    this.#topicsTimer = deadlines.after(options.metadataAgeMsMax, () => {
      this.#armTopics();
      const subscription = this.#subscription;
      if (subscription === null || isNames(subscription)) return;
      matchingTopics(this.#cluster, subscription).then(
        (names) => {
          if (names.join() !== [...this.#topics].sort().join())
            this.#membership.rejoin("the pattern matches other topics");
        },
        () => {},
      );
    });
  }
}

function isUnstable({ code }: KafkaError): boolean {
  return code === "UNSTABLE_OFFSET_COMMIT";
}
