// A consumer group (KIP-848): its members, the target assignment, and the current owner of each partition. This state comes from the group's records, and a
// change is undone if its records cannot be written. Fields that are kept only in memory have a comment that says so.
//
//   group epoch > assignment epoch               Assigning     the target assignment is out of date
//   assignment epoch > a member's epoch          Reconciling   a member is moving to its target assignment
//   all equal                                    Stable
//   no members                                   Empty
import type { Uuid } from "../../../base/index.ts";
import type { LinearRegex } from "../../../java/index.ts";
import { ErrorCode } from "../../../protocol/index.ts";
import { type UndoLog, UndoMap, UndoSet } from "../../runtime/index.ts";
import { AssignedGroup, firstEpochs } from "../base/assigned-group.ts";
import type { Group, GroupRecord, OffsetCommitter, OffsetsExpireFrom } from "../base/group.ts";
import { type Assigned, type ConsumerMember, isReconciledTo, noTarget, type Target } from "./consumer-member.ts";
import { consumerGroupTombstones } from "./consumer-records.ts";

export type ConsumerGroupState = "Empty" | "Assigning" | "Reconciling" | "Stable";

/** The progress of the search for topics that match the group's regular expressions. */
export interface RegexWork {
  readonly patterns: readonly string[];
  /** The names of all topics when the search for matching topics began, and the metadata offset at that time. */
  readonly names: readonly string[];
  readonly version: number;
  readonly found: Map<string, Set<string>>;
  patternIndex: number;
  nameIndex: number;
  regex: LinearRegex | null;
  workCount: number;
}

export interface ResolvedRegex {
  readonly topics: ReadonlySet<string>;
  /** The metadata offset at which the regular expression was matched against the topic names. */
  readonly version: number;
  readonly timestampMs: number;
}

/** The first version of OffsetCommit that members with the consumer protocol may use. */
const commitFrom = 9;

export class ConsumerGroup extends AssignedGroup<ConsumerMember, Target> implements Group {
  readonly type = "consumer";
  readonly protocolTypeName = "consumer";
  readonly staticMembers: UndoMap<string, string>;
  readonly regexes: UndoMap<string, ResolvedRegex>;
  /** For each partition, the epoch of the member that has it or must still revoke it. The key is made of the topic id and the partition number. */
  private readonly owners: UndoMap<string, number>;
  /**
   * Not empty if the log has a ConsumerGroupPartitionMetadata record of this group. Kafka no longer writes such records, and a tombstone must delete this one.
   */
  readonly legacyMetadata: UndoSet<true>;
  /**
   * The hash of the subscribed topics need not be computed again before this time. `metadataFreshEpoch` is the group epoch at which the hash was computed. Both
   * fields are kept only in memory, not in records.
   */
  private metadataFreshUntilMs = 0;
  private metadataFreshEpoch = 0;
  /** When the last search for topics that match the regular expressions was requested. Kept only in memory, not in records. */
  regexesAskedMs = Number.NEGATIVE_INFINITY;
  isResolvingRegexes = false;
  regexWork: RegexWork | null = null;
  /**
   * Whether the search for topics that match the group's regular expressions may find this topic; null if it may find all topics. As in Kafka, this depends on
   * the topic permissions of the member whose heartbeat started the search.
   */
  mayFindTopic: ((topic: string) => boolean) | null = null;

  constructor(groupId: string, undo: UndoLog) {
    super(groupId, undo, firstEpochs);
    this.staticMembers = new UndoMap(undo);
    this.regexes = new UndoMap(undo);
    this.owners = new UndoMap(undo);
    this.legacyMetadata = new UndoSet(undo);
  }

  get state(): ConsumerGroupState {
    if (this.members.size === 0) return "Empty";
    if (this.groupEpoch > this.assignmentEpoch) return "Assigning";
    for (const member of this.members.values()) if (!isReconciledTo(member, this.assignmentEpoch)) return "Reconciling";
    return "Stable";
  }

  stateName(): string {
    return this.state;
  }

  targetOf(memberId: string): Target {
    return this.targets.get(memberId) ?? noTarget;
  }

  // --- members and their partitions ------------------------------------------------------------

  setMember(member: ConsumerMember): void {
    const before = this.members.get(member.memberId);
    if (before !== undefined) this.disown(before);
    this.own(member);
    this.members.set(member.memberId, member);
    if (member.instanceId !== null && this.staticMembers.get(member.instanceId) !== member.memberId)
      this.staticMembers.set(member.instanceId, member.memberId);
  }

  removeMember(memberId: string): void {
    const member = this.members.get(memberId);
    if (member === undefined) return;
    this.disown(member);
    this.members.delete(memberId);
    if (member.instanceId !== null && this.staticMembers.get(member.instanceId) === memberId)
      this.staticMembers.delete(member.instanceId);
  }

  private own(member: ConsumerMember): void {
    for (const assigned of [member.assigned, member.pendingRevocation])
      for (const [topic, partitions] of assigned)
        for (const partition of partitions.keys()) this.owners.set(ownerKey(topic, partition), member.memberEpoch);
  }

  private disown(member: ConsumerMember): void {
    const forget = (assigned: Assigned): void => {
      for (const [topic, partitions] of assigned) {
        for (const partition of partitions.keys()) {
          const key = ownerKey(topic, partition);
          // In a compacted log, the record that gives the partition to another member may come before the record that takes it from `member`. The partition
          // then already belongs to the other member, which stays the owner.
          if (this.owners.get(key) === member.memberEpoch) this.owners.delete(key);
        }
      }
    };
    forget(member.assigned);
    forget(member.pendingRevocation);
  }

  /** The epoch of the member that has the partition; -1 if no member has it. */
  ownerEpoch(topic: Uuid, partition: number): number {
    return this.owners.get(ownerKey(topic, partition)) ?? -1;
  }

  // --- subscriptions ---------------------------------------------------------------------------

  /** All topics that the members are subscribed to, by name or by resolved regular expression. */
  subscribedTopics(members: Iterable<ConsumerMember> = this.members.values()): Set<string> {
    const names = new Set<string>();
    for (const member of members) this.addTopicsOf(member, names);
    return names;
  }

  topicsOf(member: ConsumerMember): Set<string> {
    const names = new Set<string>();
    this.addTopicsOf(member, names);
    return names;
  }

  private addTopicsOf({ subscribedTopicNames, subscribedTopicRegex }: ConsumerMember, names: Set<string>): void {
    for (const name of subscribedTopicNames) names.add(name);
    if (subscribedTopicRegex !== "")
      for (const name of this.regexes.get(subscribedTopicRegex)?.topics ?? []) names.add(name);
  }

  isSubscribedTo(topic: string): boolean {
    for (const member of this.members.values()) {
      if (member.subscribedTopicNames.includes(topic)) return true;
      if (this.regexes.get(member.subscribedTopicRegex)?.topics.has(topic) === true) return true;
    }
    return false;
  }

  /** The assignor that most members prefer; null if none has a preference. */
  preferredAssignor(members: Iterable<ConsumerMember>): string | null {
    const votes = new Map<string, number>();
    for (const { serverAssignor } of members)
      if (serverAssignor !== null) votes.set(serverAssignor, (votes.get(serverAssignor) ?? 0) + 1);
    let best: string | null = null;
    for (const [name, count] of votes) if (best === null || count > votes.get(best)!) best = name;
    return best;
  }

  hasMetadataExpired(nowMs: number): boolean {
    return nowMs >= this.metadataFreshUntilMs || this.groupEpoch < this.metadataFreshEpoch;
  }

  setMetadataFresh(untilMs: number, epoch: number): void {
    this.metadataFreshUntilMs = untilMs;
    this.metadataFreshEpoch = epoch;
  }

  requestMetadataRefresh(): void {
    this.metadataFreshUntilMs = 0;
  }

  // --- offsets and administration --------------------------------------------------------------

  offsetCommitError(committer: OffsetCommitter): number {
    const { memberId, groupInstanceId, generationOrEpoch, isTransactional, apiVersion } = committer;
    if (generationOrEpoch < 0 && this.members.size === 0) return ErrorCode.NONE;
    if (isTransactional && generationOrEpoch < 0 && memberId === "" && groupInstanceId === null) return ErrorCode.NONE;
    const member = this.members.get(memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (!isTransactional && member.classic === null && apiVersion < commitFrom) return ErrorCode.UNSUPPORTED_VERSION;
    if (generationOrEpoch === member.memberEpoch) return ErrorCode.NONE;
    if (member.classic !== null) return ErrorCode.ILLEGAL_GENERATION;
    return generationOrEpoch > member.memberEpoch ? ErrorCode.STALE_MEMBER_EPOCH : ErrorCode.NONE;
  }

  /**
   * Checks an offset commit for one partition. The member may name an older epoch than its current one, if it already had the partition in that epoch
   * (KIP-1251).
   */
  offsetCommitErrorOf(committer: OffsetCommitter, topicId: Uuid, partition: number): number {
    const member = this.members.get(committer.memberId);
    if (member === undefined || member.classic !== null) return ErrorCode.NONE;
    const { generationOrEpoch } = committer;
    if (generationOrEpoch < 0 || generationOrEpoch >= member.memberEpoch) return ErrorCode.NONE;
    const epoch = member.assigned.get(topicId)?.get(partition) ?? member.pendingRevocation.get(topicId)?.get(partition);
    return epoch !== undefined && generationOrEpoch >= epoch ? ErrorCode.NONE : ErrorCode.STALE_MEMBER_EPOCH;
  }

  offsetFetchError(memberId: string | null, memberEpoch: number): number {
    if (memberId === null && memberEpoch < 0) return ErrorCode.NONE;
    const member = this.members.get(memberId ?? "");
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (memberEpoch === member.memberEpoch) return ErrorCode.NONE;
    return member.classic === null ? ErrorCode.STALE_MEMBER_EPOCH : ErrorCode.ILLEGAL_GENERATION;
  }

  offsetDeleteError(): number {
    return ErrorCode.NONE;
  }

  tombstones(): GroupRecord[] {
    return consumerGroupTombstones(this);
  }

  offsetsExpireFrom(): OffsetsExpireFrom {
    return { kind: "commit" };
  }

  get mayExpire(): boolean {
    return this.isEmpty;
  }
}

function ownerKey(topic: Uuid, partition: number): string {
  return topic + partition;
}
