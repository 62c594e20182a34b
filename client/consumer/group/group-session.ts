// Connects a consumer with its group: keeps the subscription, and decides when to join and when to commit automatically.
// So the code of the group protocols knows nothing of positions, and the consumer nothing of the group protocols.
import type { TimerHandle } from "@blumfeld/core/base";
import { clientError } from "../../base/errors.ts";
import { type TopicPartitionInput, topicNameOf } from "../../base/records.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";
import type { AssignedPartition } from "../assigned-partition.ts";
import type { PartitionSet } from "../partition-set.ts";
import { AddedPartitions } from "./added-partitions.ts";
import { type CommittedOffset, fetchCommitted } from "./group-offsets.ts";
import { NegotiatedMembership } from "./negotiated-membership.ts";
import { OffsetCommitter } from "./offset-committer.ts";
import type { ResolvedGroupOptions } from "./options.ts";
import { type RebalanceListener, Rebalancer } from "./rebalancer.ts";
import { StartOffsets } from "./start-offsets.ts";
import { isBrokerPattern, isNames, matcherOf, matchingTopics, type Subscription } from "./subscription.ts";

const renewalCheckMs = 5000;

/** What the consumer provides to its group session. */
export interface GroupSessionContext {
  readonly partitions: PartitionSet;
  isRunning(): boolean;
  /**
   * Waits until the handlers of `run` are finished, so that the last commit for these partitions includes their messages.
   * Does not wait if `isLost`, because their results can no longer be committed.
   */
  settle(partitions: readonly AssignedPartition[], isLost: boolean): Promise<void>;
  /** Called with offsets that the coordinator has stored. */
  onCommitted(offsets: readonly CommittedOffset[]): void;
}

export class GroupSession {
  readonly committer: OffsetCommitter;
  readonly starts: StartOffsets;
  readonly #cluster: ClusterClient;
  readonly #options: ResolvedGroupOptions;
  readonly #partitions: PartitionSet;
  readonly #membership: NegotiatedMembership;
  readonly #rebalancer: Rebalancer;
  readonly #added: AddedPartitions;
  readonly #isRunning: () => boolean;
  #subscription: Subscription | null = null;
  #topics: readonly string[] = [];
  #partitionCounts = "";
  #commitTimer: TimerHandle | null = null;
  #topicsTimer: TimerHandle | null = null;
  #commits: "automatic" | "transactional" | "manual";
  #isCommitDue = false;
  #stopListening: () => void = () => {};

  constructor(cluster: ClusterClient, options: ResolvedGroupOptions, host: GroupSessionContext) {
    const { isRunning, onCommitted, partitions, settle } = host;
    const isSubscribed = (): boolean => this.isSubscribed;
    this.#cluster = cluster;
    this.#options = options;
    this.#partitions = partitions;
    this.#isRunning = isRunning;
    this.#commits = options.autoCommit ? "automatic" : "manual";
    const membership = new NegotiatedMembership(cluster, options, {
      topics: () => this.#currentTopics(),
      pattern: () => (isBrokerPattern(this.#subscription) ? this.#subscription.pattern : null),
      rebalanced: (event) => this.#rebalancer.onRebalanced(event),
      owned: () => partitions.all.map(({ topic, partition }) => ({ topic, partition })),
      revoke: (revoked, isLost) => this.#rebalancer.revoke(revoked, isLost),
      take: (assigned) => this.#rebalancer.take(assigned),
      wake: () => partitions.wake(),
    });
    this.#membership = membership;
    const isClassic = options.groupProtocol === "classic";
    this.committer = new OffsetCommitter({ cluster, partitions, membership, isClassic, isSubscribed, onCommitted });
    const { groupId } = options;
    this.#added = new AddedPartitions({ cluster, groupId, partitions, isRunning, commits: () => this.#commits });
    this.starts = new StartOffsets(cluster, groupId, partitions, this.committer.stored, isSubscribed, this.#added);
    this.#rebalancer = new Rebalancer({
      cluster,
      partitions,
      committer: this.committer,
      starts: this.starts,
      listenerMsMax: options.pollIntervalMsMax,
      isAutoCommitted: () => this.#isAutoCommitted,
      isMemberLost: () => membership.isLost,
      isReading: () => membership.isAsking || isRunning(),
      markUnsubscribed: () => this.#markUnsubscribed(),
      settle,
    });
  }

  get #isAutoCommitted(): boolean {
    return this.#commits === "automatic";
  }

  get isSubscribed(): boolean {
    return this.#subscription !== null;
  }

  /** Whether the running code was called by the rebalance listener. */
  get isInListener(): boolean {
    return this.#rebalancer.isInListener;
  }

  /** Whether `prepare` has to be called before messages are handed out, for example to join the group or to commit. */
  get needsWork(): boolean {
    if (this.#isCommitDue) return true;
    return this.#subscription !== null && (this.#membership.needsWork || this.#rebalancer.isRetryDue);
  }

  subscribe(subscription: Subscription, listener: RebalanceListener): void {
    this.#subscription = subscription;
    this.#rebalancer.listener = listener;
    this.#markUnsubscribed();
    this.#armCommit();
    this.#stopListening();
    this.#stopListening = this.#cluster.metadata.onUpdate(() => this.#onMetadata());
    if (!Array.isArray(subscription)) this.#armTopics();
    this.#membership.rejoin("the member joined the group or changed its subscription");
  }

  /** Call this when the program assigns partitions manually, before it removes those in `leaving`. */
  onAssign(leaving: readonly AssignedPartition[]): void {
    if (this.#commitTimer === null) this.#armCommit();
    if (this.#isAutoCommitted && leaving.length > 0) void this.committer.commitDone(leaving);
  }

  /**
   * Ends automatic commits for good, because transactions commit the offsets from now on. An automatic commit could arrive
   * after a later transaction's and move the offset back. Resolves when none is in flight.
   */
  stopAutoCommit(): Promise<void> {
    this.#commits = "transactional";
    this.#isCommitDue = false;
    this.#commitTimer?.cancel();
    return this.committer.idle();
  }

  /** All partitions of the subscribed topics, whoever owns them. */
  async subscribedPartitions(): Promise<TopicPartitionInput[]> {
    const topics = await this.#subscribedTopics();
    await this.#cluster.metadata.refresh();
    return topics.flatMap((topic) =>
      (this.#cluster.metadata.topic(topic)?.partitions ?? []).map(({ partition }) => ({ topic, partition })),
    );
  }

  /** The subscribed topics; null if a pattern selects them. */
  get topicNames(): readonly string[] | null {
    return this.#subscription === null || !isNames(this.#subscription) ? null : this.#subscription.map(topicNameOf);
  }

  /** Whether the subscription is a pattern that matches this topic. */
  matches(topic: string): boolean {
    const subscription = this.#subscription;
    return subscription !== null && !isNames(subscription) && matcherOf(subscription)(topic);
  }

  /** Subscribes to more topics. The returned function removes them, unless `subscribe` was called in the meantime. */
  addTopics(topics: readonly string[]): () => void {
    const before = this.#subscription;
    if (before === null || !isNames(before))
      throw clientError("CLIENT_INVALID_ARGUMENT", "the consumer has no subscription; subscribe to topics by name");
    const wider = [...new Set([...before.map(topicNameOf), ...topics])];
    this.subscribe(wider, this.#rebalancer.listener);
    return () => {
      if (this.#subscription === wider) this.subscribe(before, this.#rebalancer.listener);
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
    this.#rebalancer.onRead();
  }

  asked(): void {
    this.#membership.asked();
  }

  /** The labels of the client's metrics, as KIP-714 defines them. */
  get labels(): Readonly<Record<string, string>> {
    const { groupId, groupInstanceId, memberId } = this.#membership.committer;
    return {
      group_id: groupId,
      group_member_id: memberId,
      ...(groupInstanceId == null ? {} : { group_instance_id: groupInstanceId }),
    };
  }

  /** Does what is due before messages are handed out: joins the group if needed, and starts an automatic commit. */
  async prepare(): Promise<void> {
    if (this.#isCommitDue) this.#autoCommit();
    if (this.#subscription !== null && this.#membership.needsWork) await this.#membership.ensureStable();
    if (this.#rebalancer.isRetryDue) await this.#rebalancer.retryAssigned();
  }

  committed(partitions: readonly TopicPartitionInput[], signal?: AbortSignal): Promise<(CommittedOffset | null)[]> {
    return fetchCommitted(this.#cluster, this.#options.groupId, partitions, { signal });
  }

  /** Gives up the partitions, commits what is done, and leaves the group. */
  async close(): Promise<void> {
    this.#stopListening();
    this.#commitTimer?.cancel();
    this.#topicsTimer?.cancel();
    if (!this.#isAutoCommitted) await this.committer.renew();
    if (this.isSubscribed) await this.#rebalancer.close();
    else if (this.#isAutoCommitted) await this.committer.commitDone(this.#partitions.all);
    await this.#membership.leave();
  }

  /** The coordinator may take a while to assign by a new subscription. Until then, earlier topics yield no messages. */
  #markUnsubscribed(): void {
    const names = this.topicNames === null ? null : new Set(this.topicNames);
    for (const partition of this.#partitions.all) partition.isUnsubscribed = names?.has(partition.topic) === false;
  }

  /** Returns the topics of the subscription. If its pattern matches other ones by now, the member joins again. */
  async lookUpTopics(): Promise<readonly string[]> {
    const subscription = this.#subscription;
    if (subscription === null || isNames(subscription)) return this.topicNames ?? [];
    const names = await matchingTopics(this.#cluster, subscription);
    const hasChanged = names.join() !== [...this.#topics].sort().join();
    if (hasChanged && !this.#membership.needsWork) this.#membership.rejoin("the pattern matches other topics");
    return names;
  }

  async #subscribedTopics(): Promise<readonly string[]> {
    const subscription = this.#subscription;
    if (subscription === null) throw clientError("CLIENT_INVALID_ARGUMENT", "subscribe first");
    const topics = isNames(subscription)
      ? subscription.map(topicNameOf)
      : await matchingTopics(this.#cluster, subscription);
    for (const topic of topics) this.#cluster.metadata.touch(topic);
    return topics;
  }

  async #currentTopics(): Promise<readonly string[]> {
    this.#topics = await this.#subscribedTopics();
    if (this.#topics.some((topic) => this.#cluster.metadata.topic(topic) === undefined)) {
      await this.#cluster.metadata.refresh();
    }
    this.#partitionCounts = this.#countText();
    this.#added.keepOnly(this.#topics);
    this.#added.observe(this.#topics);
    return this.#topics;
  }

  /** Called when the metadata has changed. If a subscribed topic was created, deleted or got more partitions, the group has to divide the partitions again. */
  #onMetadata(): void {
    this.#added.observe(this.#topics);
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
    if (!this.#isAutoCommitted) {
      this.#commitTimer = this.#cluster.context.deadlines.after(renewalCheckMs, () => {
        this.#armCommit();
        void this.committer.renew();
      });
      return;
    }
    this.#commitTimer = this.#cluster.context.deadlines.after(this.#options.autoCommitIntervalMs, () => {
      this.#isCommitDue = true;
      // Behind a slow handler `run` asks for no messages, but what is done by then should not wait for that handler.
      if (this.#isRunning() && !(this.isSubscribed && this.#membership.needsWork)) this.#autoCommit();
      else this.#partitions.wake();
    });
  }

  #autoCommit(): void {
    this.#isCommitDue = false;
    this.#armCommit();
    // If another commit is still in flight, the next automatic commit is soon enough.
    if (!this.committer.isBusy) void this.committer.commitDone(this.#partitions.all);
  }

  #armTopics(): void {
    const { deadlines, options } = this.#cluster.context;
    this.#topicsTimer?.cancel();
    this.#topicsTimer = deadlines.after(options.metadataAgeMsMax, () => {
      this.#armTopics();
      const subscription = this.#subscription;
      if (subscription === null || isNames(subscription)) return;
      // After a failure, the next round looks again.
      this.lookUpTopics().catch(() => {});
    });
  }
}
