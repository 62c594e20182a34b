// Reads a part of a partition's log as entries. An entry is a record, or a range of offsets that something else takes up, such as the marker of a transaction.
// Offsets that belong to no entry are shown as a gap.
import type { Admin, CorruptBatchError, KafkaError, LogPart } from "@blumfeld/client";
import { type RawRecord, rawRecord } from "../decoding/raw-record.ts";
import type { ScopedPartition } from "./scope.ts";

export interface Entry {
  readonly offset: number;
  /** The first offset after the entry. */
  readonly next: number;
  /** Null if the entry is a transaction's marker that is not shown, or stands for damaged records. */
  readonly record: RawRecord | null;
  /** Whether the previous record of the partition has a later time. */
  readonly isClockBack: boolean;
  readonly isDamaged: boolean;
}

export interface EntryOptions {
  readonly withMarks: boolean;
  readonly from: number;
  readonly to: number;
}

const entry = (offset: number, next: number, record: RawRecord | null, isClockBack = false): Entry => {
  return { offset, next, record, isClockBack, isDamaged: false };
};

/** Returns the entries of what was read from a partition, in the order of the log. The last one may stand for damaged records. */
export function entriesIn(
  { batches, error, highWatermark, nextOffset }: LogPart,
  { from, to, withMarks }: EntryOptions,
  countMax: number,
): Entry[] {
  const entries: Entry[] = [];
  let timeMs = Number.NEGATIVE_INFINITY;
  for (const batch of batches) {
    const { view } = batch;
    if (batch.mark !== null && !withMarks) {
      if (view.nextOffset > from && view.baseOffset < to) entries.push(entry(view.baseOffset, view.nextOffset, null));
      continue;
    }
    // If the log was read to its end without finding the marker that ends the transaction, the transaction is still open.
    const isOpen =
      view.isTransactional && batch.mark === null && batch.transactionEnd === null && nextOffset >= highWatermark;
    const cursor = batch.cursor();
    while (cursor.next()) {
      const isBack = cursor.timestamp < timeMs;
      timeMs = cursor.timestamp;
      if (cursor.offset < from) continue;
      if (cursor.offset >= to || entries.length >= countMax) return entries;
      const record = rawRecord(batch, cursor);
      const shown = isOpen ? { ...record, transactionState: "open" as const } : record;
      entries.push(entry(cursor.offset, cursor.offset + 1, shown, isBack));
    }
  }
  const damage = damagedPlace(error);
  if (damage !== null && damage.offset < to)
    entries.push({ offset: damage.offset, next: damage.nextOffset, record: null, isClockBack: false, isDamaged: true });
  return entries;
}

/** The offsets of damaged records, if reading has ended because of them. Reading can go on after them. */
export function damagedPlace(
  error: KafkaError | null,
): { readonly offset: number; readonly nextOffset: number } | null {
  return error !== null && "place" in error ? (error as CorruptBatchError).place : null;
}

export interface Window {
  readonly entries: readonly Entry[];
  /** `entries` has the records from this offset on. The offset is higher than the requested one if `keptBytesMax` had no room for all records. */
  readonly low: number;
  readonly error: KafkaError | null;
}

const readBytesMax = 262_144;

/** Reads the records from `low` up to `high` and keeps the newest that fit into `keptBytesMax`, but at least one. */
export async function readWindow(
  admin: Admin,
  { partition, topic }: ScopedPartition,
  { keptBytesMax, ...bounds }: EntryOptions & { readonly keptBytesMax: number },
  signal: AbortSignal,
): Promise<Window> {
  let entries: Entry[] = [];
  let low = bounds.from;
  let keptBytes = 0;
  for (let at = low; at < bounds.to;) {
    const [part] = await admin.readLogs([{ topic, partition, offset: at, bytesMax: readBytesMax }], {
      signal,
      timeoutMs: 10_000,
    });
    const damage = damagedPlace(part!.error);
    if (part!.error !== null && damage === null) return { entries: [], low: bounds.to, error: part!.error };
    for (const one of entriesIn(part!, { ...bounds, from: at }, Number.POSITIVE_INFINITY)) {
      entries.push(one);
      keptBytes += one.record?.keptBytes ?? 0;
    }
    let dropped = 0;
    while (keptBytes > keptBytesMax && dropped < entries.length - 1)
      keptBytes -= entries[dropped++]!.record?.keptBytes ?? 0;
    if (dropped > 0) {
      low = entries[dropped - 1]!.next;
      entries = entries.slice(dropped);
    }
    const next = damage?.nextOffset ?? part!.nextOffset;
    if (next <= at) break;
    at = next;
  }
  return { entries, low, error: null };
}
