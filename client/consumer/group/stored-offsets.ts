// Decides when an unchanged offset is committed again. With the group protocol "consumer", and without members, an offset
// expires by the time of its commit. A partition that had been quiet for a week would lose it at the next short stop.
import type { ClusterClient } from "../../connection/cluster-client.ts";
import type { AssignedPartition } from "../assigned-partition.ts";
import type { CommittedOffset } from "./group-offsets.ts";

export const renewalIntervalMs = 60_000;

export class StoredOffsets {
  readonly #cluster: ClusterClient;
  readonly #stored = new WeakMap<AssignedPartition, { offset: CommittedOffset; committedMs: number }>();

  constructor(cluster: ClusterClient) {
    this.#cluster = cluster;
  }

  /** The coordinator does not say how old the offset is. */
  onFetched(partition: AssignedPartition, offset: CommittedOffset): void {
    this.#stored.set(partition, { offset, committedMs: Number.NEGATIVE_INFINITY });
  }

  onCommitted(partition: AssignedPartition, offset: CommittedOffset): void {
    this.#stored.set(partition, { offset: { ...offset }, committedMs: this.#cluster.context.clock.wallMs() });
  }

  /** Whether the offset comes from a commit of this consumer. */
  isOwn(partition: AssignedPartition): boolean {
    return Number.isFinite(this.#stored.get(partition)?.committedMs);
  }

  /** The old offsets of the partitions that have nothing new, as they were committed, and so with their metadata. */
  due(partitions: readonly AssignedPartition[]): CommittedOffset[] {
    return this.old(partitions.filter(({ tracker }) => !tracker.hasUncommitted));
  }

  /** The old offsets of these partitions, however far the program has read since. */
  old(partitions: readonly AssignedPartition[], ageMs = renewalIntervalMs): CommittedOffset[] {
    const nowMs = this.#cluster.context.clock.wallMs();
    return partitions.flatMap((partition) => {
      const { committable } = partition.tracker;
      const stored = this.#stored.get(partition);
      if (stored === undefined || committable < 0) return [];
      if (Math.abs(nowMs - stored.committedMs) < ageMs || !this.#exists(partition)) return [];
      // A topic that has taken the place of another has leader epochs of its own.
      return partition.deletedTopicId === null ? stored.offset : { ...stored.offset, leaderEpoch: -1 };
    });
  }

  /** A commit names its topic, so the offset of a deleted one would be refused, or go to its successor. */
  #exists({ partition, topic, topicId }: AssignedPartition): boolean {
    const present = this.#cluster.metadata.topic(topic);
    return present?.partitions[partition] !== undefined && present.id === (topicId ?? present.id);
  }
}
