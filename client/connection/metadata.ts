// The client's view of the cluster: brokers, topics by name and id, leaders and their epochs. `ClusterClient` passes in `ask`, which sends the requests. Only
// one request is in flight at a time. If more refreshes are requested before its answer arrives, one further request serves all of them.
//
// A leader with an older epoch never replaces a newer one. Otherwise an answer from a broker with outdated metadata would send requests back to the previous
// leader.
import { clientBackoffMs, type TimerHandle, type Uuid, unlessAborted, uuidZero } from "@blumfeld/core/base";
import { ancestorsProperty, type LogAncestor } from "@blumfeld/core/model";
import type { MetadataResponse } from "@blumfeld/core/protocol";
import { clientError, errorFromCode, KafkaError } from "../base/errors.ts";
import type { BrokerAddress } from "./addresses.ts";
import type { ClientContext } from "./context.ts";

/** A broker of the cluster. */
export interface BrokerInfo extends BrokerAddress {
  readonly nodeId: number;
  readonly rack: string | null;
}

/** A partition in the cluster's metadata. */
export interface PartitionInfo {
  readonly partition: number;
  /** The leader's node id; -1 if there is none. */
  leaderId: number;
  /** The leader's epoch; -1 if the broker does not report it. */
  leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
}

/** A topic in the cluster's metadata. */
export interface TopicInfo {
  readonly name: string;
  /** The topic's id; `uuidZero` if the broker reports none (before Kafka 2.8). */
  readonly id: Uuid;
  /** If a standby or a restore has made the topic: the topics whose offsets it continues. */
  readonly ancestors?: readonly LogAncestor[];
  /** Set while a restore is filling the topic. */
  readonly isRestoring?: true;
  readonly isInternal: boolean;
  /** Indexed by partition number, without gaps. */
  readonly partitions: readonly PartitionInfo[];
}

export interface MetadataQuestion {
  /** The topics whose metadata is requested. Null: all topics. */
  readonly topics: readonly string[] | null;
  readonly allowAutoTopicCreation: boolean;
}

/** The new leader that a refused Produce or Fetch names in its answer (KIP-951). */
export interface LeaderHint {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly endpoint: BrokerInfo | null;
}

export interface MetadataOptions {
  readonly allowAutoTopicCreation: boolean;
  /** The metadata of a topic that the program has not used for this long is no longer refreshed. */
  readonly topicIdleMsMax: number;
}

const errorRebootstrapRequired = 129;
/**
 * If a record or an offset has a later leader epoch than the metadata, the partition counts as having no leader until a broker reports that epoch, but at most
 * for this long. Without this limit, an old committed offset could leave the partition without a leader forever: a recreated topic starts its epochs at 0, so
 * the offset's epoch may never come.
 */
const unnamedLeaderMsMax = 30_000;

export class Metadata {
  clusterId: string | null = null;
  controllerId = -1;
  /** Why the last refresh failed; null if it succeeded. */
  lastFailure: KafkaError | null = null;
  brokers: ReadonlyMap<number, BrokerInfo> = new Map();
  /** Is called with a broker's id when a refresh shows that it no longer leads a partition. */
  onLeaderReplaced: (nodeId: number) => void = () => {};
  readonly #context: ClientContext;
  readonly #ask: (question: MetadataQuestion) => Promise<MetadataResponse>;
  readonly #options: MetadataOptions;
  readonly #topics = new Map<string, TopicInfo>();
  readonly #namesById = new Map<Uuid, string>();
  /** Topics whose metadata is refreshed, with the time each was last used. */
  readonly #wanted = new Map<string, number>();
  readonly #refusals = new Map<string, KafkaError>();
  readonly #listeners = new Set<() => void>();
  /**
   * When a leader hint (KIP-951) last changed the partition's leader, in monotonic milliseconds. If another hint comes shortly after it, the client waits
   * before it sends the request again.
   */
  readonly #hintedMs = new WeakMap<PartitionInfo, number>();
  /**
   * Partitions whose new leader is not in the metadata yet. The client knows that there is one, because a record or an offset had a later leader epoch. The
   * value is the time when the client began to wait for the new metadata.
   */
  readonly #unnamedSinceMs = new WeakMap<PartitionInfo, number>();
  #current: Promise<void> | null = null;
  #next: Promise<void> | null = null;
  #ageTimer: TimerHandle | null = null;
  #background: TimerHandle | null = null;
  #failures = 0;
  #closed = false;

  constructor(
    context: ClientContext,
    options: MetadataOptions,
    ask: (question: MetadataQuestion) => Promise<MetadataResponse>,
  ) {
    this.#context = context;
    this.#options = options;
    this.#ask = ask;
  }

  /** The topic as of the last refresh; undefined if unknown. */
  topic(name: string): TopicInfo | undefined {
    return this.#topics.get(name);
  }

  topicName(id: Uuid): string | undefined {
    return this.#namesById.get(id);
  }

  topicNames(): string[] {
    return [...this.#topics.keys()];
  }

  /** The names of the known topics in which one of these brokers leads a partition. */
  topicsLedBy(nodeIds: readonly number[]): string[] {
    return [...this.#topics.values()]
      .filter(({ partitions }) => partitions.some(({ leaderId }) => nodeIds.includes(leaderId)))
      .map(({ name }) => name);
  }

  partition(topic: string, partition: number): PartitionInfo | undefined {
    return this.#topics.get(topic)?.partitions[partition];
  }

  /** The error that the last refresh returned for this topic; undefined if there was none. */
  refusal(topic: string): KafkaError | undefined {
    return this.#refusals.get(topic);
  }

  /** Marks the topic as used, so that its metadata continues to be refreshed. */
  touch(topic: string): void {
    this.#wanted.set(topic, this.#context.clock.monotonicMs());
  }

  /**
   * Calls back after each refresh of the metadata, and each time that a refused request named a partition's new leader. The returned function removes the
   * listener.
   */
  onUpdate(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Refreshes the metadata. If a refresh is already in flight, this call waits for the refresh after it. All calls that are made in the meantime share that
   * next refresh. Rejects with the brokers' or the network's error.
   */
  refresh(): Promise<void> {
    if (this.#closed) return Promise.reject(clientError("CLIENT_CLOSED", "the client is closed"));
    if (this.#current === null) {
      this.#current = this.#run().finally(() => {
        this.#current = null;
      });
      return this.#current;
    }
    this.#next ??= this.#current
      .catch(() => {})
      .then(() => {
        this.#next = null;
        return this.refresh();
      });
    return this.#next;
  }

  /** Refreshes the metadata in the background, no sooner than the back-off allows. Call this when the metadata has turned out to be outdated. */
  requestRefresh(): void {
    if (this.#background !== null || this.#closed) return;
    const { options, random, deadlines } = this.#context;
    const policy = { initialMs: options.retryBackoffMs, maxMs: options.retryBackoffMsMax };
    const delayMs = clientBackoffMs(policy, this.#failures, random);
    this.#background = deadlines.after(this.#failures === 0 ? delayMs / 2 : delayMs, () => {
      this.#background = null;
      this.refresh().catch((error: unknown) => {
        this.#context.logger.debug({ error: String(error) }, "metadata refresh failed");
        this.requestRefresh();
      });
    });
  }

  /** Resolves when the topic is known. Rejects at `deadlineMs` (monotonic), or with an error that waiting cannot fix. */
  async waitForTopic(name: string, deadlineMs: number, signal?: AbortSignal): Promise<TopicInfo> {
    this.touch(name);
    const { clock, deadlines, options, random } = this.#context;
    const policy = { initialMs: options.retryBackoffMs, maxMs: options.retryBackoffMsMax };
    let last: unknown;
    for (let attempt = 0; ; attempt++) {
      const known = this.#topics.get(name);
      if (known !== undefined) return known;
      signal?.throwIfAborted();
      const leftMs = deadlineMs - clock.monotonicMs();
      if (leftMs <= 0) throw missingTopic(name, last);
      try {
        const answered = unlessAborted(this.refresh(), signal);
        await deadlines.within(answered, leftMs, () => missingTopic(name, last));
        last = this.#refusals.get(name);
      } catch (error) {
        if (signal?.aborted === true) throw error;
        last = error;
      }
      if (this.#topics.has(name)) continue;
      if (last instanceof KafkaError && !last.retriable) throw last;
      const pauseMs = Math.min(clientBackoffMs(policy, attempt, random), Math.max(0, deadlineMs - clock.monotonicMs()));
      await deadlines.sleep(pauseMs, signal);
    }
  }

  /**
   * Applies the newer leader that a refused request named. Returns true if the request can be sent to that leader at once. Returns false if the caller has to
   * wait first: the named leader is not newer than the known one, or another hint came just before, so two brokers may each be naming the other as the leader.
   */
  applyLeaderHint(topic: string, partition: number, hint: LeaderHint): boolean {
    const known = this.partition(topic, partition);
    if (known === undefined || hint.leaderId < 0 || hint.leaderEpoch <= known.leaderEpoch) return false;
    if (hint.endpoint !== null) {
      this.brokers = new Map(this.brokers).set(hint.endpoint.nodeId, hint.endpoint);
    }
    if (!this.brokers.has(hint.leaderId)) return false;
    known.leaderId = hint.leaderId;
    known.leaderEpoch = hint.leaderEpoch;
    this.#unnamedSinceMs.delete(known);
    this.#notify();
    const now = this.#context.clock.monotonicMs();
    const isFirst =
      now - (this.#hintedMs.get(known) ?? Number.NEGATIVE_INFINITY) >= this.#context.options.retryBackoffMs;
    this.#hintedMs.set(known, now);
    return isFirst;
  }

  /**
   * Call this with the leader epoch of a record or an offset (KIP-320). If that epoch is later than the one in the metadata, the partition has a new leader,
   * which the metadata does not name yet. The old leader may not know that it was replaced, and would answer that offsets past the end of its own log are out
   * of range. So the partition counts as having no leader until the metadata names the new one, or until `unnamedLeaderMsMax` has passed.
   */
  noteLeaderEpoch(topic: string, partition: number, leaderEpoch: number): void {
    const known = this.partition(topic, partition);
    if (known === undefined || known.leaderEpoch < 0 || leaderEpoch <= known.leaderEpoch) return;
    known.leaderId = -1;
    known.leaderEpoch = leaderEpoch;
    this.#unnamedSinceMs.set(known, this.#context.clock.monotonicMs());
    this.requestRefresh();
  }

  /** Forgets the brokers, so that the next refresh asks the bootstrap addresses. Keeps the topics. */
  forgetBrokers(): void {
    this.brokers = new Map();
    this.controllerId = -1;
  }

  close(): void {
    this.#closed = true;
    this.#ageTimer?.cancel();
    this.#background?.cancel();
    this.#listeners.clear();
  }

  async #run(): Promise<void> {
    const now = this.#context.clock.monotonicMs();
    for (const [name, usedMs] of this.#wanted) {
      if (now - usedMs <= this.#options.topicIdleMsMax) continue;
      this.#wanted.delete(name);
      this.#forgetTopic(name);
    }
    const topics = [...this.#wanted.keys()];
    try {
      const answer = await this.#ask({ topics, allowAutoTopicCreation: this.#options.allowAutoTopicCreation });
      this.apply(answer, topics);
      this.#failures = 0;
      this.lastFailure = null;
    } catch (error) {
      this.#failures++;
      if (error instanceof KafkaError) this.lastFailure = error;
      // The brokers ask the client to start again from the bootstrap addresses (KIP-1102).
      if (error instanceof KafkaError && error.recovery === "rebootstrap") this.forgetBrokers();
      throw error;
    }
  }

  /** Applies an answer to a Metadata request. Topics in `asked` that are missing from the answer no longer exist. */
  apply(answer: MetadataResponse, asked: readonly string[]): void {
    if (answer.errorCode === errorRebootstrapRequired) throw errorFromCode(answer.errorCode, "Metadata");
    this.clusterId = answer.clusterId ?? this.clusterId;
    this.controllerId = answer.controllerId;
    this.brokers = new Map(
      answer.brokers.map(({ nodeId, host, port, rack }) => [nodeId, { nodeId, host, port, rack }]),
    );
    const missing = new Set(asked);
    let isStale = false;
    for (const topic of answer.topics) {
      const name = topic.name ?? this.#namesById.get(topic.topicId);
      if (name === undefined || name === null) continue;
      missing.delete(name);
      if (topic.errorCode !== 0) {
        const refusal = errorFromCode(topic.errorCode, `topic ${name}`);
        this.#refusals.set(name, refusal);
        if (!refusal.retriable || refusal.code === "UNKNOWN_TOPIC_OR_PARTITION") this.#forgetTopic(name);
        isStale ||= refusal.retriable;
        continue;
      }
      this.#refusals.delete(name);
      isStale = this.#applyTopic(name, topic) || isStale;
    }
    for (const name of missing) this.#forgetTopic(name);
    this.#armAge();
    this.#notify();
    if (isStale && this.#wanted.size > 0) this.requestRefresh();
  }

  /** Applies the answer's part about one topic. Returns true if a partition has no leader, so that another refresh is needed. */
  #applyTopic(name: string, topic: MetadataResponse["topics"][number]): boolean {
    const known = this.#topics.get(name);
    const sameTopic = known !== undefined && (known.id === topic.topicId || topic.topicId === uuidZero);
    const partitions: PartitionInfo[] = [];
    const nowMs = this.#context.clock.monotonicMs();
    let isStale = false;
    for (const from of topic.partitions) {
      if (from.partitionIndex < 0 || from.partitionIndex >= topic.partitions.length) continue;
      const before = sameTopic ? known.partitions[from.partitionIndex] : undefined;
      const unnamedSinceMs = before === undefined ? undefined : this.#unnamedSinceMs.get(before);
      const isWaitOver = unnamedSinceMs !== undefined && nowMs - unnamedSinceMs >= unnamedLeaderMsMax;
      const isOlder =
        before !== undefined && from.leaderEpoch >= 0 && from.leaderEpoch < before.leaderEpoch && !isWaitOver;
      const leaderId = isOlder ? before.leaderId : from.leaderId;
      if (leaderId < 0 || from.errorCode === 5) isStale = true;
      if (before !== undefined && before.leaderId >= 0 && before.leaderId !== leaderId)
        this.onLeaderReplaced(before.leaderId);
      const info: PartitionInfo = {
        partition: from.partitionIndex,
        leaderId,
        leaderEpoch: isOlder ? before.leaderEpoch : from.leaderEpoch,
        replicas: from.replicaNodes,
        isr: from.isrNodes,
        offlineReplicas: from.offlineReplicas,
      };
      if (isOlder && unnamedSinceMs !== undefined) this.#unnamedSinceMs.set(info, unnamedSinceMs);
      partitions[from.partitionIndex] = info;
    }
    for (let index = 0; index < topic.partitions.length; index++) {
      partitions[index] ??= {
        partition: index,
        leaderId: -1,
        leaderEpoch: -1,
        replicas: [],
        isr: [],
        offlineReplicas: [],
      };
    }
    if (known !== undefined && known.id !== topic.topicId) this.#namesById.delete(known.id);
    this.#topics.set(name, {
      name,
      id: topic.topicId,
      isInternal: topic.isInternal,
      partitions,
      ...ancestorsProperty(topic.ancestors),
      ...(topic.isRestoring && { isRestoring: true }),
    });
    if (topic.topicId !== uuidZero) this.#namesById.set(topic.topicId, name);
    return isStale;
  }

  #forgetTopic(name: string): void {
    const known = this.#topics.get(name);
    if (known === undefined) return;
    this.#topics.delete(name);
    this.#namesById.delete(known.id);
  }

  #armAge(): void {
    this.#ageTimer?.cancel();
    this.#ageTimer = this.#context.deadlines.after(this.#context.options.metadataAgeMsMax, () => this.requestRefresh());
  }

  #notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}

/** The error after waiting for a topic's metadata has timed out. `last`: the last error of the requests for that metadata. */
export function missingTopic(name: string, last: unknown): KafkaError {
  if (last instanceof KafkaError && last.code === "UNKNOWN_TOPIC_OR_PARTITION") {
    return clientError(last.code, `the cluster has no topic ${name}`, last);
  }
  const detail = last instanceof Error ? `: ${last.message}` : "";
  return clientError("CLIENT_TIMEOUT", `the metadata of topic ${name} was not received in time${detail}`, last);
}
