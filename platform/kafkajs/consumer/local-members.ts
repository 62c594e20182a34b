// The running consumers of one `Kafka` object. kafkajs's `sendOffsets` names only a group, but a coordinator can refuse
// the offsets of a member that has lost its partitions only if the request names that member.
import type { GroupMetadata } from "@blumfeld/client";
import type { TopicPartition } from "../types/metadata.ts";

export interface LocalMember {
  readonly groupId: string;
  /** True if the run has ended, and only a handler that has not returned keeps it here. */
  readonly isClosed: boolean;
  /** Whether one of this member's handlers has called the running code. */
  readonly isInHandler: boolean;
  /** Whether a handler of this member works on the partition, which the member may have lost by now. */
  isHandling(where: TopicPartition): boolean;
  isAssigned(where: TopicPartition): boolean;
  /** Throws if a handler still works on a batch of one of these partitions although the partition was lost. */
  checkOwner(partitions: readonly TopicPartition[]): void;
  groupMetadata(): GroupMetadata;
}

export class LocalMembers {
  readonly #members = new Set<LocalMember>();

  add(member: LocalMember): void {
    this.#members.add(member);
  }

  delete(member: LocalMember): void {
    this.#members.delete(member);
  }

  /** The membership under which to commit offsets of these partitions. Throws if it is known to be outdated. */
  metadataFor(groupId: string, partitions: readonly TopicPartition[]): GroupMetadata {
    const members = [...this.#members].filter((member) => member.groupId === groupId);
    const caller = members.length === 1 ? members[0] : members.find((member) => member.isInHandler);
    // If the caller is unknown, it may be any running member whose handler works on these partitions.
    const candidates = caller === undefined ? members.filter(({ isClosed }) => !isClosed) : [caller];
    for (const candidate of candidates) candidate.checkOwner(partitions);
    const member =
      candidates.find((one) => partitions.some((where) => one.isHandling(where))) ??
      candidates.find((one) => partitions.some((where) => one.isAssigned(where))) ??
      candidates[0];
    return member?.groupMetadata() ?? { groupId, generation: -1, memberId: "", groupInstanceId: null };
  }
}
