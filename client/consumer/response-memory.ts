// Bounds the memory that buffered records keep alive. They are views of the responses that brought them, so the last
// records of a response hold all of it, although `bufferBytes` counts only their own size.
import { sum } from "@blumfeld/core/base";
import type { AssignedPartition } from "./assigned-partition.ts";

/** The responses may take this many times `bufferBytes`. */
const heldShareMax = 1.25;

export class ResponseMemory {
  readonly #partitions: ReadonlyMap<string, AssignedPartition>;
  readonly #bytesMax: number;
  /** What was held at the last count, and all that has arrived since. So most responses need no count. */
  #bytesAtMost = 0;

  constructor(partitions: ReadonlyMap<string, AssignedPartition>, bufferBytes: number) {
    this.#partitions = partitions;
    this.#bytesMax = heldShareMax * bufferBytes;
  }

  /** Call this with the size of a response's memory, after its records were buffered. */
  onResponse(bytes: number): void {
    this.#bytesAtMost += bytes;
    if (this.#bytesAtMost <= this.#bytesMax) return;
    const usedBytes = this.#count();
    if (this.#bytesAtMost <= this.#bytesMax) return;
    const isSparse = (memory: ArrayBufferLike) => usedBytes.get(memory)! * heldShareMax < memory.byteLength;
    for (const partition of this.#partitions.values()) partition.copyOutOf(isSparse);
    this.#count();
  }

  /** Returns how many bytes of each block of memory are buffered records. */
  #count(): Map<ArrayBufferLike, number> {
    const usedBytes = new Map<ArrayBufferLike, number>();
    for (const partition of this.#partitions.values())
      for (const { buffer, length } of partition.buffers) usedBytes.set(buffer, (usedBytes.get(buffer) ?? 0) + length);
    this.#bytesAtMost = sum([...usedBytes.keys()], ({ byteLength }) => byteLength);
    return usedBytes;
  }
}
