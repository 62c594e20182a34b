// Searches the index files of a segment in remote storage. They are in Kafka's format, as copied from the broker's disk.
import type { AbortedTransaction } from "../log/index.ts";
import { type Offset, type ProducerId, readInt64 } from "../model/index.ts";

const offsetEntryBytes = 8;
const timeEntryBytes = 12;
const abortedEntryBytes = 34;

/**
 * Counts the entries at the beginning of an index for which `passes` is true. Uses a binary search, so the entries that pass must all come before those that do
 * not.
 */
function countWhile(bytes: Buffer, entryBytes: number, passes: (at: number) => boolean): number {
  let low = 0;
  let high = Math.floor(bytes.length / entryBytes);
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (passes(middle * entryBytes)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns a position in the segment's `.log` file at or before the batch with `offset`. A search for this offset can begin there. */
export function positionBefore(offsetIndex: Buffer, startOffset: number, offset: number): number {
  const relative = offset - startOffset;
  const count = countWhile(offsetIndex, offsetEntryBytes, (at) => offsetIndex.readInt32BE(at) <= relative);
  return count === 0 ? 0 : offsetIndex.readInt32BE((count - 1) * offsetEntryBytes + 4);
}

/** Returns an offset index with only so many of the entries that their positions are at least `apartBytes` apart. */
export function thinnedIndex(offsetIndex: Buffer, apartBytes: number): Buffer {
  const kept = Buffer.allocUnsafe(offsetIndex.length);
  let length = 0;
  let keptPosition = 0;
  for (let at = 0; at + offsetEntryBytes <= offsetIndex.length; at += offsetEntryBytes) {
    const position = offsetIndex.readInt32BE(at + 4);
    if (position - keptPosition < apartBytes) continue;
    keptPosition = position;
    length += offsetIndex.copy(kept, length, at, at + offsetEntryBytes);
  }
  return Buffer.from(kept.subarray(0, length));
}

/** Returns an offset before which all records are earlier than `timestamp`. A search for that timestamp can begin there. */
export function offsetBeforeTime(timeIndex: Buffer, startOffset: number, timestamp: number): number {
  const count = countWhile(timeIndex, timeEntryBytes, (at) => readInt64(timeIndex, at) < timestamp);
  return count === 0 ? startOffset : startOffset + timeIndex.readInt32BE((count - 1) * timeEntryBytes + 8);
}

export interface AbortedRange extends AbortedTransaction {
  /** The offset of the transaction's marker. */
  readonly lastOffset: number;
}

export interface AbortedInRemote {
  /** The aborted transactions that overlap the requested offsets. */
  readonly transactions: readonly AbortedRange[];
  /** True if later segments have no further aborted transactions that overlap the requested offsets. The search for them can then end with this segment. */
  readonly isComplete: boolean;
}

/** The aborted transactions in this segment's index that overlap `from` to `upTo`. */
export function abortedWithin(transactionIndex: Buffer, from: number, upTo: number): AbortedInRemote {
  const transactions: AbortedRange[] = [];
  for (let at = 0; at + abortedEntryBytes <= transactionIndex.length; at += abortedEntryBytes) {
    const producerId = readInt64(transactionIndex, at + 2) as ProducerId;
    const firstOffset = readInt64(transactionIndex, at + 10) as Offset;
    const lastOffset = readInt64(transactionIndex, at + 18);
    if (lastOffset >= from && firstOffset < upTo) transactions.push({ producerId, firstOffset, lastOffset });
    if (readInt64(transactionIndex, at + 26) >= upTo) return { transactions, isComplete: true };
  }
  return { transactions, isComplete: false };
}
