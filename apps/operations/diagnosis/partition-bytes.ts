// Finds out how many bytes the records of partitions take, for the heat that counts of records do not show.
import type { Admin } from "@blumfeld/client";
import type { Place } from "../groups/offsets.ts";
import { sumOf } from "./heat.ts";
import { briefly, nameOf, offsetsByName } from "./sampling.ts";
import { WaitingTimes } from "./waiting-times.ts";

export interface Extent extends Place {
  readonly first: number;
  readonly end: number;
}

const probedPartitionsMax = 200;

/** The size of each partition's largest replica, by `nameOf`. Empty for a user who may not describe the cluster. */
export async function diskBytesByName(admin: Admin, places: readonly Place[]): Promise<Map<string, number>> {
  const byTopic = new Map<string, number[]>(places.map(({ topic }) => [topic, []]));
  for (const { partition, topic } of places) byTopic.get(topic)?.push(partition);
  const topics = Array.from(byTopic, ([name, partitions]) => ({ name, partitions }));
  const sizes = new Map<string, number>();
  for (const { replicas } of topics.length === 0 ? [] : await admin.describeLogDirs(null, { ...briefly, topics }))
    for (const replica of replicas)
      sizes.set(nameOf(replica), Math.max(replica.sizeBytes, sizes.get(nameOf(replica)) ?? 0));
  return sizes;
}

/** What a record takes on average, by `nameOf`. It is judged by the local part, because disks show only that. */
export async function recordBytesByName(
  admin: Admin,
  extents: readonly Extent[],
  diskBytes: ReadonlyMap<string, number>,
): Promise<Map<string, number>> {
  const sized = extents.filter((one) => diskBytes.has(nameOf(one)));
  // Brokers from before tiered storage do not know the question.
  const localFirsts = await offsetsByName(admin, sized, "earliest-local").catch(() => new Map<string, number>());
  return new Map(
    sized.flatMap((one): [string, number][] => {
      const localRecords = one.end - Math.max(one.first, localFirsts.get(nameOf(one)) ?? 0);
      return localRecords > 0 ? [[nameOf(one), (diskBytes.get(nameOf(one)) ?? 0) / localRecords]] : [];
    }),
  );
}

/** Like `recordBytesByName`, from the last batch of each partition, for a user who may only read the topic. */
export async function probedRecordBytes(admin: Admin, extents: readonly Extent[]): Promise<Map<string, number>> {
  // The very last offset may be a transaction's marker.
  const places = extents
    .filter(({ end, first }) => end > first)
    .slice(0, probedPartitionsMax)
    .map((one) => ({ ...one, offset: Math.max(one.first, one.end - 2) }));
  const records = new WaitingTimes(admin);
  await records.read(places);
  return new Map(
    places.flatMap((place): [string, number][] => {
      const bytes = records.next(place)?.storedBytes;
      return bytes === undefined ? [] : [[nameOf(place), bytes]];
    }),
  );
}

/** The bytes of `counts` records in each partition of a topic. Where their size is unknown, that of the others is assumed. */
export function bytesOf(
  places: readonly Place[],
  counts: readonly number[],
  recordBytes: ReadonlyMap<string, number>,
): number[] | null {
  const known = places.flatMap((place) => recordBytes.get(nameOf(place)) ?? []);
  if (known.length === 0) return null;
  const usual = sumOf(known) / known.length;
  return places.map((place, at) => Math.round((counts[at] ?? 0) * (recordBytes.get(nameOf(place)) ?? usual)));
}
