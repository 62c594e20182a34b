// The two ways in which a cursor gets the blocks of a run (a file of sorted entries): through the cache, or in large pieces for a merge, which reads each block
// once.
import type { BlockCache } from "./block-cache.ts";
import type { Run } from "./run.ts";

export interface BlockSource {
  /** The bytes of a block, valid until the next call. */
  open(block: number): Buffer;
  close(): void;
}

export class CachedBlocks implements BlockSource {
  readonly #run: Run;
  readonly #cache: BlockCache;
  #place = -1;

  constructor(run: Run, cache: BlockCache) {
    this.#run = run;
    this.#cache = cache;
  }

  open(block: number): Buffer {
    this.close();
    const place = this.#run.placeOf(block);
    if (place < 0) return this.#run.cachedBlock(block);
    this.#place = place;
    this.#cache.use(place);
    return this.#cache.bufferAt(place);
  }

  close(): void {
    if (this.#place >= 0) this.#cache.release(this.#place);
    this.#place = -1;
  }
}

/** How much of a run is read at once. A merge has such a piece in memory for each of its runs, of which there may be dozens. */
const pieceBytes = 64 * 1024;

export class ScannedBlocks implements BlockSource {
  readonly #run: Run;
  #piece = Buffer.alloc(0);
  #first = 0;
  #count = 0;
  /** The position in `#piece` at which the next block to read begins. */
  #at = 0;

  constructor(run: Run) {
    this.#run = run;
  }

  open(block: number): Buffer {
    if (block < this.#first || block >= this.#first + this.#count) {
      const length = Math.max(pieceBytes, this.#run.blockLength(block));
      if (this.#piece.length < length) this.#piece = Buffer.allocUnsafeSlow(length);
      this.#count = this.#run.readBlocks(block, this.#piece);
      this.#first = block;
      this.#at = 0;
    }
    const start = this.#at;
    this.#at += this.#run.blockLength(block);
    return this.#piece.subarray(start, this.#at);
  }

  close(): void {}
}
