// Where a loop with the option `until` ends.
import { topicPartitionKey } from "@blumfeld/core/model";
import { offsetSpecs } from "../base/offset-lookup.ts";
import type { ClusterClient } from "../connection/cluster-client.ts";
import type { AssignedPartition } from "./assigned-partition.ts";
import type { GroupSession } from "./group/group-session.ts";
import type { PartitionOffset, PartitionSet } from "./partition-set.ts";

/** How often a member without partitions asks whether the others have reached the ends. */
const othersCheckMs = 500;

export class LoopEnds {
  readonly #cluster: ClusterClient;
  readonly #partitions: PartitionSet;
  /** Null if the partitions are assigned manually. */
  readonly #group: GroupSession | null;
  #ends: readonly PartitionOffset[] = [];
  #endsByKey = new Map<string, number>();
  #haveOthersFinished = false;
  #isAskingForOthers = false;

  constructor(cluster: ClusterClient, partitions: PartitionSet, group: GroupSession | null) {
    this.#cluster = cluster;
    this.#partitions = partitions;
    this.#group = group?.isSubscribed === true ? group : null;
  }

  /** A member does not know yet which partitions it will get, so it looks up the ends of all that it subscribes to. */
  async lookUp(until: "end" | readonly PartitionOffset[]): Promise<void> {
    if (until === "end") {
      const partitions = this.#group === null ? this.#partitions.all : await this.#group.subscribedPartitions();
      this.#ends = await this.#partitions.offsets(partitions, offsetSpecs.latest);
    } else this.#ends = until;
    this.#endsByKey = new Map(this.#ends.map((end) => [topicPartitionKey(end.topic, end.partition), end.offset]));
  }

  /** Later records, which may have arrived after the loop began, stay in the partition's buffer. */
  takeBefore<Item>(partition: AssignedPartition, take: () => Item | null): Item | null {
    const end = this.#endsByKey.get(partition.key) ?? Number.POSITIVE_INFINITY;
    partition.takeLimit = end;
    try {
      const item = partition.position < end ? take() : null;
      if (item === null && partition.position >= end) partition.loopEnd = partition.position;
      return item;
    } finally {
      partition.takeLimit = Number.POSITIVE_INFINITY;
    }
  }

  get isReached(): boolean {
    const assigned = this.#partitions.all;
    if (this.#group === null || assigned.length > 0)
      return assigned.every(({ key, position }) => position >= (this.#endsByKey.get(key) ?? position));
    // The first assignment of a member is often empty, because the coordinator has not made one yet, or because another
    // member still has the partitions. The loop may end only if nothing is left for it.
    if (!this.#isAskingForOthers) void this.#askForOthers(this.#group);
    return this.#haveOthersFinished;
  }

  async #askForOthers(group: GroupSession): Promise<void> {
    this.#isAskingForOthers = true;
    try {
      const committed = await group.committed(this.#ends);
      const beginnings = await this.#partitions.offsets(this.#ends, offsetSpecs.earliest);
      this.#haveOthersFinished = this.#ends.every(
        ({ offset }, index) => Math.max(committed[index]?.offset ?? 0, beginnings[index]!.offset) >= offset,
      );
      if (!this.#haveOthersFinished) await this.#cluster.context.deadlines.sleep(othersCheckMs);
    } catch (error) {
      if (this.#partitions.all.length === 0) this.#partitions.notify(error);
    }
    this.#isAskingForOthers = false;
    this.#partitions.wake();
  }
}
