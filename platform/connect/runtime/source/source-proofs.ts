// Turns what a source task says about its system into proofs, once Kafka has the records that were polled before.
import { type Evidence, type Mark, PendingMarks } from "@blumfeld/core/freshness";
import type { SourceTask } from "../../api/connector.ts";

/** A busy task is polled thousands of times a second, and needs no proof for each poll. */
const spacingMsMin = 1000;

export class SourceProofs {
  readonly #evidence: Evidence;
  readonly #pending = new PendingMarks<Mark & { readonly batchCount: number }>();
  #batchCount = 0;
  #lastMarkMs = Number.NEGATIVE_INFINITY;

  constructor(evidence: Evidence) {
    this.#evidence = evidence;
  }

  onSent(): void {
    this.#batchCount++;
    this.#evidence.onProgress();
  }

  /** Call this when all records that the task has returned are sent. */
  onPolled(task: Pick<SourceTask, "completeUpToMs">): void {
    const timeMs = task.completeUpToMs?.() ?? null;
    if (timeMs === null || Math.abs(timeMs - this.#lastMarkMs) < spacingMsMin) return;
    this.#lastMarkMs = timeMs;
    this.#pending.add({ timeMs, batchCount: this.#batchCount });
  }

  /** `writtenCount`: how many of the first batches consumers can read. */
  onWritten(writtenCount: number): void {
    const mark = this.#pending.take(({ batchCount }) => batchCount <= writtenCount);
    if (mark !== null) this.#evidence.prove(mark);
    this.#evidence.waitReason =
      this.#pending.oldest === null
        ? "It has not been able to confirm that it has read everything from its system."
        : "It has read records that Kafka has not committed yet.";
  }
}
