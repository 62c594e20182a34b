// A state store that is only in memory. It keeps its entries in a `Memtable`, like the newest changes of a store on disk. Deleted keys and replaced values stay
// in the table's buffer. When they take more room than the rest, the table is copied without them.
import {
  checkAll,
  checkKey,
  checkValue,
  type KeyRange,
  type StateChange,
  type StateChanges,
  type StateSnapshot,
  type StateStore,
} from "./base/store.ts";
import { Memtable } from "./disk/memtable.ts";
import { type DeletedKeys, type Part, PartReader, PartSnapshot } from "./disk/part-reader.ts";

/**
 * The table is copied without its deleted keys and old values, to free their memory, only if these take more than this many bytes. For fewer, the copy is not
 * worth its time.
 */
const wastedBytesMin = 256 * 1024;

export class MemoryStore extends PartReader implements StateStore {
  readonly uncommittedBytes = 0;
  protected parts: readonly Part[];
  protected readonly deletedKeys: readonly DeletedKeys[] = [];
  #table = new Memtable();
  readonly #offsets = new Map<string, number>();

  constructor() {
    super();
    this.parts = [{ number: 0, entries: this.#table }];
  }

  offsets(): Map<string, number> {
    return new Map(this.#offsets);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    checkKey(key);
    checkValue(value);
    this.counts.put++;
    this.#table.put(key, value, true);
    this.#removeWaste();
  }

  delete(key: Uint8Array): void {
    this.counts.delete++;
    if (!this.#table.has(key)) return;
    this.#table.put(key, null, true);
    this.#removeWaste();
  }

  deleteRange(range: KeyRange): void {
    for (const { key } of this.range(range)) this.delete(key);
  }

  commit(offsets?: ReadonlyMap<string, number>): void {
    for (const [input, offset] of offsets ?? []) this.#offsets.set(input, offset);
  }

  write(changes: StateChanges, offsets?: ReadonlyMap<string, number>): void {
    checkAll(changes);
    for (const { key, value } of changes) {
      if (value === null) this.delete(key);
      else this.put(key, value);
    }
    this.commit(offsets);
  }

  restore(changes: readonly StateChange[], offsets: ReadonlyMap<string, number>): void {
    const { delete: deleted, put, restore } = this.counts;
    this.write(changes, offsets);
    Object.assign(this.counts, { put, delete: deleted, restore: restore + changes.length });
  }

  snapshot(): StateSnapshot {
    return new PartSnapshot([{ number: 0, entries: this.#table.view() }], [], [], this.offsets());
  }

  approximateCount(): number {
    return this.#table.keyCount - this.#table.deletedCount;
  }

  approximateBytes(): number {
    return this.#table.usedBytes;
  }

  flush(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    this.#use(new Memtable());
    return Promise.resolve();
  }

  #removeWaste(): void {
    const { usedBytes, wastedBytes } = this.#table;
    if (wastedBytes > wastedBytesMin && wastedBytes * 2 > usedBytes) this.#use(this.#table.copy());
  }

  #use(table: Memtable): void {
    this.#table = table;
    this.parts = [{ number: 0, entries: table }];
  }
}
