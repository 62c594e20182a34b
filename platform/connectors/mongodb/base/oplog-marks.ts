// Finds out up to when a change stream has been read, by comparing its resume tokens with the oplog's end.
import type { Clock } from "@blumfeld/core/base";
import { type Mark, PendingMarks } from "@blumfeld/core/freshness";
import type { Timestamp } from "mongodb";
import { clusterTimeOf } from "./history-check.ts";

/** For how many batches a mark can be the newest one that was passed. A quiet server lets each batch wait. */
export const batchesPerMark = 3;
const spacingMsMin = 2000;

export class OplogMarks {
  readonly #clock: Clock;
  readonly #pending = new PendingMarks<Mark & { readonly end: bigint }>();
  #dueMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `readEnd` returns the cluster time of the last write. Not every server that imitates MongoDB tells it. */
  async takeIfDue(readEnd: () => Promise<Timestamp | undefined>): Promise<void> {
    if (this.#clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = this.#clock.monotonicMs() + spacingMsMin;
    const timeMs = this.#clock.wallMs();
    const end = await readEnd();
    if (end !== undefined) this.#pending.add({ timeMs, end: end.toBigInt() });
  }

  /** Takes the token after a batch. Returns the time of the newest mark that this batch has passed, if any. */
  passedMs(token: string, eventCount: number): number | null {
    const reached = clusterTimeOf(token);
    if (reached === null) return null;
    // The events of a transaction share a cluster time, and the next batch may have more of them.
    return this.#pending.take(({ end }) => end < reached || (end === reached && eventCount === 0))?.timeMs ?? null;
  }
}
