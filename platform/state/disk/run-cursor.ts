// Goes through the entries of a run, which is a file of sorted entries, forwards or backwards.
import { unsignedVarintBytes } from "@blumfeld/core/base";
import { compareKey, readVarint } from "./bytes.ts";
import type { Cursor } from "./cursor.ts";
import type { Run } from "./run.ts";
import type { BlockSource } from "./run-blocks.ts";
import { blockEndBytes } from "./run-format.ts";

export class RunCursor implements Cursor {
  bytes: Uint8Array = new Uint8Array(0);
  start = 0;
  end = 0;
  valueStart = 0;
  valueEnd = 0;
  isDeleted = false;
  isDone = false;
  age = 0;
  readonly #run: Run;
  readonly #blocks: BlockSource;
  readonly #step: number;
  #block: number;
  /** The current entry's index in its block, and the number of entries in the block. */
  #index = 0;
  #count = 0;
  /** Each block contains a list of the positions at which its entries begin. This is the position of that list in the block. */
  #table = 0;

  /**
   * Begins at the first key that is not less than `bound` or, with `isReverse`, at the last key that is less. Without `bound`, begins at the first key or, with
   * `isReverse`, at the last.
   */
  constructor(run: Run, blocks: BlockSource, bound: Uint8Array | undefined, isReverse: boolean) {
    this.#run = run;
    this.#blocks = blocks;
    this.#step = isReverse ? -1 : 1;
    this.#block = isReverse ? run.blockCount - 1 : 0;
    if (bound !== undefined) this.#block = run.blockOf(bound);
    this.#open();
    if (bound !== undefined) this.#index = this.#lowerBound(bound) - (isReverse ? 1 : 0);
    else if (isReverse) this.#index = this.#count - 1;
    this.#settle();
  }

  advance(): void {
    this.#index += this.#step;
    this.#settle();
  }

  close(): void {
    this.#blocks.close();
  }

  /** Moves on to the next block if the current one is at its end, and reads the entry there. */
  #settle(): void {
    if (this.#index < 0 || this.#index >= this.#count) {
      this.#block += this.#step;
      if (this.#block < 0 || this.#block >= this.#run.blockCount) {
        this.isDone = true;
        this.#blocks.close();
        return;
      }
      this.#open();
      this.#index = this.#step > 0 ? 0 : this.#count - 1;
    }
    this.#show(this.#index);
  }

  #open(): void {
    const bytes = this.#blocks.open(this.#block);
    const end = this.#run.blockLength(this.#block) - blockEndBytes;
    this.bytes = bytes;
    this.#count = bytes[end]! | (bytes[end + 1]! << 8);
    this.#table = end - this.#count * 2;
  }

  #show(index: number): void {
    const { bytes } = this;
    const at = this.#table + index * 2;
    const entryAt = bytes[at]! | (bytes[at + 1]! << 8);
    let keyLength = bytes[entryAt]!;
    let position = entryAt + 1;
    if (keyLength >= 0x80) {
      keyLength = readVarint(bytes, entryAt);
      position = entryAt + unsignedVarintBytes(keyLength);
    }
    let valueNumber = bytes[position]!;
    if (valueNumber >= 0x80) {
      valueNumber = readVarint(bytes, position);
      position += unsignedVarintBytes(valueNumber);
    } else position++;
    this.start = position;
    this.end = position + keyLength;
    this.valueStart = this.end;
    this.valueEnd = this.end + Math.max(0, valueNumber - 1);
    this.isDeleted = valueNumber === 0;
  }

  #lowerBound(key: Uint8Array): number {
    let low = 0;
    let high = this.#count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      this.#show(middle);
      if (compareKey(key, this.bytes, this.start, this.end) > 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
