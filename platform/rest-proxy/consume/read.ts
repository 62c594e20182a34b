// One read of a consumer instance: GET …/records. It ends when its time is over, when the next record would exceed the allowed bytes, or when no more records
// are there and it has more than `fetch.min.bytes`. At least one record is returned if there is one, however large it is.
import type { TimerHandle, Timers } from "@blumfeld/core/base";
import { ChunkWriter, chunkBytes } from "./chunk-writer.ts";
import type { DataReader } from "./data-reader.ts";
import type { RecordFeed } from "./record-feed.ts";

export interface ReadOptions {
  readonly timeoutMs: number;
  /** How many bytes the keys and values of the returned records may have in total. */
  readonly bytesMax: number;
  /** If the read has more bytes of keys and values than this, it does not wait for further records. −1: it waits until its time is over. */
  readonly bytesMin: number;
  readonly timers: Timers;
  /** Aborts when the client has gone. */
  readonly signal: AbortSignal;
}

/**
 * Returns the JSON array of the records, in chunks. If something fails before the first record, the read fails. If something fails later, the array ends with
 * the records before the failure, and the next read fails. If the caller does not take all chunks, the client has not got the whole array, so the next read
 * begins with the same records.
 */
export async function* readRecords(feed: RecordFeed, reader: DataReader, options: ReadOptions): AsyncGenerator<Buffer> {
  const { signal, timeoutMs, timers } = options;
  const timeout = new AbortController();
  const stop = (): void => timeout.abort();
  const timer: TimerHandle = timers.after(timeoutMs, stop);
  signal.addEventListener("abort", stop, { once: true });
  let isWhole = false;
  feed.begin(stop);
  try {
    yield* readUntil(feed, reader, options, timeout.signal);
    isWhole = !signal.aborted;
  } finally {
    timer.cancel();
    signal.removeEventListener("abort", stop);
    feed.end(isWhole);
  }
}

async function* readUntil(
  feed: RecordFeed,
  reader: DataReader,
  { bytesMax, bytesMin, signal }: ReadOptions,
  timeout: AbortSignal,
): AsyncGenerator<Buffer> {
  const writer = new ChunkWriter();
  /** How many bytes the keys and values of the returned records have. −1 as long as there is no record. */
  let bytes = -1;
  /** While a single record is being written: where it begins in the current chunk. */
  let recordAt: number | null = null;
  writer.ascii("[");
  try {
    while (!signal.aborted) {
      const cursor = feed.peek();
      if (cursor === null) {
        if (timeout.aborted || (bytesMin >= 0 && bytes > bytesMin) || !(await hasMore(feed, timeout))) break;
        continue;
      }
      const size = Math.max(0, cursor.keyLength) + Math.max(0, cursor.valueLength);
      if (bytes >= 0 && bytes + size > bytesMax) break;
      recordAt = writer.length;
      if (bytes >= 0) writer.ascii(",");
      const waiting = reader.write(writer, cursor, feed.place);
      if (waiting !== null) await waiting;
      feed.take();
      recordAt = null;
      bytes = Math.max(bytes, 0) + size;
      if (writer.length >= chunkBytes) yield writer.take();
    }
  } catch (error) {
    if (bytes < 0) throw error;
    if (recordAt !== null) writer.cutTo(recordAt);
  }
  if (signal.aborted) return;
  writer.ascii("]");
  yield writer.take();
}

async function hasMore(feed: RecordFeed, signal: AbortSignal): Promise<boolean> {
  try {
    await feed.more(signal);
    return true;
  } catch (error) {
    if (signal.aborted) return false;
    throw error;
  }
}
