// Finds out which groups read which topics.

import { pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { isCheckpointCommit } from "@blumfeld/core/model";
import type { Admin } from "./admin.ts";
import type { CallOptions } from "./calls.ts";
import type { GroupOffset, ListedGroup } from "./groups.ts";

/** A group that reads topics, or has read them. */
export interface ReadingGroup extends ListedGroup {
  /** The topics in which it has offsets, and those that its members are assigned or have subscribed to. */
  readonly topics: ReadonlySet<string>;
  /** Its committed offsets. A share group has none. */
  readonly offsets: readonly GroupOffset[];
  readonly hasMembers: boolean;
}

type GroupCalls = Pick<Admin, "describeGroups" | "describeShareGroupOffsets" | "listGroups" | "listOffsetsOfGroups">;

/** Lists the groups that the user may describe, without those in which SQL jobs store the numbers of their checkpoints. */
export async function listReadingGroups(admin: GroupCalls, options: CallOptions = {}): Promise<ReadingGroup[]> {
  const groups = await admin.listGroups(options);
  const isShare = ({ type }: ListedGroup): boolean => type.toLowerCase() === "share";
  const ofShareGroup = async (group: ListedGroup): Promise<ReadingGroup> => {
    const started = await admin.describeShareGroupOffsets(group.groupId, null, options);
    const topics = new Set(started.map(({ topic }) => topic));
    return { ...group, topics, offsets: [], hasMembers: group.state !== "Empty" };
  };
  const others = groups.filter((group) => !isShare(group));
  const idsOf = (some: readonly ListedGroup[]): string[] => some.map(({ groupId }) => groupId);
  // A new group has members before it has offsets.
  const active = others.filter(({ protocolType, state }) => protocolType === "consumer" && state !== "Empty");
  const [reading, committed, described] = await Promise.all([
    sideBySide(groups.filter(isShare), ofShareGroup, pipelinedCalls),
    others.length === 0 ? [] : admin.listOffsetsOfGroups(idsOf(others), options),
    admin.describeGroups(idsOf(active), options),
  ]);
  const membersOf = new Map(described.map(({ groupId, members }) => [groupId, members]));
  for (const [index, group] of others.entries()) {
    const { error, offsets } = committed[index]!;
    if (error !== null && error.code !== "GROUP_AUTHORIZATION_FAILED" && error.code !== "GROUP_ID_NOT_FOUND")
      throw error;
    if (offsets.some(isCheckpointCommit)) continue;
    const members = membersOf.get(group.groupId) ?? [];
    const topics = new Set([
      ...[...offsets, ...members.flatMap(({ assignment }) => assignment)].map(({ topic }) => topic),
      ...members.flatMap(({ subscribedTopics }) => subscribedTopics ?? []),
    ]);
    const hasMembers = group.type === "streams" ? group.state !== "Empty" : members.length > 0;
    reading.push({ ...group, topics, offsets, hasMembers });
  }
  return reading;
}
