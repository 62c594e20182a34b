// Finds the groups that read a topic.
import {
  type Admin,
  type GroupOffset,
  type ListedGroup,
  type ListedTopic,
  listReadingGroups,
  type ReadingGroup,
} from "@blumfeld/client";
import { offsetCopiesTopic, redeliveryTopic } from "@blumfeld/core/model";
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
  return (await lookUpReaders(admin))(topic);
}

/** Asks the brokers once, and returns a function that gives the readers of any topic. */
export async function lookUpReaders(admin: Admin): Promise<(topic: string) => Reader[]> {
  const [groups, topics] = await Promise.all([listReadingGroups(admin), admin.listTopics()]);
  return (topic) => readersAmong(groups, topics, topic);
}

function readersAmong(groups: readonly ReadingGroup[], topics: readonly ListedTopic[], topic: string): Reader[] {
  return groups
    .filter((group) => group.topics.has(topic))
    .map(({ groupId, hasMembers, offsets, protocolType, topics: read, type }): Reader => {
      if (type === "share")
        return { groupId, kind: "share", hasMembers, offsets: [], otherTopics: [], retryTopics: [] };
      const hasState = type === "streams" || topics.some(({ name }) => isStateOf(groupId, name, groups));
      const plainKind = protocolType === "" ? "assigned" : "consumer";
      return {
        groupId,
        kind: hasState ? "streams" : plainKind,
        hasMembers,
        offsets: offsets.filter((offset) => offset.topic === topic && offset.offset >= 0),
        otherTopics: [...read]
          .filter((name) => name !== topic && !name.includes(`.${groupId}.retry-`) && name !== redeliveryTopic(groupId))
          .sort(),
        retryTopics: topics
          .filter(({ name }) => name.startsWith(`${topic}.${groupId}.retry-`) || name === redeliveryTopic(groupId))
          .map(({ name, partitions }) => ({ name, count: partitions })),
      };
    });
}
