// A job's store that remembers what was written since its copy was last brought up to date.
import { mebibyte } from "@blumfeld/core/base";
import {
  ChangeList,
  type DeletedRangeOptions,
  type RangeOptions,
  type StateChange,
  type StateChanges,
  type StateEntry,
  type StateSnapshot,
  type StateStore,
} from "@blumfeld/state";
import { isDefinition, isIdleWrite } from "../jobs/checkpoints.ts";

/** More changes are not kept in memory. The copy then gets the whole state. */
const deltaBytesMax = 128 * mebibyte;

export interface Delta {
  /** Without the job's definition, which may have secrets. */
  readonly changes: ChangeList;
  readonly positions: Map<string, number>;
  bytes: number;
}

export interface StoreListener {
  afterFlush(): Promise<void>;
  beforeClose(): Promise<void>;
}

export class TrackedStore implements StateStore {
  readonly #store: StateStore;
  readonly #listener: StoreListener;
  #news: Delta | "nothing" | "everything" = "nothing";

  constructor(store: StateStore, listener: StoreListener) {
    this.#store = store;
    this.#listener = listener;
  }

  get hasNews(): boolean {
    return this.#news !== "nothing";
  }

  /** Returns what the copy lacks, and forgets it. */
  takeNews(): Delta | "nothing" | "everything" {
    const news = this.#news;
    this.#news = "nothing";
    return news;
  }

  /** Says that the copy needs the whole state. */
  loseTrack(): void {
    this.#news = "everything";
  }

  get uncommittedBytes(): number {
    return this.#store.uncommittedBytes;
  }

  get(key: Uint8Array): Buffer | null {
    return this.#store.get(key);
  }

  range(range?: RangeOptions): Iterable<StateEntry> {
    return this.#store.range(range);
  }

  prefix(prefix: Uint8Array): Iterable<StateEntry> {
    return this.#store.prefix(prefix);
  }

  offsets(): Map<string, number> {
    return this.#store.offsets();
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#note([{ key, value }]);
    this.#store.put(key, value);
  }

  delete(key: Uint8Array): void {
    this.#note([{ key, value: null }]);
    this.#store.delete(key);
  }

  deleteRange(range: DeletedRangeOptions): void {
    this.loseTrack();
    this.#store.deleteRange(range);
  }

  commit(offsets?: ReadonlyMap<string, number>): void {
    this.write([], offsets);
  }

  write(changes: StateChanges, offsets?: ReadonlyMap<string, number>): void {
    this.#note(changes, offsets);
    this.#attempt(() => this.#store.write(changes, offsets));
  }

  restore(changes: readonly StateChange[], offsets: ReadonlyMap<string, number>): void {
    this.#note(changes, offsets);
    this.#attempt(() => this.#store.restore(changes, offsets));
  }

  snapshot(): StateSnapshot {
    return this.#store.snapshot();
  }

  approximateCount(): number {
    return this.#store.approximateCount();
  }

  approximateBytes(): number {
    return this.#store.approximateBytes();
  }

  async flush(): Promise<void> {
    await this.#store.flush();
    await this.#listener.afterFlush();
  }

  async close(): Promise<void> {
    await this.#listener.beforeClose();
    await this.#store.close();
  }

  #attempt(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.loseTrack();
      throw error;
    }
  }

  #note(changes: StateChanges, offsets: ReadonlyMap<string, number> = new Map()): void {
    if (this.#news === "everything") return;
    const stored = this.#store.offsets();
    const moved = [...offsets].filter(([name, value]) => stored.get(name) !== value);
    if (this.#news === "nothing") {
      if (isIdleWrite(this.#store, changes, offsets)) return;
      this.#news = { changes: new ChangeList(), positions: new Map(), bytes: 0 };
    }
    const delta = this.#news;
    for (const [name, value] of moved) delta.positions.set(name, value);
    for (const change of changes) {
      if (isDefinition(change.key)) continue;
      delta.changes.push(change);
      delta.bytes += change.key.length + (change.value?.length ?? 0);
    }
    if (delta.bytes > deltaBytesMax) this.loseTrack();
  }
}
