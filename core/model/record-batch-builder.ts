// Builds a record batch in one growing buffer: each record is written to its final position, and the header is written last. Used by producers,
// coordinators, the log cleaner and the load generator. Creates no object per record.
//
//   const builder = new RecordBatchBuilder();
//   builder.append(timestampMs, key, value, headers);
//   const bytes = builder.build({ producerId, producerEpoch, baseSequence, compressor });
//
// Inputs are copied at once. A built batch belongs to the caller; the builder is then empty and can be used again.
import { assert } from "../base/index.ts";
import { crc32c } from "./crc32c.ts";
import { writeInt64 } from "./int64.ts";
import { attributeBits, batchAt, batchHeaderBytes, batchLogOverheadBytes, batchMagic } from "./record-batch.ts";
import {
  textBytes,
  varintBytes,
  varlongBytes,
  writeBytes,
  writeText,
  writeVarint,
  writeVarlong,
} from "./record-writer.ts";

export type RecordBytes = Uint8Array | string | null;

export interface RecordHeaderInput {
  readonly key: string | Uint8Array;
  readonly value: RecordBytes;
}

/** Compresses record bytes; the codecs of core/compression implement this interface. */
export interface BatchCompressor {
  /** The codec's id in the batch's attributes: 1 gzip, 2 snappy, 3 lz4, 4 zstd. */
  readonly id: number;
  compress(bytes: Buffer, level?: number): Uint8Array;
}

export interface RecordBatchBuilderOptions {
  /** The initial size of the builder's buffer, in bytes. */
  readonly bytesInitial?: number;
  /** Returns a buffer of exactly this size, with any content, for the builder's records. Default: a new one. */
  readonly allocate?: (bytes: number) => Buffer;
  /** The batch's delete horizon. It replaces the base timestamp (KIP-534), so it must be known before the first record. */
  readonly deleteHorizonMs?: number;
}

export interface BatchBuildOptions {
  /** The base offset of the batch. Default: 0, as in the batches that producers send. */
  readonly baseOffset?: number;
  /** The leader epoch of the batch. Default: -1. */
  readonly leaderEpoch?: number;
  /** Compresses the records. Without a compressor, or with one whose id is 0, the batch is not compressed. */
  readonly compressor?: BatchCompressor;
  /** The compression level. Default: the compressor's own. */
  readonly level?: number;
  /** The producer id, the producer epoch and the base sequence of the batch. The default of each is -1. */
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly transactional?: boolean;
  readonly control?: boolean;
  /** Sets the batch's timestamp type to LogAppendTime with this time, which then applies to every record. */
  readonly logAppendTimeMs?: number;
  /**
   * The offset delta of the batch's last record, as the header states it. Default: that of the last record in the builder. The log cleaner sets it to keep the
   * offset range of a batch from which it removes records.
   */
  readonly lastOffsetDelta?: number;
  /**
   * Base and max timestamp of a batch without records; default -1. If the log cleaner removes all records of a batch, it passes the max timestamp that the
   * batch had.
   */
  readonly emptyTimestampMs?: number;
}

/** The largest batch: Kafka's batch length is an int32. */
export const batchBytesMax = 0x7fff_ffff;
/** The most bytes that a record takes besides its key, value and headers: a length, attributes, a varlong, four varints. */
export const recordOverheadBytesMax = 5 + 1 + 10 + 5 + 5 + 5 + 5;

const bytesInitialDefault = 16 * 1024;
/** The length -1 as a zigzag varint. */
const nullLengthByte = 1;
const noHeaders: readonly RecordHeaderInput[] = [];

const newBuffer = (bytes: number): Buffer => Buffer.allocUnsafeSlow(bytes);

/** The length of a key or value as a record states it: its size in bytes, or -1 for null. */
export function recordInputBytes(input: RecordBytes): number {
  if (input === null) return -1;
  return typeof input === "string" ? textBytes(input) : input.length;
}

/** The bytes of a key or value in a record, with its length before it. */
function fieldBytes(length: number): number {
  return length < 0 ? 1 : varintBytes(length) + length;
}

function headerBytes(header: RecordHeaderInput): number {
  return fieldBytes(recordInputBytes(header.key)) + fieldBytes(recordInputBytes(header.value));
}

/** An upper bound for the bytes that the record adds to a batch. Fast enough to call before each append. */
export function recordBytesMax(
  key: RecordBytes,
  value: RecordBytes,
  headers: readonly RecordHeaderInput[] = noHeaders,
  keyLength = recordInputBytes(key),
  valueLength = recordInputBytes(value),
): number {
  let bytes = recordOverheadBytesMax + Math.max(keyLength, 0) + Math.max(valueLength, 0);
  for (let index = 0; index < headers.length; index++) bytes += headerBytes(headers[index]!);
  return bytes;
}

export class RecordBatchBuilder {
  private buffer: Buffer;
  private at = batchHeaderBytes;
  private count = 0;
  private offsetDeltaNext = 0;
  private baseTimestamp = -1;
  private maxTimestamp = -1;
  /** The timestamp delta of the last record. */
  private timestampDelta = 0;
  private readonly deleteHorizonMs: number | undefined;
  private readonly allocate: (bytes: number) => Buffer;

  constructor(options: RecordBatchBuilderOptions = {}) {
    this.allocate = options.allocate ?? newBuffer;
    this.buffer = this.allocate(Math.max(options.bytesInitial ?? bytesInitialDefault, batchHeaderBytes));
    this.deleteHorizonMs = options.deleteHorizonMs;
  }

  get recordCount(): number {
    return this.count;
  }

  /** The size of the batch so far, with its header and without compression. */
  get sizeBytes(): number {
    return this.at;
  }

  /** The uncompressed records; valid until the next `append` or `build`. */
  get recordsBytes(): Buffer {
    return this.buffer.subarray(batchHeaderBytes, this.at);
  }

  /** Adds a record at the next offset; returns its offset delta. The lengths are those of `recordInputBytes`. */
  append(
    timestampMs: number,
    key: RecordBytes,
    value: RecordBytes,
    headers: readonly RecordHeaderInput[] = noHeaders,
    keyLength?: number,
    valueLength?: number,
  ): number {
    return this.appendAt(this.offsetDeltaNext, timestampMs, key, value, headers, keyLength, valueLength);
  }

  /** Adds a record at `offsetDelta` after the base offset. Deltas must increase and may have gaps, as in batches that the log cleaner writes. */
  appendAt(
    offsetDelta: number,
    timestampMs: number,
    key: RecordBytes,
    value: RecordBytes,
    headers: readonly RecordHeaderInput[] = noHeaders,
    keyLength = recordInputBytes(key),
    valueLength = recordInputBytes(value),
  ): number {
    assert(offsetDelta >= this.offsetDeltaNext, "records must be appended in the order of their offsets");
    if (this.count === 0) this.baseTimestamp = this.deleteHorizonMs ?? timestampMs;
    const timestampDelta = timestampMs - this.baseTimestamp;
    assert(Number.isSafeInteger(timestampDelta), "a timestamp is not a safe integer");
    let bodyBytes =
      1 +
      varlongBytes(timestampDelta) +
      varintBytes(offsetDelta) +
      varintBytes(keyLength) +
      varintBytes(valueLength) +
      varintBytes(headers.length);
    if (keyLength > 0) bodyBytes += keyLength;
    if (valueLength > 0) bodyBytes += valueLength;
    for (let index = 0; index < headers.length; index++) bodyBytes += headerBytes(headers[index]!);
    this.reserve(bodyBytes + 5);

    const { buffer } = this;
    let at = writeVarint(buffer, this.at, bodyBytes);
    buffer[at++] = 0;
    at = writeVarlong(buffer, at, timestampDelta);
    at = writeVarint(buffer, at, offsetDelta);
    at = writeInput(buffer, at, key, keyLength);
    at = writeInput(buffer, at, value, valueLength);
    at = writeVarint(buffer, at, headers.length);
    for (let index = 0; index < headers.length; index++) {
      const header = headers[index]!;
      at = writeInput(buffer, at, header.key, recordInputBytes(header.key));
      at = writeInput(buffer, at, header.value, recordInputBytes(header.value));
    }
    this.at = at;
    this.count++;
    this.offsetDeltaNext = offsetDelta + 1;
    this.timestampDelta = timestampDelta;
    if (timestampMs > this.maxTimestamp) this.maxTimestamp = timestampMs;
    return offsetDelta;
  }

  /**
   * Adds a record without headers at the next offset, with the timestamp of the record before it. Faster than `append` for a caller that already has the
   * lengths, which must be those of `recordInputBytes`. Returns the batch's new `sizeBytes`.
   */
  appendAlike(key: RecordBytes, keyLength: number, value: RecordBytes, valueLength: number): number {
    assert(this.count > 0, "the first record of a batch needs a timestamp");
    const { offsetDeltaNext: offsetDelta, timestampDelta } = this;
    // Most such records have no key, and the timestamp of their batch. Each of these is a single byte, which is written without a call.
    const timestampBytes = timestampDelta === 0 ? 1 : varlongBytes(timestampDelta);
    // The 2 bytes are the attributes and the number of headers.
    const bodyBytes = 2 + timestampBytes + varintBytes(offsetDelta) + fieldBytes(keyLength) + fieldBytes(valueLength);
    if (this.at + bodyBytes + 5 > this.buffer.length) this.reserve(bodyBytes + 5);
    const { buffer } = this;
    let at = writeVarint(buffer, this.at, bodyBytes);
    buffer[at++] = 0;
    if (timestampDelta === 0) buffer[at++] = 0;
    else at = writeVarlong(buffer, at, timestampDelta);
    at = writeVarint(buffer, at, offsetDelta);
    if (key === null) buffer[at++] = nullLengthByte;
    else at = writeInput(buffer, at, key, keyLength);
    at = writeInput(buffer, at, value, valueLength);
    buffer[at++] = 0;
    this.at = at;
    this.count++;
    this.offsetDeltaNext = offsetDelta + 1;
    return at;
  }

  /** Writes the header and returns the batch. A batch may be without records if `lastOffsetDelta` gives its offset range. */
  build(options: BatchBuildOptions = {}): Buffer {
    const lastOffsetDelta = options.lastOffsetDelta ?? this.offsetDeltaNext - 1;
    assert(
      lastOffsetDelta >= this.offsetDeltaNext - 1 && lastOffsetDelta >= 0,
      "a batch cannot end before its last record",
    );
    const { compressor } = options;
    let batch: Buffer;
    if (compressor === undefined || compressor.id === 0) {
      batch = this.handOver();
    } else {
      const compressed = compressor.compress(this.recordsBytes, options.level);
      batch = Buffer.allocUnsafeSlow(batchHeaderBytes + compressed.length);
      batch.set(compressed, batchHeaderBytes);
    }
    this.writeHeader(batch, lastOffsetDelta, options);
    this.reset();
    return batch;
  }

  /** Discards the records that were added since the last `build`. */
  reset(): void {
    this.at = batchHeaderBytes;
    this.count = 0;
    this.offsetDeltaNext = 0;
    this.baseTimestamp = -1;
    this.maxTimestamp = -1;
  }

  private writeHeader(batch: Buffer, lastOffsetDelta: number, options: BatchBuildOptions): void {
    const { logAppendTimeMs } = options;
    let attributes = options.compressor?.id ?? 0;
    if (logAppendTimeMs !== undefined) attributes |= attributeBits.logAppendTime;
    if (options.transactional === true) attributes |= attributeBits.transactional;
    if (options.control === true) attributes |= attributeBits.control;
    if (this.deleteHorizonMs !== undefined) attributes |= attributeBits.deleteHorizon;
    writeInt64(batch, batchAt.baseOffset, options.baseOffset ?? 0);
    batch.writeInt32BE(batch.length - batchLogOverheadBytes, batchAt.batchLength);
    batch.writeInt32BE(options.leaderEpoch ?? -1, batchAt.partitionLeaderEpoch);
    batch[batchAt.magic] = batchMagic;
    batch.writeInt16BE(attributes, batchAt.attributes);
    batch.writeInt32BE(lastOffsetDelta, batchAt.lastOffsetDelta);
    const emptyTimestampMs = options.emptyTimestampMs ?? -1;
    const baseTimestamp = this.count === 0 ? (this.deleteHorizonMs ?? emptyTimestampMs) : this.baseTimestamp;
    const maxTimestamp = this.count === 0 ? emptyTimestampMs : this.maxTimestamp;
    writeInt64(batch, batchAt.baseTimestamp, baseTimestamp);
    writeInt64(batch, batchAt.maxTimestamp, logAppendTimeMs ?? maxTimestamp);
    writeInt64(batch, batchAt.producerId, options.producerId ?? -1);
    batch.writeInt16BE(options.producerEpoch ?? -1, batchAt.producerEpoch);
    batch.writeInt32BE(options.baseSequence ?? -1, batchAt.baseSequence);
    batch.writeInt32BE(this.count, batchAt.recordCount);
    batch.writeUInt32BE(crc32c(batch.subarray(batchAt.attributes)), batchAt.crc);
  }

  /**
   * Returns the finished batch, which then belongs to the caller. If the batch takes more than half of the builder's buffer, the caller gets that buffer and
   * the builder a new one. Otherwise the caller gets a copy and the builder keeps its buffer. So a batch never keeps more than twice its size in memory.
   */
  private handOver(): Buffer {
    const used = this.buffer.subarray(0, this.at);
    if (this.at * 2 <= this.buffer.length) {
      const copy = newBuffer(this.at);
      copy.set(used);
      return copy;
    }
    this.buffer = this.allocate(this.buffer.length);
    return used;
  }

  private reserve(bytes: number): void {
    const needed = this.at + bytes;
    if (needed <= this.buffer.length) return;
    assert(needed <= batchBytesMax, `a batch of ${needed} bytes is above ${batchBytesMax}`);
    const larger = this.allocate(Math.min(Math.max(needed, this.buffer.length * 2), batchBytesMax));
    larger.set(this.buffer.subarray(0, this.at));
    this.buffer = larger;
  }
}

function writeInput(buffer: Buffer, position: number, input: RecordBytes, length: number): number {
  const at = writeVarint(buffer, position, length);
  if (input === null) return at;
  return typeof input === "string" ? writeText(buffer, at, input, length) : writeBytes(buffer, at, input);
}
