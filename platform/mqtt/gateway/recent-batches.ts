// The latest batches from Kafka, up to a limit of bytes. A client that reads a little more slowly than messages arrive is served from these batches, and
// nothing is copied for it.
import { copyOf, isBehind } from "../base/places.ts";
import type { RecordBatch } from "./ports.ts";

export class RecentBatches {
  readonly #bytesMax: number;
  readonly #batches: RecordBatch[] = [];
  /** The index of the first kept batch in `batches`. Removed batches leave empty places before it, which are cut off from time to time. */
  #firstIndex = 0;
  /** The number of the first kept batch. Numbers rise by one with each batch. */
  #firstNumber = 1;
  #bytes = 0;
  /** For each partition, the offset from which on all records are kept here. */
  #start: Float64Array;

  constructor(bytesMax: number, start: Float64Array) {
    this.#bytesMax = bytesMax;
    this.#start = copyOf(start);
  }

  get first(): number {
    return this.#firstNumber;
  }

  get last(): number {
    return this.#firstNumber + this.#batches.length - this.#firstIndex - 1;
  }

  get keptBytes(): number {
    return this.#bytes;
  }

  get(number: number): RecordBatch {
    return this.#batches[this.#firstIndex + number - this.#firstNumber]!;
  }

  /** Whether this object still has all records from these positions on. */
  covers(positions: Float64Array): boolean {
    return !isBehind(positions, this.#start);
  }

  add(batch: RecordBatch): void {
    this.#batches.push(batch);
    this.#bytes += batch.bytes;
    while (this.#bytes > this.#bytesMax && this.#firstNumber < this.last) this.#removeFirst();
  }

  /** Call this instead of `add` if no client has a subscription: then no batch has to be kept. */
  skip({ nextOffset, place }: RecordBatch): void {
    while (this.#firstNumber <= this.last) this.#removeFirst();
    this.#start[place] = Math.max(this.#start[place]!, nextOffset);
  }

  /** Called when a partition continues at an earlier offset. Drops all batches, because those of this partition have offsets that are now used again. */
  rewind(place: number, offset: number): void {
    while (this.#firstNumber <= this.last) this.#removeFirst();
    this.#start[place] = offset;
  }

  /** Makes room for the positions of new partitions. */
  grow(count: number): void {
    this.#start = copyOf(this.#start, count);
  }

  #removeFirst(): void {
    const batch = this.#batches[this.#firstIndex]!;
    // Replace the batch by `undefined`, so that its memory is free before the empty places are cut off.
    (this.#batches as (RecordBatch | undefined)[])[this.#firstIndex++] = undefined;
    this.#firstNumber++;
    this.#bytes -= batch.bytes;
    this.#start[batch.place] = Math.max(this.#start[batch.place]!, batch.nextOffset);
    if (this.#firstIndex < 1_024 || this.#firstIndex * 2 < this.#batches.length) return;
    this.#batches.splice(0, this.#firstIndex);
    this.#firstIndex = 0;
  }
}
