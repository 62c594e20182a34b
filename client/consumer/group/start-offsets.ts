// Starts partitions at the offsets that their group has committed.
import { clientBackoffMs } from "@blumfeld/core/base";
import { KafkaError } from "../../base/errors.ts";
import type { ClusterClient } from "../../connection/cluster-client.ts";
import type { AssignedPartition } from "../assigned-partition.ts";
import type { PartitionSet } from "../partition-set.ts";
import type { AddedPartitions } from "./added-partitions.ts";
import { type CommittedOffset, fetchCommitted } from "./group-offsets.ts";
import type { StoredOffsets } from "./stored-offsets.ts";

/** Copies of the group's offsets, which outlast their expiry. */
interface StartCopies {
  restored(partitions: readonly AssignedPartition[]): Promise<ReadonlyMap<AssignedPartition, number>>;
  onFetched?(offsets: readonly CommittedOffset[]): void;
}

export class StartOffsets {
  #copies: StartCopies | null = null;
  readonly #cluster: ClusterClient;
  readonly #groupId: string;
  readonly #partitions: PartitionSet;
  readonly #stored: StoredOffsets;
  readonly #isSubscribed: () => boolean;
  readonly #added: AddedPartitions;

  constructor(
    cluster: ClusterClient,
    groupId: string,
    partitions: PartitionSet,
    stored: StoredOffsets,
    isSubscribed: () => boolean,
    added: AddedPartitions,
  ) {
    this.#cluster = cluster;
    this.#groupId = groupId;
    this.#partitions = partitions;
    this.#stored = stored;
    this.#isSubscribed = isSubscribed;
    this.#added = added;
  }

  /** `assign` starts partitions before a run brings its copies, so those that have found no offset start again. */
  useCopies(copies: StartCopies): void {
    const early = this.#copies === null ? this.#partitions.untouched : [];
    this.#copies = copies;
    for (const partition of early) this.#partitions.restart(partition);
    this.startInBackground(early);
  }

  /**
   * Asks for the committed offsets, and starts the partitions there. Rejects if the first attempt fails, but goes on
   * trying in the background, because a partition without a position is never read.
   */
  async start(partitions: readonly AssignedPartition[]): Promise<void> {
    try {
      await this.#tryToStart(partitions);
    } catch (error) {
      void this.#keepTrying(partitions, 1);
      throw error;
    }
  }

  /**
   * Like `start`, but reports errors at the program's next read. An open transaction may delay the coordinator's answer,
   * and the group must be able to rebalance meanwhile. The partitions are not read before the answer.
   */
  startInBackground(partitions: readonly AssignedPartition[]): void {
    void this.#keepTrying(partitions, 0);
  }

  async #tryToStart(partitions: readonly AssignedPartition[]): Promise<void> {
    const generations = partitions.map(({ generation }) => generation);
    if (partitions.some((partition) => this.#added.isUnknown(partition))) await this.#cluster.metadata.refresh();
    const found = await fetchCommitted(this.#cluster, this.#groupId, partitions);
    this.#copies?.onFetched?.(found.filter((offset) => offset !== null));
    const uncommitted = partitions.filter((_, index) => found[index] == null);
    const restored = this.#copies && (await this.#copies.restored(uncommitted));
    if (uncommitted.length > 0 && this.#isSubscribed()) await this.#added.recall(uncommitted);
    if (this.#isSubscribed()) await this.#added.lookUp(partitions.filter((_, index) => !found[index]?.offset));
    for (const [index, partition] of partitions.entries()) {
      // The position stays if the program has called `seek` while the committed offsets were being fetched.
      if (partition.generation !== generations[index]) continue;
      const copied = restored?.get(partition);
      // A copied offset does not count as stored, so the next commit gives it back to the group.
      if (copied !== undefined) partition.tracker.startOffset = copied;
      const committed = found[index] ?? null;
      if (committed !== null) this.#stored.onFetched(partition, committed);
      if (this.#isSubscribed()) this.#added.onStart(partition, committed);
      this.#partitions.startCommitted(partition, committed);
    }
  }

  async #keepTrying(partitions: readonly AssignedPartition[], failedCount: number): Promise<void> {
    const { deadlines, logger, options, random } = this.#cluster.context;
    const policy = { initialMs: options.retryBackoffMs, maxMs: options.retryBackoffMsMax };
    for (let attempt = failedCount; !this.#cluster.isClosed; attempt++) {
      // The sleep only rejects when the client is closed.
      if (attempt > 0) await deadlines.sleep(clientBackoffMs(policy, attempt - 1, random)).catch(() => {});
      try {
        return await this.#tryToStart(partitions.filter(({ isStarting }) => isStarting));
      } catch (error) {
        if (this.#cluster.isClosed) return;
        const isRetriable = error instanceof KafkaError && error.retriable;
        const isSilent = isRetriable && (this.#isSubscribed() || error.code === "UNSTABLE_OFFSET_COMMIT");
        if (isSilent) logger.warn({ error: error.message }, "the committed offsets were not received in time");
        else this.#partitions.notify(error);
      }
    }
  }
}
