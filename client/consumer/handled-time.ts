// Up to when a consumer's program has handled the records of its partitions.
import type { Clock } from "@blumfeld/core/base";
import { Evidence, type InputEnds, InputProgress, markAt } from "@blumfeld/core/freshness";
import { topicPartitionKey } from "@blumfeld/core/model";
import type { PartitionOffset } from "./partition-set.ts";

export class HandledTime {
  #known: { readonly assignment: string; readonly evidence: Evidence; readonly input: InputProgress } | null = null;

  /** Takes a new mark, and returns the time of the newest one that the program has passed. */
  after(ends: InputEnds, handled: readonly PartitionOffset[], clock: Clock): number | null {
    if (ends.ends.length === 0) return null;
    const assignment = ends.ends.map(({ partition, topic }) => topicPartitionKey(topic, partition)).join();
    // What was proven for other partitions says nothing about these.
    if (this.#known?.assignment !== assignment) {
      const evidence = new Evidence(clock);
      this.#known = { assignment, evidence, input: new InputProgress(evidence) };
    }
    const { evidence, input } = this.#known;
    input.onMark(ends, handled);
    const mark = input.passed(handled);
    if (mark !== null) evidence.prove(mark);
    return markAt(evidence.report().proofs, clock.wallMs())?.timeMs ?? null;
  }
}
