// Finds batches and records in a segment in remote storage. Each search is a generator: it yields which piece of the segment's files it needs next, and its
// caller passes in the bytes. So the same code works for fetches, which use the pieces that are in memory and try again later, and for offset lookups, which
// wait for the pieces.
import { mebibyte } from "../base/index.ts";
import { batchRecordsBytes, DecompressionProblem, storedBatch } from "../compression/index.ts";
import { DamagedSegment } from "../log/index.ts";
import {
  batchBaseOffset,
  batchHeaderBytes,
  type LeaderEpoch,
  type Offset,
  RecordCursor,
  storedMaxTimestamp,
  storedNextOffset,
  storedSizeAt,
  type TimestampMs,
} from "../model/index.ts";
import { offsetBeforeTime, positionBefore } from "./remote-index.ts";
import type { RemoteSegment } from "./remote-segment.ts";
import { type RemoteFileSuffix, remoteKey } from "./remote-storage.ts";

/** The size of the pieces in which a search asks for a segment's records. One download brings several. */
export const remotePieceBytes = 256 * 1024;
/** The most bytes of records in one download. */
export const remoteRangeBytesMax = 4 * mebibyte;
/** A rebuilt index has an entry for so many bytes of records. */
const rebuiltIntervalBytes = 64 * 1024;
/** The most bytes that a batch may have when decompressed, for a lookup by timestamp. */
const decompressedBytesMax = 128 * mebibyte;

/** What a search must read before it can continue: a piece of the `.log` file, by its number, or the whole of another file. */
export interface RemoteNeed {
  readonly segment: RemoteSegment;
  readonly suffix: RemoteFileSuffix;
  readonly piece: number;
}

export type RemoteSearch<Found> = Generator<RemoteNeed, Found, Buffer>;

export interface RemoteBatch {
  readonly position: number;
  readonly sizeBytes: number;
  readonly baseOffset: Offset;
  readonly lastOffset: Offset;
  readonly maxTimestamp: number;
}

export function* indexOf(segment: RemoteSegment, suffix: RemoteFileSuffix): RemoteSearch<Buffer> {
  return yield { segment, suffix, piece: 0 };
}

/**
 * Returns `length` bytes of the segment from `position` on, or fewer if the segment ends before. The segment is read in pieces of `remotePieceBytes` bytes. If
 * one piece contains the whole result, the result is a view of that piece, otherwise a copy.
 */
export function* bytesAt(segment: RemoteSegment, position: number, length: number): RemoteSearch<Buffer> {
  const end = Math.min(position + length, segment.sizeBytes);
  const parts: Buffer[] = [];
  for (let at = position; at < end;) {
    const piece = Math.floor(at / remotePieceBytes);
    const bytes: Buffer = yield { segment, suffix: ".log", piece };
    const start = piece * remotePieceBytes;
    const part = bytes.subarray(at - start, Math.min(end - start, remotePieceBytes));
    if (part.length === 0) break;
    parts.push(part);
    at += part.length;
  }
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
}

/**
 * Reads the header of the batch at `position`; null at the segment's end. Throws DamagedSegment if there is no whole batch, with `offset` as the first missing
 * offset.
 */
function* batchFrom(segment: RemoteSegment, position: number, offset: number): RemoteSearch<RemoteBatch | null> {
  if (position >= segment.sizeBytes && position > 0) return null;
  const header = yield* bytesAt(segment, position, batchHeaderBytes);
  const sizeBytes = storedSizeAt(header, 0);
  if (sizeBytes < 0 || position + sizeBytes > segment.sizeBytes)
    throw new DamagedSegment(remoteKey(segment, ".log"), position, offset);
  return {
    position,
    sizeBytes,
    baseOffset: batchBaseOffset(header, 0),
    lastOffset: (storedNextOffset(header, 0) - 1) as Offset,
    maxTimestamp: storedMaxTimestamp(header, 0),
  };
}

function batchAfter(segment: RemoteSegment, batch: RemoteBatch): RemoteSearch<RemoteBatch | null> {
  return batchFrom(segment, batch.position + batch.sizeBytes, batch.lastOffset + 1);
}

/** The first batch that ends at `offset` or later; null if there is none. Throws DamagedSegment if the search comes to bytes that are not a whole batch. */
export function* findBatch(segment: RemoteSegment, offset: number): RemoteSearch<RemoteBatch | null> {
  const index = yield* indexOf(segment, ".index");
  let batch = yield* batchFrom(segment, positionBefore(index, segment.startOffset, offset), segment.startOffset);
  while (batch !== null && batch.lastOffset < offset) batch = yield* batchAfter(segment, batch);
  return batch;
}

/** Makes an offset index from the batches themselves, for a segment whose index is lost. */
export function* rebuiltIndex(segment: RemoteSegment): RemoteSearch<Buffer> {
  const entries: Buffer[] = [];
  let indexedPosition = 0;
  for (
    let batch = yield* batchFrom(segment, 0, segment.startOffset);
    batch !== null;
    batch = yield* batchAfter(segment, batch)
  ) {
    if (batch.position - indexedPosition < rebuiltIntervalBytes) continue;
    indexedPosition = batch.position;
    const entry = Buffer.allocUnsafe(8);
    entry.writeInt32BE(batch.baseOffset - segment.startOffset, 0);
    entry.writeInt32BE(batch.position, 4);
    entries.push(entry);
  }
  return Buffer.concat(entries);
}

export interface RemoteRecordPlace {
  readonly offset: Offset;
  readonly timestamp: TimestampMs;
  readonly leaderEpoch: LeaderEpoch;
}

/**
 * The first record at or after `from` with this timestamp or a later one. If a batch cannot be decompressed and may have such a record, returns the batch's
 * first offset. Throws DamagedSegment if the search comes to bytes that are not a whole batch.
 */
export function* findTimestamp(
  segment: RemoteSegment,
  timestamp: number,
  from: number,
): RemoteSearch<RemoteRecordPlace | null> {
  const times = yield* indexOf(segment, ".timeindex");
  let batch = yield* findBatch(segment, Math.max(from, offsetBeforeTime(times, segment.startOffset, timestamp)));
  for (; batch !== null; batch = yield* batchAfter(segment, batch)) {
    if (batch.maxTimestamp < timestamp) continue;
    const bytes = yield* bytesAt(segment, batch.position, batch.sizeBytes);
    const view = storedBatch(bytes, 0, { outputBytesMax: decompressedBytesMax });
    const records =
      view instanceof DecompressionProblem ? view : batchRecordsBytes(view, { outputBytesMax: decompressedBytesMax });
    if (view instanceof DecompressionProblem || records instanceof DecompressionProblem) {
      return {
        offset: Math.max(batch.baseOffset, from) as Offset,
        timestamp: batch.maxTimestamp as TimestampMs,
        leaderEpoch: (view instanceof DecompressionProblem ? -1 : view.leaderEpoch) as LeaderEpoch,
      };
    }
    const cursor = new RecordCursor().openRecords(view, records);
    while (cursor.next()) {
      if (cursor.timestamp < timestamp || cursor.offset < from) continue;
      return {
        offset: cursor.offset,
        timestamp: cursor.timestamp as TimestampMs,
        leaderEpoch: view.leaderEpoch as LeaderEpoch,
      };
    }
  }
  return null;
}
