// What groups need to know about the cluster's topics. The node implements this interface on top of its metadata image.
import type { Uuid } from "../../../base/index.ts";

export interface GroupTopic {
  readonly name: string;
  readonly id: Uuid;
  readonly partitionCount: number;
  /**
   * The racks of the brokers that have this partition's replicas. Brokers without a rack are left out. Used by assignors and for the hash of a group's topics.
   */
  racksOf(partition: number): readonly string[];
}

export interface GroupTopics {
  byName(name: string): GroupTopic | null;
  byId(id: Uuid): GroupTopic | null;
  names(): Iterable<string>;
  /**
   * The offset of the last metadata record. When this offset changes, groups match the regular expressions of their subscriptions against the topic names
   * again.
   */
  readonly version: number;
}
