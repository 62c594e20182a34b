// Flushes the segments that rolls have closed, one log at a time. On a busy disk, the sync of a full segment takes many
// seconds. Several at once would occupy the whole thread pool, which writes and the metadata log need too.
import type { Offset } from "../../model/index.ts";
import type { Flushable } from "../base/environment.ts";

export class RollFlushes {
  /** The logs in the order of their rolls, each with the offset up to which it is to be flushed. */
  private readonly waiting = new Map<Flushable, Offset>();
  private readonly settled: (flush: Promise<void>) => Promise<void>;
  private isRunning = false;

  /** `settled` handles the failure of a flush, and resolves when the flush has ended either way. */
  constructor(settled: (flush: Promise<void>) => Promise<void>) {
    this.settled = settled;
  }

  add(log: Flushable, upTo: Offset): void {
    this.waiting.set(log, upTo);
    if (!this.isRunning) void this.run();
  }

  /** Drops the flushes that have not begun. */
  clear(): void {
    this.waiting.clear();
  }

  private async run(): Promise<void> {
    this.isRunning = true;
    for (const [log, upTo] of this.waiting) {
      this.waiting.delete(log);
      await this.settled(log.flushAsync(upTo));
    }
    this.isRunning = false;
  }
}
