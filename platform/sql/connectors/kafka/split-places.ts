// Finds the offsets at which a source begins or ends to read its partitions.
import type { Consumer, PartitionOffset, TopicPartitionInput } from "@blumfeld/client";
import { type Subtask, subtaskOf } from "../../operators/index.ts";
import type { Place } from "./kafka-options.ts";

export type Offsets = Map<string, number>;

export const splitName = ({ partition, topic }: TopicPartitionInput): string => `${topic}-${partition}`;

/** Whether the subtask reads this partition. The partitions of a topic go to the subtasks in turn, and different topics begin with different subtasks. */
export const isReadBy = ({ partition, topic }: TopicPartitionInput, { count, index }: Subtask): boolean =>
  (subtaskOf(topic, count) + partition) % count === index;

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
