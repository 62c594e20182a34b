// Looks up partitions' offsets for the commands that work with groups.
import { type Admin, type GroupOffset, KafkaError, type OffsetSpec, type OffsetsOfGroup } from "@blumfeld/client";
import { pipelinedCalls, sideBySide } from "@blumfeld/core/base";

export type Place = Pick<GroupOffset, "topic" | "partition">;

export function byPartition(one: Place, other: Place): number {
  if (one.topic !== other.topic) return one.topic < other.topic ? -1 : 1;
  return one.partition - other.partition;
}

/** Many groups may read one partition, and each repetition would take a request of its own. */
function questionsOf(places: readonly Place[], spec: OffsetSpec) {
  return [
    ...new Map(places.map(({ topic, partition }) => [`${topic}-${partition}`, { topic, partition, spec }])).values(),
  ];
}

/** Looks up the offsets that `spec` describes, in the order of `places`. For a time after the last record, returns the partition's end offset. */
export async function offsetsAt(admin: Admin, places: readonly Place[], spec: OffsetSpec): Promise<number[]> {
  if (places.length === 0) return [];
  const answers = await admin.listOffsets(questionsOf(places, spec));
  const found = new Map(answers.map((answer) => [`${answer.topic}-${answer.partition}`, answer.offset]));
  const missing = places.filter(({ topic, partition }) => (found.get(`${topic}-${partition}`) ?? -1) < 0);
  const ends = spec === "latest" ? [] : await offsetsAt(admin, missing, "latest");
  missing.forEach(({ topic, partition }, at) => {
    found.set(`${topic}-${partition}`, ends[at] ?? -1);
  });
  return places.map(({ topic, partition }) => found.get(`${topic}-${partition}`) ?? -1);
}

/**
 * Looks up the ends of many partitions at once, and returns a function that gives those of some of them. Only the call
 * that needs an unavailable partition waits for it, or fails.
 */
export async function lookUpEnds(
  admin: Admin,
  all: readonly Place[],
): Promise<(places: readonly Place[]) => Promise<number[]>> {
  const answers = all.length === 0 ? [] : await admin.findOffsets(questionsOf(all, "latest"));
  const found = new Map(
    answers.filter(({ error }) => error === null).map((one) => [`${one.topic}-${one.partition}`, one.offset]),
  );
  return async (places) => {
    const ends = places.flatMap(({ partition, topic }) => found.get(`${topic}-${partition}`) ?? []);
    return ends.length === places.length ? ends : offsetsAt(admin, places, "latest");
  };
}

/** Like `admin.listOffsetsOfGroups`, but waits for a coordinator that is loading or moving. */
export async function offsetsOfGroups(admin: Admin, groupIds: readonly string[]): Promise<OffsetsOfGroup[]> {
  const again = async (first: OffsetsOfGroup): Promise<OffsetsOfGroup> => {
    if (first.error?.retriable !== true) return first;
    try {
      return { groupId: first.groupId, offsets: await admin.listGroupOffsets(first.groupId), error: null };
    } catch (error) {
      if (error instanceof KafkaError) return { ...first, error };
      throw error;
    }
  };
  return groupIds.length === 0 ? [] : sideBySide(await admin.listOffsetsOfGroups(groupIds), again, pipelinedCalls);
}

/** All partitions of these topics. Throws if a topic cannot be described. */
export async function partitionsOf(admin: Admin, topics: readonly string[]): Promise<Place[]> {
  const described = topics.length === 0 ? [] : await admin.describeTopics(topics);
  return described.flatMap(({ error, name, partitions }) => {
    if (error !== null) throw error;
    return partitions.map(({ partition }) => ({ topic: name, partition }));
  });
}
