// The error for damaged records, with the offset at which a program can continue.
import { ErrorCode, errorOf } from "@blumfeld/core/protocol";
import { KafkaError } from "../base/errors.ts";

/** Where a partition is damaged. */
export interface CorruptBatchLocation {
  readonly topic: string;
  readonly partition: number;
  /** The offset at which the consumer cannot read. Messages before it are still handed out. */
  readonly offset: number;
  /** The offset after the damaged batch. If the batch does not say where it ends, this is `offset` + 1. */
  readonly nextOffset: number;
}

/**
 * Records of a partition are damaged, and no in-sync replica has given them whole. Reads throw this error until a replica
 * is repaired, or the program seeks past the damaged records.
 */
export class CorruptBatchError extends KafkaError {
  readonly place: CorruptBatchLocation;

  constructor(place: CorruptBatchLocation, reason: string, code: "CLIENT_CORRUPT_BATCH" | "CORRUPT_MESSAGE") {
    const { offset, partition, topic } = place;
    // If the broker reported the damage, a retry may succeed: the broker's log may be repaired, or another replica may become the leader.
    const retriable = code === "CORRUPT_MESSAGE";
    super({ code, message: `${topic}-${partition} at offset ${offset}: ${reason} (${code})`, retriable });
    this.place = place;
  }
}

/** The error if the broker found the damage in its log and returned no records. Blumfeld also says where it ends. */
export function corruptMessageError(
  where: {
    readonly topic: string;
    readonly partition: number;
    readonly fetchOffset: number;
  },
  soundStartOffset: number,
): CorruptBatchError {
  const { fetchOffset: offset, partition, topic } = where;
  const place = { topic, partition, offset, nextOffset: Math.max(offset + 1, soundStartOffset) };
  return new CorruptBatchError(place, errorOf(ErrorCode.CORRUPT_MESSAGE).message, "CORRUPT_MESSAGE");
}
