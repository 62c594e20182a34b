// Finds the offsets at which a source begins or ends to read its partitions.

import type { Consumer, PartitionOffset, TopicPartitionInput } from "@blumfeld/client";
import { groupByTopic, sleep, type Timers } from "@blumfeld/core/base";
import { type GrowthMark, producerSwitchMsMax } from "@blumfeld/core/model";
import { type Subtask, subtaskOf } from "../../operators/index.ts";
import type { Place } from "./kafka-options.ts";

export type Offsets = Map<string, number>;

export const splitName = ({ partition, topic }: TopicPartitionInput): string => `${topic}-${partition}`;

/**
 * Whether the subtask reads this partition. The partitions of a topic go to the subtasks in turn, and different topics begin with different subtasks.
 * A partition from `familyCount` on goes with the one in which its keys were before, because only one subtask can keep their order.
 */
export const isReadBy = (
  { partition, topic }: TopicPartitionInput,
  { count, index }: Subtask,
  familyCount = Number.POSITIVE_INFINITY,
): boolean => (subtaskOf(topic, count) + (partition % familyCount)) % count === index;

/** For each topic, its number of partitions before the first growth that the job has not passed, or else its present number. */
export function familyCountsOf(
  partitions: readonly TopicPartitionInput[],
  growths: ReadonlyMap<string, readonly GrowthMark[]>,
  positionOf: (split: string) => number | null,
  nowMs: number,
): Map<string, number> {
  const countOf = (topic: string, own: readonly TopicPartitionInput[]): number => {
    const isOpen = ({ parentCount, timeMs }: GrowthMark): boolean =>
      nowMs < timeMs + producerSwitchMsMax ||
      own.some((place) => place.partition >= parentCount && !positionOf(splitName(place)));
    return growths.get(topic)?.find(isOpen)?.parentCount ?? own.length;
  };
  return new Map(Array.from(groupByTopic(partitions), ([topic, own]) => [topic, countOf(topic, own)]));
}

/** For a new partition beside known ones: how many the topic had before it. Otherwise null. */
export function parentCountOf(
  { partition, topic }: TopicPartitionInput,
  isKnown: (split: string) => boolean,
): number | null {
  for (let lower = partition; lower >= 0; lower--)
    if (isKnown(splitName({ topic, partition: lower }))) return lower === partition ? null : lower + 1;
  return null;
}

/** What a source stores with each checkpoint, and hands to its subtasks. */
export interface SavedPlaces {
  /** The offsets at which the source ends. An empty map: it has no end. Null: it had not begun to read. */
  readonly ends: Offsets | null;
  readonly familyCounts: ReadonlyMap<string, number>;
}

/** No split has such a name, so earlier releases ignore these entries. */
const familyPrefix = "families/";

export function savedText({ ends, familyCounts }: SavedPlaces): string {
  const families = Array.from(familyCounts, ([topic, count]) => [familyPrefix + topic, count]);
  return JSON.stringify(ends && [...ends, ...families]);
}

export function savedPlaces(saved: Uint8Array | null): SavedPlaces {
  const entries = saved && (JSON.parse(Buffer.from(saved).toString()) as [string, number][] | null);
  const families = (entries ?? []).filter(([name]) => name.startsWith(familyPrefix));
  return {
    ends: entries && new Map(entries.filter((entry) => !families.includes(entry))),
    familyCounts: new Map(families.map(([name, count]) => [name.slice(familyPrefix.length), count])),
  };
}

/**
 * Returns an offset for each partition: the one that `place` stands for, such as the partition's end. The keys of the result consist of the topic and the
 * partition, such as `orders-0`.
 */
export async function offsetsAt(
  place: Place,
  partitions: readonly TopicPartitionInput[],
  consumer: Consumer,
  committed: (partitions: readonly TopicPartitionInput[]) => Promise<Offsets>,
  endOffsets: () => Promise<readonly PartitionOffset[]>,
): Promise<Offsets> {
  const ends = async (): Promise<Offsets> =>
    new Map((await endOffsets()).map((found) => [splitName(found), found.offset]));
  switch (place.at) {
    case "latest":
      return ends();
    case "earliest":
      return new Map((await consumer.beginningOffsets(partitions)).map((found) => [splitName(found), found.offset]));
    case "group":
      return committed(partitions);
    case "time": {
      const found = await consumer.offsetsForTimes(partitions.map((each) => ({ ...each, timestamp: place.ms })));
      // If all records of a partition are older than the given time, the end of the partition is used.
      const offsets = await ends();
      for (const each of found) if (each !== null) offsets.set(splitName(each), each.offset);
      return offsets;
    }
    case "offsets": {
      const offsets = await ends();
      for (const each of partitions) {
        const wanted = place.offsets.find(({ partition }) => partition === each.partition);
        if (wanted !== undefined) offsets.set(splitName(each), wanted.offset);
      }
      return offsets;
    }
  }
}

const transactionCheckMs = 20;

/**
 * Moves ends that lie within a transaction behind it. A table that is computed again gets all its new rows in one
 * transaction, and a reader that ended in the middle would see some old rows and some new ones.
 */
export async function wholeTransactionEnds(
  ends: readonly PartitionOffset[],
  consumer: Pick<Consumer, "endOffsets">,
  timers: Timers,
): Promise<readonly PartitionOffset[]> {
  const wanted = new Map(ends.map((end) => [splitName(end), end.offset]));
  const stableEnds = () => consumer.endOffsets(ends, { isReadCommitted: true });
  let stable = await stableEnds();
  if (stable.every((end) => end.offset === wanted.get(splitName(end)))) return ends;
  // The last look comes a moment later, because the partitions get their markers one after the other.
  for (let isPast = false; !isPast; stable = await stableEnds()) {
    isPast = stable.every((end) => end.offset >= wanted.get(splitName(end))!);
    await sleep(timers, transactionCheckMs);
  }
  return stable;
}
