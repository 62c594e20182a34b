// Looks up partitions' offsets for the commands that work with groups.
import type { Admin, GroupOffset, OffsetSpec } from "@blumfeld/client";
import type { LogPlace } from "@blumfeld/core/model";

export type Place = Pick<GroupOffset, "topic" | "partition">;

export function byPartition(one: Place, other: Place): number {
  if (one.topic !== other.topic) return one.topic < other.topic ? -1 : 1;
  return one.partition - other.partition;
}

/** Looks up the offsets that `spec` describes, in the order of `places`. For a time after the last record, returns the partition's end offset. */
export async function offsetsAt(admin: Admin, places: readonly Place[], spec: OffsetSpec): Promise<number[]> {
  if (places.length === 0) return [];
  const answers = await admin.listOffsets(places.map(({ topic, partition }) => ({ topic, partition, spec })));
  const found = new Map(answers.map((answer) => [`${answer.topic}-${answer.partition}`, answer.offset]));
  const missing = places.filter(({ topic, partition }) => (found.get(`${topic}-${partition}`) ?? -1) < 0);
  const ends = spec === "latest" ? [] : await offsetsAt(admin, missing, "latest");
  missing.forEach(({ topic, partition }, at) => {
    found.set(`${topic}-${partition}`, ends[at] ?? -1);
  });
  return places.map(({ topic, partition }) => found.get(`${topic}-${partition}`) ?? -1);
}

/**
 * Translates a place in the log, such as the end or a time, to an offset in each partition, in the order of `partitions`. The offset may be before the
 * partition's first record or after its end.
 */
export async function offsetsOfPlace(admin: Admin, partitions: readonly Place[], place: LogPlace): Promise<number[]> {
  if (place === "beginning") return offsetsAt(admin, partitions, "earliest");
  if (place === "end") return offsetsAt(admin, partitions, "latest");
  if (typeof place !== "number") return offsetsAt(admin, partitions, place);
  if (place >= 0) return partitions.map(() => place);
  return (await offsetsAt(admin, partitions, "latest")).map((end) => end + place);
}
