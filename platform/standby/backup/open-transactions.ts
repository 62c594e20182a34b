// Tracks in which file each open transaction began. A restore then knows how far back it has to read to judge them.
import { batchOriginalProducerId, iterateBatches } from "@blumfeld/core/model";
import { markerOf } from "../base/index.ts";
import type { OpenTransaction } from "./backup-file.ts";

export class OpenTransactions {
  readonly #open: Map<string, OpenTransaction>;

  constructor(stored: readonly OpenTransaction[]) {
    this.#open = new Map(stored.map((one) => [one.slice(0, 3).join(), one]));
  }

  /** `sequence` is that of the file which gets these batches, or a lower one. */
  read(topic: number, partition: number, batches: Buffer, sequence: number): void {
    for (const batch of iterateBatches(batches)) {
      if (!batch.isTransactional) continue;
      const producerId = batchOriginalProducerId(batch.buffer, batch.position);
      const key = [topic, partition, producerId].join();
      if (markerOf(batch) !== null) this.#open.delete(key);
      else if (batch.recordCount > 0 && !this.#open.has(key))
        this.#open.set(key, [topic, partition, producerId, sequence]);
    }
  }

  forgetTopic(number: number): void {
    for (const [key, [topic]] of this.#open) if (topic === number) this.#open.delete(key);
  }

  list(): OpenTransaction[] {
    return [...this.#open.values()];
  }
}
