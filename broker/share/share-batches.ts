// Finds out what a share group needs to know about the record batches of a fetch: the offsets of each batch, and which offsets belong to aborted transactions.
// Reads only headers, and the key of control batches. Keeps no reference to the fetched buffer.
import {
  batchBaseOffset,
  batchIsControl,
  batchIsTransactional,
  batchProducerId,
  isOldMessage,
  parseControlKey,
  RecordCursor,
  storedNextOffset,
  wholeSizeAt,
} from "@blumfeld/core/model";

export interface FetchedBatch {
  readonly first: number;
  readonly last: number;
  readonly position: number;
  readonly end: number;
}

/** The complete batches in `records` that have offsets from `fromOffset` on. */
export function fetchedBatches(records: Buffer, fromOffset: number): FetchedBatch[] {
  const batches: FetchedBatch[] = [];
  let next = fromOffset;
  for (let at = 0; ;) {
    const size = wholeSizeAt(records, at);
    if (size < 0) return batches;
    const last = storedNextOffset(records, at) - 1;
    // The header of a compressed message of magic 0 or 1 has only its last offset. Its first offset is assumed to be the one after the previous message.
    const first = isOldMessage(records, at) ? Math.min(next, last) : batchBaseOffset(records, at);
    next = last + 1;
    if (last >= fromOffset) batches.push({ first, last, position: at, end: at + size });
    at += size;
  }
}

/** The offsets of aborted batches, which a read_committed consumer must not see. */
export function abortedRanges(
  records: Buffer,
  batches: readonly FetchedBatch[],
  aborted: readonly { readonly producerId: number; readonly firstOffset: number }[],
): { first: number; last: number }[] {
  const waiting = [...aborted].sort((one, other) => one.firstOffset - other.firstOffset);
  const open = new Set<number>();
  const ranges: { first: number; last: number }[] = [];
  for (const { first, last, position } of batches) {
    while (waiting.length > 0 && waiting[0]!.firstOffset <= last) open.add(waiting.shift()!.producerId);
    if (isOldMessage(records, position) || !batchIsTransactional(records, position)) continue;
    const producerId = batchProducerId(records, position);
    if (!open.has(producerId)) continue;
    if (!batchIsControl(records, position)) ranges.push({ first, last });
    else if (isAbortMarker(records, position)) open.delete(producerId);
  }
  return ranges;
}

function isAbortMarker(records: Buffer, position: number): boolean {
  const cursor = new RecordCursor().openBatch(records, position);
  if (!cursor.next() || cursor.key === null) return false;
  return parseControlKey(cursor.key)?.type === "abort";
}

export interface OffsetRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

/** Removes the offsets in `cut` from `ranges`. Both lists are in ascending order. */
export function rangesWithout(
  ranges: readonly OffsetRange[],
  cut: readonly { readonly first: number; readonly last: number }[],
): OffsetRange[] {
  const rest: OffsetRange[] = [];
  for (const range of ranges) {
    let from = range.firstOffset;
    for (const { first, last } of cut) {
      if (last < from || first > range.lastOffset) continue;
      if (first > from) rest.push({ ...range, firstOffset: from, lastOffset: first - 1 });
      from = last + 1;
    }
    if (from <= range.lastOffset) rest.push({ ...range, firstOffset: from });
  }
  return rest;
}
