// The share partitions on this broker. Each is created at the first request, and dropped when leadership moves, its topic is deleted, or an administrator
// resets its state.
import type { Uuid } from "@blumfeld/core/base";
import { type ShareKey, shareKeyText } from "@blumfeld/core/coordinator";
import type { BrokerParts } from "../parts.ts";
import { type HostedParts, HostedSharePartition } from "./hosted-partition.ts";
import type { Leaving } from "./share-session.ts";

export class HostedSharePartitions {
  private readonly parts: HostedParts & Pick<BrokerParts, "partitions" | "metadata">;
  private readonly hosted = new Map<string, HostedSharePartition>();

  constructor(parts: HostedParts & Pick<BrokerParts, "partitions" | "metadata">) {
    this.parts = parts;
    parts.metadata.onImage((delta) => {
      if (delta.changedTopics.size === 0 && delta.removedTopics.length === 0) return;
      for (const [text, hosted] of this.hosted) if (!this.isCurrent(hosted)) this.drop(text, hosted);
    });
  }

  get size(): number {
    return this.hosted.size;
  }

  /** Returns the share partition, and creates it at the first request. Null if this broker does not lead the partition. */
  get(key: ShareKey): HostedSharePartition | null {
    const text = shareKeyText(key);
    const found = this.hosted.get(text);
    if (found !== undefined) {
      if (this.isCurrent(found)) return found;
      this.drop(text, found);
    }
    const partition = this.parts.partitions.getById(key.topicId, key.partition);
    if (partition === null || !partition.isLeader || partition.log === null) return null;
    const hosted = new HostedSharePartition(key, partition, this.parts);
    this.hosted.set(text, hosted);
    void hosted.loaded.then(() => {
      // If the state could not be loaded, forget this object. The next request then creates a new one, which tries again.
      if (hosted.state === null && this.hosted.get(text) === hosted) this.drop(text, hosted);
    });
    return hosted;
  }

  /** Releases a leaving member's records. It may still have some in partitions that its session no longer contains. */
  releaseMember(groupId: string, memberId: string, leaving: Leaving): void {
    for (const hosted of this.hosted.values())
      if (hosted.key.groupId === groupId) hosted.releaseMember(memberId, leaving);
  }

  /** Forgets the group's share partitions of these topics; null: of all topics. Call this when their state is reset. */
  forget(groupId: string, topicIds: ReadonlySet<Uuid> | null): void {
    for (const [text, hosted] of this.hosted) {
      const { key } = hosted;
      if (key.groupId === groupId && (topicIds === null || topicIds.has(key.topicId))) this.drop(text, hosted);
    }
  }

  private drop(text: string, hosted: HostedSharePartition): void {
    this.hosted.delete(text);
    hosted.close();
  }

  private isCurrent({ partition, leaderEpoch, isClosed }: HostedSharePartition): boolean {
    return !isClosed && partition.isLeader && partition.leaderEpoch === leaderEpoch && partition.log !== null;
  }
}
