// What a source says about how far it has read. It is plain data, because subtasks send it between threads.
import type { Mark } from "@blumfeld/core/freshness";

export interface ReadProof {
  /** A source that will set `mark`, or that will end, sets this when it starts. */
  canProve: boolean;
  /** The source has delivered everything that its system had at this mark. */
  mark: Mark | null;
  /** How long the source waits between two looks at its system. */
  intervalMs: number;
  /** What the next mark waits for, as a sentence about the job. */
  waitReason: string | null;
  /** Whether the source is retrying after an error. */
  isFailing: boolean;
  /** How often the source has come closer to its next mark. Null: each row brings it closer. */
  moveCount: number | null;
  /** The Kafka topics that it reads now. */
  topics: readonly string[];
}

export const newReadProof = (): ReadProof => ({
  canProve: false,
  mark: null,
  intervalMs: 0,
  waitReason: null,
  isFailing: false,
  moveCount: null,
  topics: [],
});
