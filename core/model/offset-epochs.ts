// A power cut can take records that were read, and others then get their offsets. A consumer notices that only if it
// resumes with the leader epoch of the record before its offset (KIP-320).
import { topicPartitionKey } from "./topic-partition.ts";

interface PlacedOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly leaderEpoch?: number;
}

/**
 * Returns a function that gives an offset the epoch of a consumer's position. A position that is further may have a later
 * epoch, which ends later too, and so causes no false alarm. An earlier position says nothing.
 */
export function epochsFrom(positions: readonly PlacedOffset[]) {
  const keyOf = ({ partition, topic }: PlacedOffset) => topicPartitionKey(topic, partition);
  const byPartition = new Map(positions.map((position) => [keyOf(position), position]));
  return <Offset extends PlacedOffset>(offset: Offset): Offset => {
    const { leaderEpoch = -1, offset: reached = -1 } = byPartition.get(keyOf(offset)) ?? {};
    return leaderEpoch < 0 || reached < offset.offset ? offset : { ...offset, leaderEpoch };
  };
}
