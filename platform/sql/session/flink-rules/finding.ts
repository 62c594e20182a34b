// What the check of a script for a Flink cluster reports.
import type { Place } from "../../errors.ts";

export interface FlinkFinding {
  /**
   * - "fails": Flink refuses the statement.
   * - "differs": Flink may compute other results.
   * - "needs": the cluster needs something that Flink's distribution lacks, such as a JAR file.
   * - "unchecked": the statement has no plan here, so its check is incomplete.
   */
  readonly effect: "fails" | "differs" | "needs" | "unchecked";
  readonly at: Place;
  /** The cause, and what to write instead. */
  readonly message: string;
}

export const finding =
  (effect: FlinkFinding["effect"]) =>
  (at: Place, message: string): FlinkFinding => ({ effect, at, message });

export const fails = finding("fails");
export const differs = finding("differs");
