// Finds offsets by timestamp. The time index tells where to begin, the batch headers tell which batch to read, and the batch's records give the offset. Written
// as a generator that yields reads and decompressions, so that the same search can run synchronously or on the thread pool.

import type { DiskFile } from "../../base/index.ts";
import {
  batchRecordsBytes,
  batchRecordsBytesAsync,
  DecompressionProblem,
  storedBatch,
} from "../../compression/index.ts";
import {
  batchHeaderBytes,
  type LeaderEpoch,
  type Offset,
  type RecordBatchView,
  RecordCursor,
  storedMaxTimestamp,
  storedNextOffset,
  storedSizeAt,
  type TimestampMs,
} from "../../model/index.ts";
import { decompressedBytesMax } from "../append/append-validation.ts";
import type { TimestampedOffset } from "../base/outcomes.ts";
import type { LogState } from "../log-state.ts";
import { DamagedSegment } from "../segment/damaged-segment.ts";
import type { Segment } from "../segment/segment.ts";
import { readFailure } from "./log-read.ts";

type Need =
  | { readonly kind: "read"; readonly file: DiskFile; readonly target: Buffer; readonly position: number }
  | { readonly kind: "unpack"; readonly batch: RecordBatchView };

/**
 * A search as a generator. It yields a request for the bytes or the decompressed records that it needs next. Its caller then resumes it: with null once the
 * bytes are in `target`, or with the decompressed records.
 */
type Search<T> = Generator<Need, T, Buffer | null>;

const decompressOptions = { outputBytesMax: decompressedBytesMax };
const pieceBytes = 64 * 1024;

export function runNow<T>(search: Search<T>): T {
  let answer: Buffer | null = null;
  for (;;) {
    const step = search.next(answer);
    if (step.done === true) return step.value;
    const need: Need = step.value;
    if (need.kind === "read") {
      need.file.read(need.target, need.position);
      answer = null;
    } else {
      answer = recordsOf(batchRecordsBytes(need.batch, decompressOptions));
    }
  }
}

export async function runLater<T>(search: Search<T>): Promise<T> {
  let answer: Buffer | null = null;
  for (;;) {
    const step = search.next(answer);
    if (step.done === true) return step.value;
    const need: Need = step.value;
    if (need.kind === "read") {
      await need.file.readAsync(need.target, need.position);
      answer = null;
    } else {
      answer = recordsOf(await batchRecordsBytesAsync(need.batch, decompressOptions));
    }
  }
}

function recordsOf(decompressed: Buffer | DecompressionProblem): Buffer | null {
  return decompressed instanceof DecompressionProblem ? null : decompressed;
}

/**
 * The first record at or after the log start offset whose timestamp is `timestamp` or later; null if there is none. If a
 * batch cannot be decompressed and may have such a record, returns the batch's first offset. Throws DamagedSegment if such a record may be in the part that
 * cannot be read.
 */
export function* searchTimestamp(state: LogState, timestamp: number): Search<TimestampedOffset | null> {
  const { logStartOffset } = state;
  for (const segment of [...state.segments]) {
    if (!segment.isOnDisk || segment.largestTimestamp < timestamp) continue;
    const from = Math.max(segment.indexes.offsetForTime(timestamp), logStartOffset);
    const found = yield* searchSegment(
      state,
      segment,
      from,
      (maxTimestamp) => maxTimestamp >= timestamp,
      (cursor) => cursor.timestamp >= timestamp && cursor.offset >= logStartOffset,
    );
    if (found !== null) return { ...found, offset: Math.max(found.offset, logStartOffset) as Offset };
  }
  return null;
}

/** The first record with the latest timestamp of the log; null if no record has a timestamp. */
export function* searchMaxTimestamp(state: LogState): Search<TimestampedOffset | null> {
  let latest: Segment | null = null;
  for (const segment of state.segments) {
    if (segment.writtenBytes === 0) continue;
    if (latest === null || segment.maxTimestamp > latest.maxTimestamp) latest = segment;
  }
  if (latest === null || latest.maxTimestamp < 0) return null;
  const { maxTimestamp, maxTimestampOffset } = latest;
  return yield* searchSegment(
    state,
    latest,
    maxTimestampOffset,
    (batchTimestamp) => batchTimestamp === maxTimestamp,
    (cursor) => cursor.timestamp === maxTimestamp,
  );
}

/** Like `searchRecords`, and has the segment checked if it is damaged. */
function* searchSegment(
  state: LogState,
  ...search: Parameters<typeof searchRecords>
): Search<TimestampedOffset | null> {
  try {
    return yield* searchRecords(...search);
  } catch (error) {
    throw error instanceof DamagedSegment ? readFailure(state, search[0], error.offset, error) : error;
  }
}

function* searchRecords(
  segment: Segment,
  from: number,
  mayHold: (batchMaxTimestamp: number) => boolean,
  matches: (cursor: RecordCursor) => boolean,
): Search<TimestampedOffset | null> {
  const file = segment.log;
  const position = segment.positionFor(from);
  const end = segment.soundEnd(from);
  const piece = Buffer.allocUnsafe(Math.min(pieceBytes, Math.max(end - position, 0)));
  let pieceStart = 0;
  let pieceEnd = 0;
  let at = position;
  let nextOffset: number = segment.baseOffset;
  while (at < end) {
    if (at < pieceStart || Math.min(at + batchHeaderBytes, end) > pieceEnd) {
      // If another call truncates the file in the meantime, the read fills only a part of the buffer. So the buffer is filled with zeros first: they are not
      // mistaken for a batch, but old bytes could be.
      const target = piece.subarray(0, Math.min(piece.length, end - at)).fill(0);
      yield { kind: "read", file, target, position: at };
      pieceStart = at;
      pieceEnd = at + target.length;
    }
    const size = storedSizeAt(piece, at - pieceStart, pieceEnd - pieceStart);
    if (size < 0 || at + size > end) {
      segment.checkEnd(at, nextOffset);
      return null;
    }
    if (mayHold(storedMaxTimestamp(piece, at - pieceStart))) {
      const whole = Buffer.allocUnsafe(size);
      yield { kind: "read", file, target: whole, position: at };
      const found = yield* searchBatch(whole, nextOffset, matches);
      if (found !== null) return found;
    }
    nextOffset = storedNextOffset(piece, at - pieceStart);
    at += size;
  }
  segment.refuseHole(Math.max(from, nextOffset));
  segment.checkEnd(end < segment.writtenBytes ? end : -1, nextOffset);
  return null;
}

/**
 * Returns the first record of the batch in `bytes` for which `matches` is true. If this node cannot decompress the batch, any of its records may match. Then
 * returns the batch's first offset, so that a reader who begins there misses no record. `offsetMin`: no record of the batch has a smaller offset.
 */
function* searchBatch(
  bytes: Buffer,
  offsetMin: number,
  matches: (cursor: RecordCursor) => boolean,
): Search<TimestampedOffset | null> {
  const batch = storedBatch(bytes, 0, decompressOptions);
  const records = batch instanceof DecompressionProblem ? null : yield { kind: "unpack", batch };
  if (batch instanceof DecompressionProblem || records === null) {
    const isKnown = !(batch instanceof DecompressionProblem);
    return {
      timestamp: storedMaxTimestamp(bytes, 0) as TimestampMs,
      offset: (isKnown ? batch.baseOffset : offsetMin) as Offset,
      leaderEpoch: (isKnown ? batch.leaderEpoch : -1) as LeaderEpoch,
    };
  }
  const cursor = new RecordCursor().openRecords(batch, records);
  while (cursor.next()) {
    if (!matches(cursor)) continue;
    return {
      timestamp: cursor.timestamp as TimestampMs,
      offset: cursor.offset as Offset,
      leaderEpoch: batch.leaderEpoch as LeaderEpoch,
    };
  }
  return null;
}
