// Hands what a standby has stored about a former source over to the new primary that has replaced it.
import { allTopics, type Problem } from "../base/index.ts";
import { moveShared, recordShared, sharedWith } from "../inventory/index.ts";
import type { FollowerParts } from "./follower.ts";
import { followedIn } from "./follows.ts";
import { removeJournal } from "./last-cut.ts";
import { describedTopics } from "./topic-pairs.ts";

const formerKind = "former-source";

export const formerSourcesOf = ({ source, state }: FollowerParts): string[] => [
  ...sharedWith(state, source.id, formerKind).keys(),
];

/** Call it before the copies change, because nothing else tells afterwards what they have followed. */
export async function noteFormerSources(parts: FollowerParts, clusterIds: readonly string[]): Promise<void> {
  for (const id of clusterIds)
    if (!formerSourcesOf(parts).includes(id)) await recordShared(parts.state, parts.source.id, formerKind, [[id, ""]]);
}

export async function moveNotices(
  { source, state }: FollowerParts,
  formerId: string,
  isMeant: (subject: string) => boolean,
): Promise<void> {
  if (formerId === source.id) return;
  const notices: Problem[] = state.noticesOf(formerId).map(({ owner: _, ...notice }) => notice);
  for (const notice of notices) if (isMeant(notice.subject)) await state.raise(source.id, notice);
  await state.withdraw(formerId, isMeant);
}

/**
 * Ends each former source that no topic follows any more, or that the user has had forgotten. Its ACLs, users and
 * settings then count as the new primary's, so that the standby loses those that were removed there.
 */
export async function retireFormerSources(parts: FollowerParts): Promise<void> {
  const { source, state, target } = parts;
  for (const id of formerSourcesOf(parts)) {
    const topics = [...(await describedTopics(target, allTopics)).values()];
    const isFollowed = topics.some((topic) => topic === null || followedIn(topic.follows)?.clusterId === id);
    if (isFollowed && state.tables.standby.has(id)) continue;
    await moveNotices(parts, id, () => true);
    // While this status exists, the items count as needed by another standby, and their new records would be dropped.
    await state.write("standby", [[id, null]]);
    await moveShared(state, id, source.id);
    for (const problem of await removeJournal(target, state, id)) await state.raise(source.id, problem);
    await recordShared(state, source.id, formerKind, [[id, null]]);
  }
}
