// Reads the planned byte ranges into one buffer. Bytes that are in the page cache are read synchronously, because that costs less than using the thread pool.
// All others are read on the thread pool, so that they do not block the event loop, and the response waits for them. Never decodes a record. At most reads the
// headers of whole batches, to find the last offset in the response.
import { type Clock, DiskError, type Logger } from "@blumfeld/core/base";
import type { LogSlice } from "@blumfeld/core/log";
import { offsetOf, storedNextOffset, wholeSizeAt } from "@blumfeld/core/model";
import { ErrorCode } from "@blumfeld/core/protocol";
import { pieceBytes, pieceQuickMs, probeBytes, probeQuickMs, type ReadPace } from "@blumfeld/host/process";
import type { FetchItem } from "./fetch-item.ts";

export interface ReadParts {
  readonly readPace: ReadPace;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Fills `target` with the records of all partitions, except those that the connection sends directly from the segment files. Returns a promise if some of the
 * records must be read asynchronously, otherwise null. After an error, nothing writes into `target` any more.
 */
export function readItems(items: readonly FetchItem[], target: Buffer, parts: ReadParts): Promise<void> | null {
  let at = 0;
  const cold: Promise<void>[] = [];
  try {
    for (const item of items) {
      const { slice } = item;
      if (slice === null || item.lent !== null) continue;
      const part = target.subarray(at, at + slice.sizeBytes);
      at += slice.sizeBytes;
      const later = readItem(item, part, parts);
      if (later !== null) cold.push(later);
    }
  } catch (error) {
    if (cold.length === 0) throw error;
    cold.push(Promise.reject(error));
  }
  return cold.length === 0 ? null : endOfAll(cold);
}

/** Waits until all reads have ended, even if one fails. Then rejects with the first error, if there is one. */
async function endOfAll(reads: readonly Promise<void>[]): Promise<void> {
  for (const outcome of await Promise.allSettled(reads)) if (outcome.status === "rejected") throw outcome.reason;
}

/** Reads the records of one partition into `part`. Returns a promise if part of the range must be read asynchronously, otherwise null. */
function readItem(item: FetchItem, part: Buffer, parts: ReadParts): Promise<void> | null {
  try {
    const wanted = parts.readPace.takeTurnBytes(part.length);
    const count = readNow(item.slice!, part.subarray(0, wanted), 0, parts);
    if (count < part.length) return readRest(item, part, count, count === wanted, parts);
    finishRead(item, part, count);
  } catch (error) {
    failRead(item, error, parts.logger);
  }
  return null;
}

/**
 * Reads synchronously, as long as the bytes are in memory. Recently written records certainly are. For other records, the time of each read shows whether they
 * are: after a slow read, this stops and returns fewer bytes than requested.
 */
function readNow({ file, isRecent, position }: LogSlice, part: Buffer, at: number, parts: ReadParts): number {
  return isRecent ? file.read(part, position + at) : readWhileQuick(file, part, position + at, parts);
}

/** Reads synchronously, as long as each read is so fast that the bytes must have been in the page cache. Returns the number of bytes that were read. */
function readWhileQuick(
  file: LogSlice["file"],
  part: Buffer,
  position: number,
  { clock, readPace }: ReadParts,
): number {
  let startMs = clock.monotonicMs();
  if (!readPace.mayTry(startMs)) return 0;
  let at = 0;
  while (at < part.length) {
    const bytes = at === 0 ? probeBytes : pieceBytes;
    const wanted = Math.min(bytes, part.length - at);
    const count = file.read(part.subarray(at, at + wanted), position + at);
    at += count;
    const endMs = clock.monotonicMs();
    const isQuick = readPace.note(startMs, endMs, bytes === probeBytes ? probeQuickMs : pieceQuickMs);
    if (!isQuick || count < wanted) break;
    startMs = endMs;
  }
  return at;
}

/** Reads the bytes that `readItem` has not read synchronously: in later rounds of the event loop as long as they come from memory, then on the thread pool. */
async function readRest(item: FetchItem, part: Buffer, from: number, isQuickSoFar: boolean, parts: ReadParts) {
  const slice = item.slice!;
  const { logger, readPace } = parts;
  let at = from;
  let isQuick = isQuickSoFar;
  try {
    while (isQuick && at < part.length) {
      await readPace.nextTurn();
      const wanted = readPace.takeTurnBytes(part.length - at);
      const count = readNow(slice, part.subarray(at, at + wanted), at, parts);
      at += count;
      isQuick = count === wanted;
    }
    if (at < part.length) at += await slice.file.readAsync(part.subarray(at), slice.position + at);
    finishRead(item, part, at);
  } catch (error) {
    failRead(item, error, logger);
  }
}

function finishRead(item: FetchItem, part: Buffer, count: number): void {
  const records = count === part.length ? part : part.subarray(0, count);
  item.records = records;
  if (item.abortedTransactions === null || count === 0) return;
  const end = endOffsetOf(records) ?? item.lastStableOffset;
  const from = offsetOf(item.fetchOffset);
  const named =
    item.slice?.abortedTransactions ?? ((...range) => item.partition?.log?.abortedTransactions(...range) ?? []);
  item.abortedTransactions = named(from, offsetOf(end));
}

export function failRead(item: FetchItem, error: unknown, logger: Logger): void {
  if (!(error instanceof DiskError)) throw error;
  logger.error({ partition: item.partition?.name, code: error.code }, `read failed: ${error.message}`);
  item.refuse(ErrorCode.KAFKA_STORAGE_ERROR);
  item.records = null;
  item.lent = null;
}

/** The offset after the last complete batch in `records`; null if there is no complete batch. */
function endOffsetOf(records: Buffer): number | null {
  let end: number | null = null;
  for (let at = 0; ;) {
    const size = wholeSizeAt(records, at);
    if (size < 0) return end;
    end = storedNextOffset(records, at);
    at += size;
  }
}
