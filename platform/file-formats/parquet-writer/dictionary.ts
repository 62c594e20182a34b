// Finds the distinct values of a column in a row group. They are compared as bytes, so 0 and -0 stay apart.
import { type FlatColumn, lengthBytes } from "./flat-column.ts";

export interface Dictionary {
  /** Where each distinct value occurs first in the column's bytes. */
  readonly starts: Int32Array;
  /** For each value of the column, its number in `starts`. */
  readonly indexes: Int32Array;
  readonly indexBits: number;
  /** The distinct values in the PLAIN encoding. */
  readonly page: Buffer;
}

const entriesMax = 2 ** 15;
/** The search is given up if nearly all of the first values differ, as ids and times do. */
const sampleCount = 1000;
const sampleEntriesMax = 900;
/** Values whose hashes collide must not make the search quadratic. */
const probesMax = 64;

const sizeAt = ({ view, width }: FlatColumn, start: number): number =>
  width || lengthBytes + view.getInt32(start, true);

/**
 * Builds the dictionary of a column with a hash table that probes linearly. `starts` has the positions of all values.
 * Null unless the dictionary and the indexes take at most half of the values' bytes.
 */
export function dictionaryOf(column: FlatColumn, starts: Int32Array): Dictionary | null {
  if (starts.length === 0 || column.physical === "BOOLEAN") return null;
  if (column.isConstant) {
    const page = column.bytes.subarray(0, column.usedBytes);
    return { starts: Int32Array.of(0), indexes: new Int32Array(starts.length), indexBits: 0, page };
  }
  const entries = new Int32Array(Math.min(starts.length, entriesMax));
  const slotBits = 33 - Math.clz32(entries.length - 1);
  /** The number of an entry plus one, or 0 for a free slot. At most half of them are taken. */
  const slots = new Uint16Array(2 ** slotBits);
  const indexes = new Int32Array(starts.length);
  let entryCount = 0;
  let pageBytes = 0;
  // This loop runs for each value. Every index is within its array: a taken slot always names an entry.
  for (let at = 0; at < starts.length; at++) {
    if (at === sampleCount && entryCount > sampleEntriesMax) return null;
    const start = starts[at]!;
    const size = sizeAt(column, start);
    let slot = hashAt(column, start, size) >>> (32 - slotBits);
    for (let probes = 0; slots[slot] !== 0 && !areEqual(column, start, entries[slots[slot]! - 1]!, size); probes++) {
      if (probes === probesMax) return null;
      slot = (slot + 1) & (slots.length - 1);
    }
    if (slots[slot] === 0) {
      pageBytes += size;
      if (entryCount === entries.length || 2 * pageBytes > column.usedBytes) return null;
      entries[entryCount] = start;
      entryCount++;
      slots[slot] = entryCount;
    }
    indexes[at] = slots[slot]! - 1;
  }
  const indexBits = 32 - Math.clz32(entryCount - 1);
  if (2 * (pageBytes + (indexBits * starts.length) / 8) > column.usedBytes) return null;
  const distinct = entries.subarray(0, entryCount);
  return { starts: distinct, indexes, indexBits, page: pageOf(column, distinct, pageBytes) };
}

/** Copies the values at these positions one after another. */
function pageOf(column: FlatColumn, starts: Int32Array, pageBytes: number): Buffer {
  const { bytes } = column;
  const page = Buffer.allocUnsafe(pageBytes);
  let used = 0;
  for (const start of starts)
    for (let at = start, end = start + sizeAt(column, start); at < end; at++) page[used++] = bytes[at]!;
  return page;
}

function hashAt({ bytes, view }: FlatColumn, start: number, size: number): number {
  const end = start + size;
  let hash = 0;
  let at = start;
  for (; at + 4 <= end; at += 4) hash = Math.imul(hash ^ (hash >>> 15) ^ view.getInt32(at, true), 0x9e3779b1);
  for (; at < end; at++) hash = Math.imul(hash ^ (hash >>> 15) ^ bytes[at]!, 0x9e3779b1);
  return Math.imul(hash ^ (hash >>> 15), 0x85ebca6b);
}

/**
 * Whether the values at two positions have the same bytes. Values of different sizes differ in their first four, so
 * nothing is read behind the shorter one.
 */
function areEqual({ bytes, view }: FlatColumn, one: number, other: number, size: number): boolean {
  let at = 0;
  for (; at + 4 <= size; at += 4) if (view.getInt32(one + at, true) !== view.getInt32(other + at, true)) return false;
  for (; at < size; at++) if (bytes[one + at] !== bytes[other + at]) return false;
  return true;
}
