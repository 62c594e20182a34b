// A share group (KIP-932): its members, the partitions that each may fetch from, and the partitions for which the share coordinator has state. The group is
// restored from its records in `__consumer_offsets`, and a change is undone if its records cannot be written. Fields that are kept only in memory have a
// comment that says so. Because partitions are shared, a member gets its whole target assignment at once.
import type { Uuid } from "../../../base/index.ts";
import { ErrorCode } from "../../../protocol/index.ts";
import { type UndoLog, UndoValue } from "../../runtime/index.ts";
import { AssignedGroup, firstEpochs } from "../base/assigned-group.ts";
import type { Group, GroupRecord, OffsetsExpireFrom } from "../base/group.ts";
import { shareGroupTombstones } from "./share-records.ts";

/** Partitions by topic, in ascending order. */
export type ShareAssigned = ReadonlyMap<Uuid, readonly number[]>;
export const nothingShared: ShareAssigned = new Map();

export interface ShareMember {
  readonly memberId: string;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly subscribedTopicNames: readonly string[];
  readonly memberEpoch: number;
  readonly previousMemberEpoch: number;
  readonly assigned: ShareAssigned;
}

export interface SharedTopic {
  readonly name: string;
  readonly partitions: ReadonlySet<number>;
}

export interface SharePartitionStates {
  readonly initializing: ReadonlyMap<Uuid, SharedTopic>;
  readonly initialized: ReadonlyMap<Uuid, SharedTopic>;
  /** The topics whose state the share coordinator is deleting: names by topic id. */
  readonly deleting: ReadonlyMap<Uuid, string>;
}

const noStates: SharePartitionStates = { initializing: new Map(), initialized: new Map(), deleting: new Map() };

export function newShareMember(memberId: string): ShareMember {
  return {
    memberId,
    rackId: null,
    clientId: "",
    clientHost: "",
    subscribedTopicNames: [],
    memberEpoch: 0,
    previousMemberEpoch: -1,
    assigned: nothingShared,
  };
}

export class ShareGroup extends AssignedGroup<ShareMember, ShareAssigned> implements Group {
  readonly type = "share";
  readonly protocolTypeName = "share";
  /** Its position is in the share state, so a queue that waits for its workers has neither members nor offsets. */
  readonly mayExpire = false;
  readonly states: UndoValue<SharePartitionStates>;
  /** Only in memory, not in records: whether the topics may have changed since their hash was computed. */
  isMetadataStale = true;
  /**
   * Only in memory, not in records: the time until which the group waits for the share coordinator's answer to the last request to create state. After this
   * time, the request is sent again.
   */
  initializingUntilMs = 0;

  constructor(groupId: string, undo: UndoLog) {
    super(groupId, undo, firstEpochs);
    this.states = new UndoValue(undo, noStates);
  }

  stateName(): string {
    return this.isEmpty ? "Empty" : "Stable";
  }

  isSubscribedTo(topic: string): boolean {
    for (const { subscribedTopicNames } of this.members.values()) if (subscribedTopicNames.includes(topic)) return true;
    return false;
  }

  // --- offsets and administration: share groups have no committed offsets ------------------------

  offsetCommitError(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  offsetFetchError(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  offsetDeleteError(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  tombstones(): GroupRecord[] {
    return shareGroupTombstones(this);
  }

  offsetsExpireFrom(): OffsetsExpireFrom {
    return { kind: "never" };
  }
}

export function sharedNames(members: Iterable<ShareMember>): Set<string> {
  const names = new Set<string>();
  for (const member of members) for (const name of member.subscribedTopicNames) names.add(name);
  return names;
}

export function sameShared(one: ShareAssigned, other: ShareAssigned): boolean {
  if (one.size !== other.size) return false;
  for (const [topic, partitions] of one) {
    const others = other.get(topic);
    if (others === undefined || others.length !== partitions.length) return false;
    if (!partitions.every((partition, index) => others[index] === partition)) return false;
  }
  return true;
}
