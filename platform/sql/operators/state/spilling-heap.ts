// A priority queue of any length. It is an index of a state table, and leaves the memory together with that table's
// records: in sorted blocks, of which only the first entries stay. A block comes back when its first entry is next.
// Checkpoints do not have it, so its owner fills it again when the records are restored.
import { BinaryHeap } from "@blumfeld/core/base";
import type { RowKey } from "../base/keys.ts";
import type { ScratchStore } from "./scratch-store.ts";

/** The heaps of one state table. */
export class TableHeaps {
  /** The estimated bytes of their entries in memory. */
  bytes = 0;
  /** Those that have had entries in memory since the last eviction. */
  readonly filled = new Set<{ evict(scratch: ScratchStore): Iterable<void>; discard(): void }>();
  /** What the operator remembers for keys only until the next eviction. */
  readonly hints: Map<RowKey, unknown>[] = [];

  *evict(scratch: ScratchStore): Generator<void, void> {
    for (const hints of this.hints) hints.clear();
    for (const heap of this.filled) yield* heap.evict(scratch);
  }

  discard(): void {
    for (const hints of this.hints) hints.clear();
    for (const heap of this.filled) heap.discard();
  }
}

export interface HeapOptions<Entry> {
  readonly isBefore: (one: Entry, other: Entry) => boolean;
  /** Missing: the entries stay in memory. Otherwise they must consist of values that a checkpoint could store. */
  readonly evictedWith?: TableHeaps | undefined;
  /** Whether an entry still counts. Only needed if `onGone` is called. */
  readonly isLive?: (entry: Entry) => boolean;
}

interface Block<Entry> {
  readonly first: Entry;
  readonly number: number;
  readonly size: number;
}

const blockSize = 256;
/** The bytes of an entry whose values belong to a record too. */
const sharedEntryBytes = 100;
/** Decoded values take about this many bytes for each encoded one. */
const decodedBytesPerByte = 3;

export class SpillingHeap<Entry extends readonly unknown[]> {
  readonly #options: HeapOptions<Entry>;
  #inMemory: BinaryHeap<Entry>;
  #onDisk: BlocksOnDisk<Entry> | null = null;
  #goneCount = 0;
  /** The last entry that was found to be live, unless one has gone since. */
  #checked: Entry | undefined;
  #entryBytes = sharedEntryBytes;
  #countedBytes = 0;

  constructor(options: HeapOptions<Entry>) {
    this.#options = options;
    this.#inMemory = new BinaryHeap(options.isBefore);
  }

  get sizeInMemory(): number {
    return this.#inMemory.size;
  }

  get first(): Entry | undefined {
    for (;;) {
      const first = this.#inMemory.first;
      const block = this.#onDisk?.first;
      if (block !== undefined && (first === undefined || this.#options.isBefore(block.first, first))) this.#load(block);
      else if (first === undefined || first === this.#checked || this.#keeps(first)) {
        this.#checked = first;
        return first;
      } else this.#inMemory.pop();
    }
  }

  push(entry: Entry): void {
    this.#inMemory.push(entry);
    this.#recount();
  }

  pop(): Entry | undefined {
    if (this.first === undefined) return undefined;
    const first = this.#inMemory.pop();
    this.#recount();
    return first;
  }

  /** Call this when `isLive` has become false for an entry. It is removed later. */
  onGone(): void {
    this.#checked = undefined;
    const sizeOnDisk = this.#onDisk?.size ?? 0;
    // Even if all entries on disk have gone, more than half of those in memory have too.
    if (2 * (++this.#goneCount - sizeOnDisk) > this.#inMemory.size + blockSize)
      this.retain((each) => this.#keeps(each));
  }

  /** Removes the entries in memory for which `isKept` returns false. */
  retain(isKept: (entry: Entry) => boolean): void {
    const all = this.#inMemory;
    this.#inMemory = new BinaryHeap(this.#options.isBefore);
    for (let entry = all.pop(); entry !== undefined; entry = all.pop()) if (isKept(entry)) this.#inMemory.push(entry);
    this.#recount();
  }

  /** Forgets the entries in memory. */
  discard(): void {
    this.#inMemory.clear();
  }

  clear(): void {
    this.#inMemory.clear();
    this.#recount();
    this.#options.evictedWith?.filled.delete(this);
    this.#onDisk?.clear();
    this.#goneCount = 0;
  }

  *evict(scratch: ScratchStore): Generator<void, void> {
    this.#onDisk ??= new BlocksOnDisk(scratch, this.#options.isBefore);
    const onDisk = this.#onDisk;
    if (onDisk.unfilled !== null) this.#load(onDisk.unfilled);
    // Each eviction cleans twice as many entries as it adds, so those that have gone cannot fill the disk.
    const cleanedCount = 2 * this.#goneCount > onDisk.size ? (2 * this.#inMemory.size) / blockSize : 0;
    for (const block of onDisk.oldest(cleanedCount)) {
      for (const entry of onDisk.take(block).entries) if (this.#keeps(entry)) this.#inMemory.push(entry);
      yield;
    }
    while (this.#inMemory.size > 0) {
      const entries: Entry[] = [];
      while (this.#inMemory.size > 0 && entries.length < blockSize) entries.push(this.#inMemory.pop()!);
      onDisk.add(entries);
      yield;
    }
    this.#checked = undefined;
    this.#entryBytes = sharedEntryBytes;
    this.#recount();
    this.#options.evictedWith!.filled.delete(this);
  }

  /** The caller must drop the entry if this returns false. */
  #keeps(entry: Entry): boolean {
    if (this.#goneCount === 0 || this.#options.isLive!(entry)) return true;
    this.#goneCount--;
    return false;
  }

  #load(block: Block<Entry>): void {
    const { encodedBytes, entries } = this.#onDisk!.take(block);
    for (const entry of entries) this.#inMemory.push(entry);
    this.#entryBytes = sharedEntryBytes + Math.ceil((decodedBytesPerByte * encodedBytes) / entries.length);
    this.#recount();
  }

  #recount(): void {
    const heaps = this.#options.evictedWith;
    if (heaps === undefined) return;
    const bytes = this.#inMemory.size * this.#entryBytes;
    if (this.#countedBytes === 0 && bytes > 0) heaps.filled.add(this);
    heaps.bytes += bytes - this.#countedBytes;
    this.#countedBytes = bytes;
  }
}

class BlocksOnDisk<Entry> {
  /** How many entries all blocks have. */
  size = 0;
  /** The only block that is not full. */
  unfilled: Block<Entry> | null = null;
  readonly #scratch: ScratchStore;
  /** In the order in which they were written. */
  readonly #all = new Set<Block<Entry>>();
  /** This may still have blocks that were taken. */
  readonly #ordered: BinaryHeap<Block<Entry>>;

  constructor(scratch: ScratchStore, isBefore: HeapOptions<Entry>["isBefore"]) {
    this.#scratch = scratch;
    this.#ordered = new BinaryHeap((one, other) => isBefore(one.first, other.first));
  }

  get first(): Block<Entry> | undefined {
    while (this.#ordered.size > 0 && !this.#all.has(this.#ordered.first!)) this.#ordered.pop();
    return this.#ordered.first;
  }

  oldest(count: number): Block<Entry>[] {
    const blocks: Block<Entry>[] = [];
    for (const block of this.#all) {
      if (blocks.length >= count) break;
      blocks.push(block);
    }
    return blocks;
  }

  add(sorted: readonly Entry[]): void {
    const block = { first: sorted[0]!, number: this.#scratch.addBlock(sorted), size: sorted.length };
    if (block.size < blockSize) this.unfilled = block;
    this.size += block.size;
    this.#all.add(block);
    this.#ordered.push(block);
    if (this.#ordered.size <= 2 * this.#all.size) return;
    this.#ordered.clear();
    for (const each of this.#all) this.#ordered.push(each);
  }

  take(block: Block<Entry>): { readonly entries: readonly Entry[]; readonly encodedBytes: number } {
    const { encodedBytes, values } = this.#scratch.readBlock(block.number);
    this.#delete(block);
    return { entries: values as readonly Entry[], encodedBytes };
  }

  clear(): void {
    for (const block of this.#all) this.#delete(block);
    this.#ordered.clear();
  }

  #delete(block: Block<Entry>): void {
    this.#scratch.deleteBlock(block.number);
    this.#all.delete(block);
    this.size -= block.size;
    if (this.unfilled === block) this.unfilled = null;
  }
}
