// The interface of all types of groups, for the code that handles offsets and administration. Each type has a class that implements `Group`, and code for its
// requests, records and timers.
import type { Uuid } from "../../../base/index.ts";
import type { GroupCoordinatorRecord } from "../../../protocol/index.ts";
import type { Decision } from "../../runtime/index.ts";

/** The types of groups, by their names in ListGroups. */
export type GroupType = "classic" | "consumer" | "share" | "streams";

export type GroupRecord = GroupCoordinatorRecord;
export type GroupDecision<Answer> = Decision<Answer, GroupRecord>;

/** The client that sent a request to the group coordinator, such as JoinGroup. */
export interface GroupClient {
  readonly clientId: string;
  /** The client's address with a leading slash, as Kafka's tools show it. */
  readonly clientHost: string;
  readonly apiVersion: number;
  /**
   * Returns whether the client has permission to find this topic by a regular expression. If the function is undefined, the client may find all topics. The
   * coordinator keeps the function until it has resolved the group's regular expressions.
   */
  readonly mayFindTopic?: ((topic: string) => boolean) | undefined;
}

/**
 * When the retention time of a group's offsets begins. "commit": for each offset, when it is committed. "time": for all offsets, at `sinceMs`. "never": it does
 * not begin, so no offset expires.
 */
export type OffsetsExpireFrom =
  { readonly kind: "commit" } | { readonly kind: "time"; readonly sinceMs: number } | { readonly kind: "never" };

export interface OffsetCommitter {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly generationOrEpoch: number;
  readonly isTransactional: boolean;
  readonly apiVersion: number;
}

export interface Group {
  readonly type: GroupType;
  readonly groupId: string;
  /** The group's protocol type: `consumer`, `share` or `streams`. For a classic group, the protocol type of its members; empty if it has none. */
  readonly protocolTypeName: string;
  /** The group's state, in the words that Kafka's tools show. */
  stateName(): string;
  readonly isEmpty: boolean;
  /** Whether the periodic check deletes the group if it has no offsets. */
  readonly mayExpire: boolean;
  readonly members: { readonly size: number };
  isSubscribedTo(topic: string): boolean;
  /** NONE (0) if the member may commit offsets; otherwise the error code for its request. */
  offsetCommitError(committer: OffsetCommitter): number;
  /**
   * Checks an offset commit for one partition, and returns an error code. Only some rules depend on the partition (KIP-1251): `offsetCommitError` checks the
   * rules for the whole commit.
   */
  offsetCommitErrorOf?(committer: OffsetCommitter, topicId: Uuid, partition: number): number;
  offsetFetchError(memberId: string | null, memberEpoch: number): number;
  offsetDeleteError(): number;
  deleteError(): number;
  /** Tombstones for all records of the group except its offsets. */
  tombstones(): GroupRecord[];
  offsetsExpireFrom(): OffsetsExpireFrom;
}
