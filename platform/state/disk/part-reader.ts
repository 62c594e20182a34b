// Reads a state store that consists of memtables (in memory) and runs (sorted files). The newer ones hide the entries of the older ones.
import {
  entryBytes,
  inPages,
  type KeyRange,
  pageBytesMax,
  prefixEnd,
  type RangeOptions,
  type StateCounts,
  type StateEntry,
  type StateReader,
  type StateSnapshot,
} from "../base/store.ts";
import { compareKey, hashBytes, ownBytes } from "./bytes.ts";
import { type Cursor, MergedCursor } from "./cursor.ts";
import type { MemtableView } from "./memtable.ts";
import type { Run } from "./run.ts";

/** A range of keys that was deleted. The deletion hides the entries with these keys in the older parts of the store: those whose `number` is at most `upTo`. */
export interface DeletedKeys extends KeyRange {
  readonly upTo: number;
  /** The number of the commit in which the range was deleted. */
  readonly commit: number;
}

/** A part of the store: a memtable (in memory) or a run (a sorted file). */
export interface Part {
  /** The number of this memtable or run (a file of sorted entries). Newer ones have higher numbers. */
  readonly number: number;
  readonly entries: Pick<MemtableView, "get" | "cursor">;
}

export function isDeletedIn(deleted: readonly DeletedKeys[], number: number, { bytes, end, start }: Cursor): boolean {
  for (const { from, to, upTo } of deleted) {
    if (number > upTo || (from !== undefined && compareKey(from, bytes, start, end) > 0)) continue;
    if (to === undefined || compareKey(to, bytes, start, end) > 0) return true;
  }
  return false;
}

const includes = ({ from, to }: KeyRange, key: Uint8Array): boolean =>
  (from === undefined || Buffer.compare(from, key) <= 0) && (to === undefined || Buffer.compare(key, to) < 0);

export abstract class PartReader implements StateReader {
  /** The memtables and runs (files of sorted entries) of the store, from the newest to the oldest. */
  protected abstract parts: readonly Part[];
  protected abstract deletedKeys: readonly DeletedKeys[];

  readonly counts: StateCounts = { get: 0, put: 0, delete: 0, range: 0, restore: 0 };

  get(key: Uint8Array): Buffer | null {
    this.counts.get++;
    const hash = hashBytes(key, 0, key.length);
    const { deletedKeys, parts } = this;
    for (const { entries, number } of parts) {
      const value = entries.get(key, hash);
      if (value === undefined) continue;
      if (value === null || deletedKeys.length === 0) return value;
      return deletedKeys.some((deleted) => number <= deleted.upTo && includes(deleted, key)) ? null : value;
    }
    return null;
  }

  range(range: RangeOptions = {}): Iterable<StateEntry> {
    this.counts.range++;
    return inPages(range, (rest, countMax) => this.page(rest, countMax));
  }

  prefix(prefix: Uint8Array): Iterable<StateEntry> {
    const to = prefixEnd(prefix);
    return this.range(to === undefined ? { from: prefix } : { from: prefix, to });
  }

  abstract offsets(): Map<string, number>;

  protected page({ from, isReverse = false, to }: RangeOptions, countMax: number): StateEntry[] {
    const found: StateEntry[] = [];
    let foundBytes = 0;
    const bound = isReverse ? from : to;
    const cursors: Cursor[] = [];
    try {
      for (const { entries } of this.parts) cursors.push(entries.cursor(from, to, isReverse));
      const merged = new MergedCursor(cursors, isReverse);
      for (let cursor = merged.current; cursor !== undefined; cursor = merged.current) {
        if (found.length >= countMax || foundBytes >= pageBytesMax) break;
        const { bytes, end, start, valueEnd, valueStart } = cursor;
        if (bound !== undefined) {
          const order = compareKey(bound, bytes, start, end);
          if (isReverse ? order > 0 : order <= 0) break;
        }
        if (!cursor.isDeleted && !isDeletedIn(this.deletedKeys, this.parts[cursor.age]!.number, cursor)) {
          const entry = { key: ownBytes(bytes, start, end), value: ownBytes(bytes, valueStart, valueEnd) };
          found.push(entry);
          foundBytes += entryBytes(entry);
        }
        merged.advance();
      }
    } finally {
      for (const cursor of cursors) cursor.close();
    }
    return found;
  }
}

/** A snapshot: the store as it was when the snapshot was taken. */
export class PartSnapshot extends PartReader implements StateSnapshot {
  protected readonly parts: readonly Part[];
  protected readonly deletedKeys: readonly DeletedKeys[];
  readonly #runs: readonly Run[];
  readonly #offsets: ReadonlyMap<string, number>;
  #isClosed = false;

  constructor(
    parts: readonly Part[],
    runs: readonly Run[],
    deletedKeys: readonly DeletedKeys[],
    offsets: ReadonlyMap<string, number>,
  ) {
    super();
    this.parts = parts;
    this.deletedKeys = deletedKeys;
    this.#runs = runs;
    this.#offsets = offsets;
    for (const run of runs) run.retain();
  }

  offsets(): Map<string, number> {
    return new Map(this.#offsets);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const run of this.#runs) run.release(false);
  }
}

/** Reads a single memtable, without the rest of the store. */
export class TableReader extends PartReader {
  protected readonly parts: readonly Part[];
  protected readonly deletedKeys: readonly DeletedKeys[] = [];

  constructor(table: MemtableView) {
    super();
    this.parts = [{ number: 0, entries: table }];
  }

  offsets(): Map<string, number> {
    return new Map();
  }
}
