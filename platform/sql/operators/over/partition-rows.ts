// The ordered rows of one partition in batch mode. Those of a large partition are in pages on disk.
import type { Row } from "../base/row.ts";
import type { ScratchStore } from "../state/scratch-store.ts";

export interface RowList {
  readonly length: number;
  /** The index must not be negative. */
  at(index: number): Row | undefined;
}

/** Enough for the rows on the way of two binary searches, and for the ends of a frame. */
const cachedPagesMax = 64;

export class PagedRows implements RowList {
  readonly #scratch: ScratchStore;
  readonly #pageLength: number;
  /** The numbers of the blocks with the full pages. */
  readonly #blocks: number[] = [];
  #last: Row[] = [];
  /** The page that was used last comes last. */
  readonly #cached = new Map<number, readonly Row[]>();
  #latest: { readonly number: number; readonly rows: readonly Row[] } | null = null;

  constructor(scratch: ScratchStore, pageLength: number) {
    this.#scratch = scratch;
    this.#pageLength = pageLength;
  }

  get length(): number {
    return this.#blocks.length * this.#pageLength + this.#last.length;
  }

  push(row: Row): void {
    if (this.#last.push(row) < this.#pageLength) return;
    this.#blocks.push(this.#scratch.addBlock(this.#last));
    this.#last = [];
  }

  at(index: number): Row | undefined {
    const number = Math.floor(index / this.#pageLength);
    if (number >= this.#blocks.length) return this.#last[index - this.#blocks.length * this.#pageLength];
    if (this.#latest?.number !== number) this.#latest = { number, rows: this.#page(number) };
    return this.#latest.rows[index % this.#pageLength];
  }

  /** Frees the space on disk. */
  remove(): void {
    for (const block of this.#blocks) this.#scratch.deleteBlock(block);
  }

  #page(number: number): readonly Row[] {
    const rows = this.#cached.get(number) ?? (this.#scratch.readBlock(this.#blocks[number]!).values as Row[]);
    this.#cached.delete(number);
    if (this.#cached.size >= cachedPagesMax) this.#cached.delete(this.#cached.keys().next().value!);
    this.#cached.set(number, rows);
    return rows;
  }
}
