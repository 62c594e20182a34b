// The assigned partitions: where each starts, which of them have records to hand out, and which reads wait for records. The fetcher adds records, and the
// consumer takes messages. `GroupSession` joins the group and commits offsets.

import { topicPartitionKey } from "@blumfeld/core/model";
import { type ClientFacts, clientFacts } from "../base/client-facts.ts";
import { clientError, type KafkaError } from "../base/errors.ts";
import { lookUpOffsets } from "../base/offset-lookup.ts";
import type { TopicPartitionInput } from "../base/records.ts";
import { Wakers } from "../base/wakers.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import { AssignedPartition } from "./assigned-partition.ts";
import { Fetcher } from "./fetcher.ts";
import type { CommittedOffset } from "./group/group-offsets.ts";
import type { Message, MessageBatch } from "./message.ts";
import type { ResolvedConsumerOptions } from "./options.ts";

/** Where to start. A negative number is that many offsets before the end. */
export type StartAt = "beginning" | "end" | number | { readonly timestamp: number };

/**
 * An offset, and the leader epoch of the record before it, as `positions()` returns them. A consumer that starts there first checks whether an election has
 * truncated the leader's log below the offset (KIP-320).
 */
export interface OffsetWithEpoch {
  readonly offset: number;
  readonly leaderEpoch?: number;
}

/** An offset in a partition. */
export interface PartitionOffset extends TopicPartitionInput {
  readonly offset: number;
}

export type Take<Item> = (partition: AssignedPartition, options: ResolvedConsumerOptions) => Item | null;
export const takeMessage: Take<Message> = (partition, options) => partition.takeMessage(options);
export const takeBatch: Take<MessageBatch> = (partition, options) => partition.takeBatch(options);

export class PartitionSet {
  readonly fetcher: Fetcher;
  /**
   * True while `run` is active. Then `run` decides which messages count as processed. Otherwise, messages count as processed when the program asks for the next
   * one.
   */
  isTracked = false;
  readonly #cluster: ClusterClient;
  readonly #options: ResolvedConsumerOptions;
  readonly #client: ClientFacts;
  readonly #wakers = new Wakers();
  /**
   * Partitions with buffered records, in the order in which messages are taken from them. When the records of one fetch are used up, their partition moves to
   * the end.
   */
  readonly #ready = new Set<AssignedPartition>();
  /** Partitions whose messages the program has got since it last asked for more. When it next asks, these messages count as processed. */
  readonly #handed = new Set<AssignedPartition>();
  #isClosed = false;

  constructor(cluster: ClusterClient, options: ResolvedConsumerOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#client = clientFacts(cluster, options.group?.groupId ?? null);
    this.fetcher = new Fetcher(cluster, options, () => this.wake());
  }

  get all(): AssignedPartition[] {
    return [...this.fetcher.partitions.values()];
  }

  get hasReady(): boolean {
    return this.#ready.size > 0;
  }

  find({ partition, topic }: TopicPartitionInput): AssignedPartition | undefined {
    return this.fetcher.partitions.get(topicPartitionKey(topic, partition));
  }

  /** Returns the assigned partition. Throws CLIENT_NOT_ASSIGNED if it is not assigned. */
  get(where: TopicPartitionInput): AssignedPartition {
    const found = this.find(where);
    if (found === undefined)
      throw clientError("CLIENT_NOT_ASSIGNED", `${where.topic}-${where.partition} is not assigned`);
    return found;
  }

  /** Adds a partition without a position. Nothing is fetched until it gets one. */
  add({ partition, topic }: TopicPartitionInput): AssignedPartition {
    const key = topicPartitionKey(topic, partition);
    const assigned = new AssignedPartition(topic, partition, key, this.#client);
    assigned.isStarting = true;
    this.fetcher.partitions.set(key, assigned);
    this.#cluster.metadata.touch(topic);
    return assigned;
  }

  remove(partition: AssignedPartition): void {
    this.fetcher.partitions.delete(partition.key);
    this.#ready.delete(partition);
    partition.isRevoked = true;
    // Whoever still holds the object, such as a commit that waits for its turn, must find no offset in it.
    this.fetcher.freed(partition.seek(-1));
    this.wake();
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.fetcher.close();
  }

  // --- records for the program ------------------------------------------------------------------

  /**
   * Takes the next item from a partition with buffered records; null if there is none. If an error is waiting to be reported to the program, throws that error
   * instead.
   */
  take<Item>(take: Take<Item>): Item | null {
    this.throwError();
    for (const partition of this.#ready) {
      if (partition.isPaused || partition.isHeld || partition.isChecking || partition.isUnsubscribed) continue;
      const before = partition.bufferedBytes;
      try {
        const item = take(partition, this.#options);
        if (item !== null) {
          if (this.#options.group !== null) this.#handed.add(partition);
          return item;
        }
      } finally {
        const freed = before - partition.bufferedBytes;
        if (freed > 0) {
          this.fetcher.freed(freed);
          this.#ready.delete(partition);
          if (partition.hasData) this.#ready.add(partition);
        } else if (!partition.hasData) this.#ready.delete(partition);
      }
    }
    return null;
  }

  /** Call this when the program asks for more messages. The messages that it already got then count as processed. */
  markConsumed(): void {
    if (this.#handed.size === 0) return;
    if (!this.isTracked) for (const partition of this.#handed) partition.consumed = partition.position;
    this.#handed.clear();
  }

  /** The offsets to commit. Each is the offset after the last message handed out or, during `run`, after the last processed one. */
  done(): CommittedOffset[] {
    const offsets: CommittedOffset[] = [];
    for (const { consumed, epochs, partition, position, topic } of this.all) {
      const offset = this.isTracked ? consumed : position;
      if (offset >= 0) offsets.push({ topic, partition, offset, leaderEpoch: epochs.before(offset) });
    }
    return offsets;
  }

  notify(error: unknown): void {
    if (this.#isClosed) return;
    this.fetcher.error ??= error as KafkaError;
    this.wake();
  }

  /** Whether an error is waiting to be reported to the program. */
  get hasError(): boolean {
    return this.fetcher.error !== null;
  }

  throwError(): void {
    const { error } = this.fetcher;
    if (error === null) return;
    this.fetcher.error = null;
    throw error;
  }

  wake(): void {
    for (const partition of this.fetcher.partitions.values()) if (partition.hasData) this.#ready.add(partition);
    this.#wakers.wake();
  }

  /** Waits until `wake` is called, because there may be new messages or something else to do. */
  woken(signal: AbortSignal | undefined): Promise<void> {
    return this.#wakers.woken(signal);
  }

  // --- where reading starts ---------------------------------------------------------------------

  startAt(partition: AssignedPartition, startAt: StartAt | OffsetWithEpoch): void {
    this.#ready.delete(partition);
    if (typeof startAt === "number" && startAt >= 0) this.fetcher.freed(partition.seek(startAt));
    else if (typeof startAt === "number") this.fetcher.freed(partition.requireReset({ beforeEnd: -startAt }));
    else if (startAt === "beginning") this.fetcher.freed(partition.requireReset("earliest"));
    else if (startAt === "end") this.fetcher.freed(partition.requireReset("latest"));
    else if ("offset" in startAt) this.fetcher.freed(partition.seek(startAt.offset, startAt.leaderEpoch));
    else this.fetcher.freed(partition.requireReset(startAt));
    this.wake();
  }

  /** Starts reading at the committed offset or, if there is none, where `autoOffsetReset` says. */
  startCommitted(partition: AssignedPartition, committed: CommittedOffset | null): void {
    if (committed === null) this.startByPolicy(partition);
    else this.fetcher.freed(partition.seek(committed.offset, committed.leaderEpoch));
    this.wake();
    this.fetcher.schedule();
  }

  startByPolicy(partition: AssignedPartition): void {
    partition.isStarting = false;
    const target = this.fetcher.resetTarget();
    // `target` is null if `autoOffsetReset` is "none". The program then has to call `seek`; otherwise its next read throws an error.
    if (target !== null) partition.requireReset(target);
  }

  /** Drops the partition's position and its buffered records. The caller has to set a new position. */
  restart(partition: AssignedPartition): void {
    this.#ready.delete(partition);
    this.#handed.delete(partition);
    this.fetcher.freed(partition.restart());
  }

  async offsets(
    partitions: readonly TopicPartitionInput[],
    timestamp: number,
    signal?: AbortSignal,
  ): Promise<PartitionOffset[]> {
    const { isReadCommitted } = this.#options;
    const questions = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp }));
    const answers = await lookUpOffsets(this.#cluster, questions, { isReadCommitted, signal });
    return answers.map(({ topic, partition, offset }) => ({ topic, partition, offset }));
  }
}
