// Finds the groups that read a topic.
import type { Admin, GroupOffset, ListedGroup } from "@blumfeld/client";
import { isCheckpointCommit, offsetCopiesTopic, redeliveryTopic } from "@blumfeld/core/model";
import { hasInternalName } from "../streams/internal-topics.ts";
import type { SizedTopic } from "./topic-offsets.ts";

export interface Reader {
  readonly groupId: string;
  /** "streams": an application whose state is divided by partition. "assigned": no member has ever joined the group. */
  readonly kind: "consumer" | "assigned" | "streams" | "share";
  readonly hasMembers: boolean;
  /** Its committed offsets in the topic. */
  readonly offsets: readonly GroupOffset[];
  readonly otherTopics: readonly string[];
  /** The topics in which its failed messages of this topic wait for another attempt. */
  readonly retryTopics: readonly SizedTopic[];
}

/** Plain workers have copies of their offsets too, and one group's name may begin with that of another. */
function isStateOf(groupId: string, topic: string, groups: readonly ListedGroup[]): boolean {
  if (!hasInternalName(groupId, topic) || topic.endsWith(offsetCopiesTopic(""))) return false;
  return !groups.some((other) => other.groupId.length > groupId.length && hasInternalName(other.groupId, topic));
}

/** Brokers list only the groups that the user may describe. */
export async function readersOf(admin: Admin, topic: string): Promise<Reader[]> {
  const [groups, topics] = await Promise.all([admin.listGroups(), admin.listTopics()]);
  const readers: Reader[] = [];
  for (const { groupId, state } of groups.filter(({ type }) => type === "share")) {
    const offsets = await admin.describeShareGroupOffsets(groupId);
    if (offsets.some((offset) => offset.topic === topic))
      readers.push({
        groupId,
        kind: "share",
        hasMembers: state !== "Empty",
        offsets: [],
        otherTopics: [],
        retryTopics: [],
      });
  }
  const others = groups.filter(({ type }) => type !== "share");
  const committed = await admin.listOffsetsOfGroups(others.map(({ groupId }) => groupId));
  const active = others.filter(({ protocolType, state }) => protocolType === "consumer" && state !== "Empty");
  const descriptions = await admin.describeGroups(active.map(({ groupId }) => groupId));
  const membersOf = new Map(descriptions.map(({ groupId, members }) => [groupId, members]));
  for (const [index, { groupId, protocolType, state, type }] of others.entries()) {
    const { error, offsets } = committed[index]!;
    if (error !== null && error.code !== "GROUP_AUTHORIZATION_FAILED" && error.code !== "GROUP_ID_NOT_FOUND")
      throw error;
    const members = membersOf.get(groupId) ?? [];
    const names = new Set([
      ...[...offsets, ...members.flatMap(({ assignment }) => assignment)].map((place) => place.topic),
      ...members.flatMap(({ subscribedTopics }) => subscribedTopics ?? []),
    ]);
    if (!names.delete(topic) || offsets.some(isCheckpointCommit)) continue;
    const hasState = type === "streams" || topics.some(({ name }) => isStateOf(groupId, name, groups));
    const plainKind = protocolType === "" ? "assigned" : "consumer";
    readers.push({
      groupId,
      kind: hasState ? "streams" : plainKind,
      hasMembers: type === "streams" ? state !== "Empty" : members.length > 0,
      offsets: offsets.filter((offset) => offset.topic === topic && offset.offset >= 0),
      otherTopics: [...names]
        .filter((name) => !name.includes(`.${groupId}.retry-`) && name !== redeliveryTopic(groupId))
        .sort(),
      retryTopics: topics
        .filter(({ name }) => name.startsWith(`${topic}.${groupId}.retry-`) || name === redeliveryTopic(groupId))
        .map(({ name, partitions }) => ({ name, count: partitions })),
    });
  }
  return readers;
}
