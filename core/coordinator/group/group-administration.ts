// Lists, describes and deletes groups of every type, and removes expired offsets and groups.
import {
  type DescribeGroupsResponseInit,
  ErrorCode,
  type ListGroupsResponseInit,
  type StreamsGroupTopologyDescriptionUpdateRequest,
} from "../../protocol/index.ts";
import type { Group, GroupDecision, GroupRecord } from "./base/group.ts";
import type { GroupContext } from "./base/group-context.ts";
import { ClassicGroup } from "./classic/classic-group.ts";
import { noAssignment } from "./classic/classic-member.ts";
import { type DescribedConsumerGroup, describeConsumerGroup } from "./consumer/consumer-describe.ts";
import type { Refused } from "./consumer/refused.ts";
import { deletionBytesMax, type GroupOffsets, tombstoneBytesOf } from "./offsets/group-offsets.ts";
import { type DescribedShareGroup, describeShareGroup } from "./share/share-describe.ts";
import { type DescribedStreamsGroup, describeStreamsGroup } from "./streams/streams-describe.ts";
import { StreamsGroup } from "./streams/streams-group.ts";
import { descriptionFields, keepDescription } from "./streams/topology-description.ts";

export type ListedGroup = ListGroupsResponseInit["groups"][number];
export type DescribedGroup = DescribeGroupsResponseInit["groups"][number];

/**
 * One step of the check for expired offsets and groups ends when it has looked at about this many of them. A step blocks Node's event loop, so the check is
 * divided into many.
 */
export const expiryWorkMax = 20_000;

/** From this version of DescribeGroups on, a missing group is an error instead of a dead group (KIP-1043). */
const missingGroupIsErrorFrom = 6;

export class GroupAdministration {
  private readonly context: GroupContext;
  private readonly offsets: GroupOffsets;
  /** The groups that the current check for expired offsets has not reached yet. Null if no check is in progress. */
  private toExpire: Iterator<Group> | null = null;

  constructor(context: GroupContext, offsets: GroupOffsets) {
    this.context = context;
    this.offsets = offsets;
  }

  /** Lists the groups in one of these states and of one of these types. An empty filter matches everything. Names are not case-sensitive. */
  list(statesFilter: readonly string[], typesFilter: readonly string[]): ListedGroup[] {
    const states = new Set(statesFilter.map((name) => name.toLowerCase()));
    const types = new Set(typesFilter.map((name) => name.toLowerCase()));
    const listed: ListedGroup[] = [];
    for (const group of this.context.groups.values()) {
      const groupState = group.stateName();
      if (states.size > 0 && !states.has(groupState.toLowerCase())) continue;
      if (types.size > 0 && !types.has(group.type)) continue;
      listed.push({
        groupId: group.groupId,
        protocolType: group.protocolTypeName,
        groupState,
        groupType: group.type,
      });
    }
    // The order of groups in the response is not specified, but Kafka's own tests expect this one.
    return listed.reverse();
  }

  describeClassic(groupId: string, apiVersion: number): DescribedGroup {
    const group = this.context.groups.get(groupId);
    if (!(group instanceof ClassicGroup) || group.state === "Dead") {
      const text = group === undefined ? `Group ${groupId} not found.` : `Group ${groupId} is not a classic group.`;
      const isError = apiVersion >= missingGroupIsErrorFrom;
      return {
        groupId,
        errorCode: isError ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.NONE,
        errorMessage: isError ? text : null,
        groupState: "Dead",
        protocolType: "",
        protocolData: "",
        members: [],
      };
    }
    const isStable = group.state === "Stable";
    return {
      groupId,
      errorCode: ErrorCode.NONE,
      groupState: group.state,
      protocolType: group.protocolTypeName,
      protocolData: isStable ? (group.protocolName ?? "") : "",
      members: [...group.members.values()].map((member) => ({
        memberId: member.memberId,
        groupInstanceId: member.groupInstanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        memberMetadata: isStable ? (member.metadataOf(group.protocolName) ?? noAssignment) : noAssignment,
        memberAssignment: isStable ? member.assignment : noAssignment,
      })),
    };
  }

  describeConsumer(groupId: string): DescribedConsumerGroup {
    return describeConsumerGroup(this.context, groupId);
  }

  describeShare(groupId: string): DescribedShareGroup {
    return describeShareGroup(this.context, groupId);
  }

  describeStreams(groupId: string, withDescription = false): DescribedStreamsGroup {
    const described = describeStreamsGroup(this.context, groupId);
    const group = this.context.groups.get(groupId);
    if (!(group instanceof StreamsGroup)) return described;
    return { ...described, assignorName: "sticky", ...(withDescription ? descriptionFields(group) : {}) };
  }

  keepTopologyDescription(request: StreamsGroupTopologyDescriptionUpdateRequest): Refused | null {
    return keepDescription(this.context.groups.get(request.groupId), request);
  }

  deleteGroup(groupId: string): GroupDecision<number> {
    const group = this.context.groups.get(groupId);
    if (group === undefined) return { records: [], answer: ErrorCode.GROUP_ID_NOT_FOUND };
    const answer = group.deleteError();
    if (answer !== ErrorCode.NONE) return { records: [], answer };
    return { records: [...this.offsets.tombstones(groupId), ...group.tombstones()], answer };
  }

  /** Does one step of the check for expired offsets and groups. The answer is true if more groups are left to check. */
  expire(nowMs: number): GroupDecision<boolean> {
    const records: GroupRecord[] = [];
    // The iterator stays valid when groups are added or deleted: it skips deleted groups and reaches new ones at the end.
    this.toExpire ??= this.context.groups.values();
    let bytes = 0;
    for (let workCount = 0; workCount < expiryWorkMax && bytes < deletionBytesMax;) {
      const next = this.toExpire.next();
      if (next.done === true) {
        this.toExpire = null;
        break;
      }
      const group = next.value;
      const expired = this.offsets.expire(group, nowMs, records);
      const tombstones = expired.isAllGone && group.mayExpire ? group.tombstones() : [];
      records.push(...tombstones);
      bytes += expired.bytes + tombstones.length * tombstoneBytesOf(group.groupId);
      workCount += this.offsets.expiryWorkOf(group.groupId);
    }
    return { records, answer: this.toExpire !== null };
  }
}
