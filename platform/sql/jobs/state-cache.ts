// Decides when the tables of a subtask leave the memory, and which. For tables with groups the memory is only a cache.
import { sum } from "@blumfeld/core/base";
import type { RowOperator, ScratchStore, StateRecord, StateTable } from "../operators/index.ts";

type Table = StateTable<StateRecord>;

/** Where evicted records go. */
export interface ScratchSpace {
  /** Returns the store, or the reason why it cannot take this many more bytes now. */
  open(bytes: number, isPassing: boolean): ScratchStore | string;
}

export interface StateCacheOptions {
  readonly operators: readonly RowOperator[];
  /** Missing: all records stay in memory. */
  readonly scratch?: ScratchSpace | undefined;
  readonly isPassing: boolean;
  /** The limits of the job's settings. The cache takes at most half of each. */
  readonly recordsMax: number;
  readonly bytesMax: number;
  /** Whether large groups are evicted even if rows need them all the time, which makes the job very slow. */
  readonly evictsLargeGroups: boolean;
  /** Tells the heap how many bytes the cache has, and returns how many it may have. */
  readonly shareOfHeap: (bytes: number) => number;
}

/** Half of the most keys that V8 allows in a Map. */
const cachedRecordsMax = 2 ** 23;
/** An eviction takes the largest tables first, and ends when the others use at most this part of the limit. */
const keptPartMax = 0.5;

const bytesOf = ({ gauge }: Table): number => gauge.heapBytes + gauge.packedBytes;

export class StateCache {
  /** Why the last eviction was not possible; null if it was. */
  obstacle: string | null = null;
  readonly #options: StateCacheOptions;
  readonly #owners = new Map<Table, RowOperator>();
  /**
   * The bytes that were in memory again right after the last eviction. Rows need these all the time, as they need a
   * few very large groups, so evicting them again would gain nothing.
   */
  #neededBytes = 0;
  /** What the last eviction has left. Null: rows have come since. */
  #leftBytes: number | null = null;
  #opened: ScratchStore | null = null;

  constructor(options: StateCacheOptions) {
    this.#options = options;
    if (options.scratch === undefined) return;
    for (const operator of options.operators)
      for (const table of operator.tables) if (table.isEvictable) this.#owners.set(table, operator);
  }

  /** The tables whose records can leave the memory at present. */
  get tables(): readonly Table[] {
    return this.obstacle === null ? this.#cached : [];
  }

  get isFull(): boolean {
    if (this.#owners.size === 0) return false;
    const bytes = this.#bytes;
    if (this.#leftBytes !== null && bytes > this.#leftBytes) {
      this.#neededBytes = bytes;
      this.#leftBytes = null;
    }
    const bytesMax = this.#bytesMax;
    const isOver = bytes > Math.max(bytesMax, this.#neededBytes + bytesMax / 2) || this.#records > this.#recordsMax;
    return isOver && this.obstacle === null && this.#candidates().length > 0;
  }

  /** Lets the next eviction try again, because the disk may have room now. */
  retry(): void {
    this.obstacle = null;
  }

  /** Finds out whether an eviction would be possible. The heap can be full before the first one was due. */
  probe(): void {
    const [table] = this.#cached;
    if (table !== undefined && this.obstacle === null) this.#open(table);
  }

  /** Evicts the largest tables. Yields now and then. The operators must hold nothing back, and must not work until the generator has ended. */
  *evict(): Generator<void, void> {
    const bytesMax = keptPartMax * this.#bytesMax;
    for (const table of this.#candidates().sort((one, other) => bytesOf(other) - bytesOf(one))) {
      if (this.#bytes <= bytesMax && this.#records <= keptPartMax * this.#recordsMax) break;
      const scratch = this.#open(table);
      if (scratch === null) break;
      yield* table.evict(scratch);
    }
    this.#leftBytes = this.#bytes;
    this.#neededBytes = this.#leftBytes;
  }

  /** Evicts the rest of those tables that were evicted while they were restored. */
  *finishRestoring(): Generator<void, void> {
    for (const table of this.#owners.keys()) if (table.hasRecordsOnDisk) yield* table.evict(this.#opened!);
  }

  #open(table: Table): ScratchStore | null {
    const { isPassing, scratch } = this.#options;
    const opened = scratch!.open(bytesOf(table), isPassing);
    this.obstacle = typeof opened === "string" ? opened : null;
    if (typeof opened === "string") return null;
    this.#opened = opened;
    return opened;
  }

  get #cached(): Table[] {
    return [...this.#owners.keys()].filter((table) => this.#options.evictsLargeGroups || !table.hasLargeGroupsInUse);
  }

  #candidates(): Table[] {
    const isFree = (table: Table): boolean => table.isNeverHeld || !this.#owners.get(table)!.backlog.isInMiddle;
    return this.#cached.filter((table) => (table.countInMemory > 0 || table.heaps.bytes > 0) && isFree(table));
  }

  get #bytesMax(): number {
    return Math.min(this.#options.shareOfHeap(this.#bytes), this.#options.bytesMax / 2);
  }

  get #recordsMax(): number {
    return Math.min(cachedRecordsMax, this.#options.recordsMax / 2);
  }

  get #bytes(): number {
    return sum(this.#cached, bytesOf);
  }

  get #records(): number {
    return sum(this.#cached, ({ countInMemory }) => countInMemory);
  }
}
