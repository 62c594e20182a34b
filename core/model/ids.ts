// Kafka's ids and counters as distinct types, so that an offset cannot be passed where an epoch belongs. The constructors assert, because a wrong
// value there is a bug in this code; values from a peer go through the `…FromInt64` functions. Offsets, producer ids and timestamps are int64 on the
// wire and safe integers here: codecs refuse values beyond 2^53.
import { AssertionFailure, type Brand } from "../base/index.ts";
import { numberFromInt64 } from "./int64.ts";

/** A record's place in its partition, as a safe integer. Negative only for special values of the protocol. */
export type Offset = Brand<number, "Offset">;
/** A number that rises with each new leader of a partition. int32; -1 if unknown. */
export type LeaderEpoch = Brand<number, "LeaderEpoch">;
/** The number of a partition within its topic: int32, from 0. */
export type PartitionIndex = Brand<number, "PartitionIndex">;
/** Identifies a producer. Assigned by InitProducerId. Safe integer; -1 if there is none. */
export type ProducerId = Brand<number, "ProducerId">;
/** The epoch of a producer id: brokers refuse batches with an older one. int16; -1 if there is none. */
export type ProducerEpoch = Brand<number, "ProducerEpoch">;
/** Milliseconds since 1970-01-01 UTC. Safe integer; -1 if there is none. */
export type TimestampMs = Brand<number, "TimestampMs">;

export const offsetNone = -1 as Offset;
export const leaderEpochNone = -1 as LeaderEpoch;

const int16Max = 0x7fff;
const int32Max = 0x7fff_ffff;

function within(value: number, minimum: number, maximum: number): boolean {
  return Number.isInteger(value) && value >= minimum && value <= maximum;
}

export function offsetOf(value: number): Offset {
  if (!Number.isSafeInteger(value)) throw new AssertionFailure(`offset ${value} is not a safe integer`);
  return value as Offset;
}

/** The offset as a number; null if a number cannot hold it exactly. */
export function offsetFromInt64(value: bigint): Offset | null {
  return numberFromInt64(value) as Offset | null;
}

export function partitionIndexOf(value: number): PartitionIndex {
  if (!within(value, 0, int32Max)) throw new AssertionFailure(`partition ${value} is not 0 to ${int32Max}`);
  return value as PartitionIndex;
}

export function producerEpochOf(value: number): ProducerEpoch {
  if (!within(value, -1, int16Max)) throw new AssertionFailure(`producer epoch ${value} is not -1 to ${int16Max}`);
  return value as ProducerEpoch;
}

/** The sequence `distance` after `sequence`. Sequences run from 0 to 2^31-1 and then start again at 0. */
export function sequencePlus(sequence: number, distance: number): number {
  const sum = sequence + distance;
  return sum > int32Max ? sum - int32Max - 1 : sum;
}
