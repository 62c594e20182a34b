// The record batch (magic 2) as a view over bytes: the position of each field, functions that read fields without allocating, and a small view class. This file
// only reads batches; record-batch-patch.ts changes them. The functions here do not validate: a batch is checked once, when it arrives (batchProduceProblem,
// batchDamage). The bytes belong to the caller, and a view is valid as long as they are.
//
//   for (let at = start; ; at += batchSize(buffer, at)) …                 // fast: a buffer and a position
//   for (const batch of iterateBatches(buffer)) batch.baseOffset …        // simple: views over whole batches
//
// int64 fields are read as numbers: a batch that passed batchProduceProblem has only safe integers.
import type { LeaderEpoch, Offset, ProducerEpoch, ProducerId, TimestampMs } from "./ids.ts";
import { readInt16, readInt32 } from "./int32.ts";
import { readInt64 } from "./int64.ts";

/** The byte position of each field in a batch. */
export const batchAt = {
  baseOffset: 0,
  batchLength: 8,
  partitionLeaderEpoch: 12,
  magic: 16,
  crc: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  baseTimestamp: 27,
  maxTimestamp: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  recordCount: 57,
  records: 61,
} as const;

/** The size of a batch header, and so of the smallest batch. */
export const batchHeaderBytes = 61;
/** The size of the base offset and the length field together. The value of the length field does not include them. */
export const batchLogOverheadBytes = 12;
/**
 * The smallest valid value of the length field: that of a message with magic 0 without key and value. Old logs contain such messages, and code that iterates
 * over a log must accept their length to find what comes next.
 */
const batchLengthMin = 14;
export const batchMagic = 2;

export const attributeBits = {
  codecMask: 0x07,
  logAppendTime: 0x08,
  transactional: 0x10,
  control: 0x20,
  deleteHorizon: 0x40,
} as const;

export type TimestampType = "CreateTime" | "LogAppendTime";

/** The size of the whole batch at `position`, by its length field. Does not validate it: see batchSizeAt. */
export function batchSize(buffer: Buffer, position: number): number {
  return batchLogOverheadBytes + readInt32(buffer, position + batchAt.batchLength);
}

/** The size of the whole batch that begins at `position`, which may end beyond `end`. -1 if fewer than 12 bytes are left, -2 if the length field is invalid. */
export function batchSizeAt(buffer: Buffer, position: number, end: number = buffer.length): number {
  if (end - position < batchLogOverheadBytes) return -1;
  const length = readInt32(buffer, position + batchAt.batchLength);
  return length < batchLengthMin ? -2 : batchLogOverheadBytes + length;
}

export function batchBaseOffset(buffer: Buffer, position: number): Offset {
  return readInt64(buffer, position) as Offset;
}

export function batchLeaderEpoch(buffer: Buffer, position: number): LeaderEpoch {
  return readInt32(buffer, position + batchAt.partitionLeaderEpoch) as LeaderEpoch;
}

export function batchMagicByte(buffer: Buffer, position: number): number {
  return buffer.readInt8(position + batchAt.magic);
}

export function batchCrc(buffer: Buffer, position: number): number {
  return readInt32(buffer, position + batchAt.crc) >>> 0;
}

export function batchAttributes(buffer: Buffer, position: number): number {
  return readInt16(buffer, position + batchAt.attributes);
}

/** The codec of the batch's records: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd; 5 to 7 do not exist. */
export function batchCodecId(buffer: Buffer, position: number): number {
  return buffer[position + batchAt.attributes + 1]! & attributeBits.codecMask;
}

export function batchIsLogAppendTime(buffer: Buffer, position: number): boolean {
  return (buffer[position + batchAt.attributes + 1]! & attributeBits.logAppendTime) !== 0;
}

export function batchIsTransactional(buffer: Buffer, position: number): boolean {
  return (buffer[position + batchAt.attributes + 1]! & attributeBits.transactional) !== 0;
}

export function batchIsControl(buffer: Buffer, position: number): boolean {
  return (buffer[position + batchAt.attributes + 1]! & attributeBits.control) !== 0;
}

function batchHasDeleteHorizon(buffer: Buffer, position: number): boolean {
  return (buffer[position + batchAt.attributes + 1]! & attributeBits.deleteHorizon) !== 0;
}

export function batchLastOffsetDelta(buffer: Buffer, position: number): number {
  return readInt32(buffer, position + batchAt.lastOffsetDelta);
}

export function batchLastOffset(buffer: Buffer, position: number): Offset {
  return (readInt64(buffer, position) + readInt32(buffer, position + batchAt.lastOffsetDelta)) as Offset;
}

/** The next offset after the batch. */
export function batchNextOffset(buffer: Buffer, position: number): Offset {
  return (batchLastOffset(buffer, position) + 1) as Offset;
}

/** The timestamp to which the records' timestamp deltas are added. In a batch with a delete horizon, that horizon is used as this timestamp (KIP-534). */
export function batchBaseTimestamp(buffer: Buffer, position: number): TimestampMs {
  return readInt64(buffer, position + batchAt.baseTimestamp) as TimestampMs;
}

export function batchMaxTimestamp(buffer: Buffer, position: number): TimestampMs {
  return readInt64(buffer, position + batchAt.maxTimestamp) as TimestampMs;
}

/**
 * The batch's delete horizon: the time after which the cleaner may remove tombstones and transaction markers from the batch. Null if the batch has no delete
 * horizon.
 */
export function batchDeleteHorizon(buffer: Buffer, position: number): TimestampMs | null {
  return batchHasDeleteHorizon(buffer, position) ? batchBaseTimestamp(buffer, position) : null;
}

export function batchProducerId(buffer: Buffer, position: number): ProducerId {
  return readInt64(buffer, position + batchAt.producerId) as ProducerId;
}

export function batchProducerEpoch(buffer: Buffer, position: number): ProducerEpoch {
  return readInt16(buffer, position + batchAt.producerEpoch) as ProducerEpoch;
}

export function batchBaseSequence(buffer: Buffer, position: number): number {
  return readInt32(buffer, position + batchAt.baseSequence);
}

/** The sequence of the batch's last record; -1 for a batch without sequences. The sequence that follows 2^31-1 is 0. */
export function batchLastSequence(buffer: Buffer, position: number): number {
  const base = batchBaseSequence(buffer, position);
  if (base < 0) return base;
  const last = base + batchLastOffsetDelta(buffer, position);
  return last > 0x7fff_ffff ? last - 0x8000_0000 : last;
}

export function batchRecordCount(buffer: Buffer, position: number): number {
  return readInt32(buffer, position + batchAt.recordCount);
}

/** Whether the batch stands for lost records that were given up. One that compaction has emptied keeps its time. */
export function batchIsGivenUp(buffer: Buffer, position: number): boolean {
  return (
    batchRecordCount(buffer, position) === 0 &&
    batchMaxTimestamp(buffer, position) < 0 &&
    batchProducerId(buffer, position) < 0
  );
}

/** One batch as an object. Each getter reads the field from the bytes. */
export class RecordBatchView {
  readonly buffer: Buffer;
  readonly position: number;

  constructor(buffer: Buffer, position = 0) {
    this.buffer = buffer;
    this.position = position;
  }

  get baseOffset(): Offset {
    return batchBaseOffset(this.buffer, this.position);
  }
  /** The size of the whole batch, with its header and the length field. */
  get sizeBytes(): number {
    return batchSize(this.buffer, this.position);
  }
  get leaderEpoch(): LeaderEpoch {
    return batchLeaderEpoch(this.buffer, this.position);
  }
  get magic(): number {
    return batchMagicByte(this.buffer, this.position);
  }
  get crc(): number {
    return batchCrc(this.buffer, this.position);
  }
  get attributes(): number {
    return batchAttributes(this.buffer, this.position);
  }
  get codecId(): number {
    return batchCodecId(this.buffer, this.position);
  }
  get timestampType(): TimestampType {
    return batchIsLogAppendTime(this.buffer, this.position) ? "LogAppendTime" : "CreateTime";
  }
  get isTransactional(): boolean {
    return batchIsTransactional(this.buffer, this.position);
  }
  get isControl(): boolean {
    return batchIsControl(this.buffer, this.position);
  }
  get lastOffsetDelta(): number {
    return batchLastOffsetDelta(this.buffer, this.position);
  }
  get lastOffset(): Offset {
    return batchLastOffset(this.buffer, this.position);
  }
  get nextOffset(): Offset {
    return batchNextOffset(this.buffer, this.position);
  }
  get baseTimestamp(): TimestampMs {
    return batchBaseTimestamp(this.buffer, this.position);
  }
  get maxTimestamp(): TimestampMs {
    return batchMaxTimestamp(this.buffer, this.position);
  }
  get deleteHorizon(): TimestampMs | null {
    return batchDeleteHorizon(this.buffer, this.position);
  }
  get producerId(): ProducerId {
    return batchProducerId(this.buffer, this.position);
  }
  get producerEpoch(): ProducerEpoch {
    return batchProducerEpoch(this.buffer, this.position);
  }
  get baseSequence(): number {
    return batchBaseSequence(this.buffer, this.position);
  }
  get lastSequence(): number {
    return batchLastSequence(this.buffer, this.position);
  }
  get recordCount(): number {
    return batchRecordCount(this.buffer, this.position);
  }
  /** The whole batch, as a view. */
  get bytes(): Buffer {
    return this.buffer.subarray(this.position, this.position + this.sizeBytes);
  }
  /** The bytes after the header, compressed with the codec `codecId`, as a view. */
  get recordsBytes(): Buffer {
    return this.buffer.subarray(this.position + batchHeaderBytes, this.position + this.sizeBytes);
  }
}

/**
 * The complete batches from `start` on. Stops before a batch that is incomplete, as at the normal end of a fetch, or that has an invalid length.
 * Returns the position where it stopped.
 */
export function* iterateBatches(
  buffer: Buffer,
  start = 0,
  end: number = buffer.length,
): Generator<RecordBatchView, number, undefined> {
  let position = start;
  for (;;) {
    const size = batchSizeAt(buffer, position, end);
    if (size < batchHeaderBytes || size > end - position) return position;
    yield new RecordBatchView(buffer, position);
    position += size;
  }
}
