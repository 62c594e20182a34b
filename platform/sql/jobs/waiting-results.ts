// Estimates the memory of the rows that a job has given to its sinks since these last had room. Operators cannot pause
// within a row, so a join can fill the heap with results although its state is small.
import { kibibyte, mebibyte } from "@blumfeld/core/base";
import { Scale } from "../operators/state/scale.ts";

/** The results of an ordinary batch of rows take less, and do not count. */
const ordinaryBytesMax = 4 * mebibyte;
/** What a sink needs for a row besides its values. */
const entryBytes = 64;
/** A row is weighed after this many others, or earlier if they are large. */
const strideMax = 1024;
const strideBytesMax = 256 * kibibyte;

export class WaitingResults {
  /** Is called in the middle of the operators' work, while `heapBytes` grows. It may throw. */
  watcher: (() => void) | null = null;
  /** Frees the rows of a job that is failing. */
  readonly discard: () => void;
  #bytes = 0;
  #stride = 1;
  #rowsLeft = 1;

  constructor(discard: () => void) {
    this.discard = discard;
  }

  get heapBytes(): number {
    return Math.max(0, this.#bytes - ordinaryBytesMax);
  }

  onRow(row: unknown): void {
    if (--this.#rowsLeft > 0) return;
    const bytes = entryBytes + new Scale().weigh(row);
    const fitting = Math.ceil(strideBytesMax / bytes);
    // One large row among small ones does not stand for them all.
    this.#bytes += bytes * Math.min(this.#stride, fitting);
    this.#stride = Math.min(fitting, strideMax, 2 * this.#stride);
    this.#rowsLeft = this.#stride;
    if (this.heapBytes > 0) this.watcher?.();
  }

  onRoom(): void {
    this.#bytes = 0;
  }
}
