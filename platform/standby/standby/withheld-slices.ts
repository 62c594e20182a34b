// The fetched batches that a standby keeps in memory until it has a whole cut. A partition's batches wait from its first
// commit marker on. The cursor moves over them, so that fetching continues, and counts them in `withheldCount`.
import { sum } from "@blumfeld/core/base";
import { iterateBatches } from "@blumfeld/core/model";
import { fillerBatch } from "../base/index.ts";
import type { Cursor, Slice } from "../copy/index.ts";

export interface WithheldSlice {
  /** Where the copy ends before and after these batches. */
  readonly startOffset: number;
  readonly endOffset: number;
  readonly bytes: Buffer;
}

/** Returns the batches that begin in a range of offsets, or null if none does. */
export function sliceBetween(slice: WithheldSlice, startOffset: number, endOffset: number): WithheldSlice | null {
  if (slice.startOffset >= startOffset && slice.endOffset <= endOffset) return slice;
  let first: number | null = null;
  let last = { end: 0, nextOffset: 0 };
  for (const { baseOffset, nextOffset, position, sizeBytes } of iterateBatches(slice.bytes)) {
    if (baseOffset < startOffset || baseOffset >= endOffset) continue;
    first ??= position;
    last = { end: position + sizeBytes, nextOffset };
  }
  if (first === null) return null;
  const bytes = slice.bytes.subarray(first, last.end);
  return { startOffset: Math.max(startOffset, slice.startOffset), endOffset: last.nextOffset, bytes };
}

export class WithheldSlices {
  readonly #byCursor = new Map<Cursor, WithheldSlice[]>();

  get cursors(): Cursor[] {
    return [...this.#byCursor.keys()];
  }

  get bytes(): number {
    return sum([...this.#byCursor.values()].flat(), ({ bytes }) => bytes.length);
  }

  add({ batches, cursor, endOffset, lastBatch }: Slice): void {
    // The batches are copied, because they would keep their whole response in memory.
    const bytes = batches.length > 0 ? Buffer.concat(batches) : fillerBatch(endOffset);
    this.#byCursor.set(cursor, [...this.of(cursor), { startOffset: cursor.endOffset, endOffset, bytes }]);
    cursor.withheldCount += endOffset - cursor.endOffset;
    cursor.endOffset = endOffset;
    cursor.lastBatch = lastBatch;
  }

  /** What the standby still lacks before an offset. A cursor that has lost its place has nothing, and fetches again. */
  of(cursor: Cursor, endOffset = Number.POSITIVE_INFINITY): WithheldSlice[] {
    if (cursor.withheldCount === 0) return [];
    return this.#byCursor.get(cursor)!.flatMap((slice) => sliceBetween(slice, cursor.storedEnd, endOffset) ?? []);
  }

  /** Frees what is stored, and what belongs to partitions that are no longer copied. */
  prune(isCopied: (cursor: Cursor) => boolean): void {
    for (const cursor of this.cursors) {
      if (cursor.withheldCount > 0 && isCopied(cursor)) this.#byCursor.set(cursor, this.of(cursor));
      else this.#byCursor.delete(cursor);
    }
  }
}
