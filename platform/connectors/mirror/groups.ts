// Finds the consumer groups of the source cluster whose offsets are mirrored.
import type { Admin, CallOptions, GroupOffset, OffsetsOfGroup } from "@blumfeld/client";
import { pipelinedCalls, sideBySide } from "@blumfeld/core/base";
import { isMirrored, type TopicChoice } from "./chosen-topics.ts";
import type { NameFilter } from "./name-filter.ts";

/** The groups that the user wants and that have read a mirrored topic, sorted. */
export async function mirroredGroups(admin: Admin, choice: TopicChoice, isWanted: NameFilter): Promise<string[]> {
  const listed = await admin.listGroups({ types: ["classic", "consumer"] });
  // The protocol type is empty if the group has committed offsets, but no member has ever joined it. The offsets of such groups are mirrored too.
  const ids = listed
    .filter(({ groupId, protocolType }) => isWanted(groupId) && (protocolType === "consumer" || protocolType === ""))
    .map(({ groupId }) => groupId);
  const offsets = await mirroredOffsets(admin, choice, ids);
  return ids.filter((groupId) => offsets.get(groupId)!.length > 0);
}

/** The offsets that each group has committed for mirrored topics. */
export async function mirroredOffsets(
  admin: Admin,
  choice: TopicChoice,
  groupIds: readonly string[],
  options: CallOptions = {},
): Promise<Map<string, GroupOffset[]>> {
  const isWanted = ({ error, offset, topic }: GroupOffset): boolean =>
    error === null && offset >= 0 && isMirrored(choice, topic);
  const ofGroup = async ({ error, groupId, offsets }: OffsetsOfGroup) => {
    // The call for one group waits for a coordinator that is loading, and throws any other error.
    const all = error === null ? offsets : await admin.listGroupOffsets(groupId, null, options);
    return [groupId, all.filter(isWanted)] as const;
  };
  const listed = groupIds.length === 0 ? [] : await admin.listOffsetsOfGroups(groupIds, options);
  return new Map(await sideBySide(listed, ofGroup, pipelinedCalls));
}
