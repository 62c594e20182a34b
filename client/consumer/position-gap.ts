// What a consumer tells the program when it could not go on at its position, and has moved it by itself.
import type { TopicPartitionInput } from "../base/records.ts";

/** Says that a consumer could not continue at its position in a partition, and why. */
export interface PositionGap extends TopicPartitionInput {
  /**
   * `deleted`: retention or DeleteRecords has removed the record at `offset`. `recreated`: the topic was deleted and
   * created again. `beyondEnd`: the partition has lost its records before `offset`. `diverged`: the topic was replaced by a
   * standby's or a restored copy, which lacks the records that were read from `nextOffset` on.
   */
  readonly reason: "deleted" | "recreated" | "beyondEnd" | "diverged";
  /** Where the consumer should have gone on. */
  readonly offset: number;
  /** Where it goes on. */
  readonly nextOffset: number;
  /** With `diverged`: the copy has aborted transactions that were read from this offset on. The position may be unchanged. */
  readonly abortedFrom?: number | undefined;
  /** With `beyondEnd`: the log is known to be unchanged before `nextOffset`, and has lost the records from there on. */
  readonly isTruncation?: boolean | undefined;
  /** Set if it is unknown where the histories of the two topics part. */
  readonly isUncertain?: boolean | undefined;
}

/** A partition in which a consumer has moved on from a topic to its copy. */
export interface CopiedPartition extends TopicPartitionInput {
  /** The id of the copy. */
  readonly topicId: string;
}

/** Offsets of which no replica had a sound copy, and which `blum cluster scrub --give-up` has dropped. */
export interface GivenUpOffsets extends TopicPartitionInput {
  readonly offset: number;
  /** The first offset after them. */
  readonly nextOffset: number;
}

/** A position that was given up, while the new one is being looked up. */
export interface LostPosition {
  readonly offset: number;
  readonly isRecreated: boolean;
}

/** Null if the consumer goes on where it was after all. */
export function gapBetween(
  { partition, topic }: TopicPartitionInput,
  { isRecreated, offset }: LostPosition,
  nextOffset: number,
): PositionGap | null {
  if (!isRecreated && nextOffset === offset) return null;
  const reason = isRecreated ? "recreated" : nextOffset > offset ? "deleted" : "beyondEnd";
  return { topic, partition, reason, offset, nextOffset };
}
