// Which groups have offsets in which topics. The offsets are copied with the records; here they are only removed.
import type { KafkaError } from "@blumfeld/client";
import { groupBy } from "@blumfeld/core/base";
import { unlistedGroups } from "../base/groups.ts";
import { type Cluster, isRefusal, readGroups } from "../base/index.ts";
import { type Change, type ItemKind, itemKey, unknownValue, writeEach } from "./kind.ts";

const groupOf = ({ key }: Pick<Change, "key">): string => JSON.parse(key)[0];
const topicOf = ({ key }: Pick<Change, "key">): string => JSON.parse(key)[1];

/** The groups among these that may only seem to be gone, because the source hides them or is loading them. */
async function doubtfulGroups(source: Cluster, removals: readonly Change[]): Promise<Set<string>> {
  const { failures, groups } = await readGroups(source, () => true);
  if (failures.has(unlistedGroups)) return new Set(removals.map(groupOf));
  const found = new Set(groups.flatMap(({ id, positions }) => positions.map(({ topic }) => itemKey(id, topic))));
  const asked = await source.admin.listOffsetsOfGroups([...new Set(removals.map(groupOf))]);
  for (const { groupId, offsets } of asked) for (const { topic } of offsets) found.add(itemKey(groupId, topic));
  const hidden = asked.filter(({ error }) => error !== null && (isRefusal(error) || error.retriable));
  return new Set([
    ...failures.keys(),
    ...hidden.map(({ groupId }) => groupId),
    ...removals.filter(({ key }) => found.has(key)).map(groupOf),
  ]);
}

export const offsetsKind: ItemKind = {
  id: "offsets",
  title: "group offsets",
  command: "blum group",
  isSavedElsewhere: true,
  isOnlyRemoved: true,
  covers: (key, { topics }) => topics.has(topicOf({ key })),
  async read(cluster) {
    const { groups } = await readGroups(cluster, () => true);
    return new Map(
      groups.flatMap(({ id, positions }) => positions.map(({ topic }) => [itemKey(id, topic), unknownValue] as const)),
    );
  },

  async guard(target, changes, source) {
    const removals = changes.filter(({ value }) => value === null);
    if (removals.length === 0) return () => null;
    const doubtful = await doubtfulGroups(source!, removals);
    const { active } = await readGroups(target, () => false);
    return (change) => {
      if (doubtful.has(groupOf(change))) return "the source does not say whether it still has them";
      return active.has(groupOf(change)) ? "the group has members" : null;
    };
  },

  async write(target, changes) {
    const { admin } = target;
    const { groups } = await readGroups(target, () => true);
    return writeEach(groupBy(changes, groupOf).values(), async (list): Promise<{ error: KafkaError | null }[]> => {
      const group = groups.find(({ id }) => id === groupOf(list[0]!));
      if (group === undefined) return [];
      const topics = list.map(topicOf);
      const removed = group.positions.filter(({ topic }) => topics.includes(topic));
      if (removed.length === group.positions.length) return admin.deleteGroups([group.id]);
      return group.isShare
        ? admin.deleteShareGroupOffsets(group.id, topics)
        : admin.deleteGroupOffsets(group.id, removed);
    });
  },
  nameOf: (key) => `${groupOf({ key })} in ${topicOf({ key })}`,
};
