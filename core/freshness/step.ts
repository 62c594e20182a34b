// A step of a pipeline, as its service reports it, and the state that it has by itself.
import { droppedInRowMin, type TaskEvidence } from "./evidence.ts";
import { markIntervalMs } from "./marks.ts";
import { markAt, reachedMs } from "./proofs.ts";

/** From the best to the worst. docs/reference/freshness.md says what each means. */
export const freshnessStates = ["current", "starting", "unknown", "behind", "paused", "incomplete", "stalled"] as const;
export type FreshnessState = (typeof freshnessStates)[number];

export interface Obstacle {
  readonly state: Exclude<FreshnessState, "current">;
  /** A sentence about the step, such as "It is paused." */
  readonly reason: string;
}

export interface Loss {
  readonly reason: string;
  /** The output topics that lack data. Null stands for the whole output. */
  readonly topics: readonly string[] | null;
}

/** How often the result of an input record may be in a step's output after a crash. */
export type Guarantee =
  | { readonly level: "exactly-once" }
  /** `reason` is a sentence about the step. It is missing if the user has asked for this level. */
  | { readonly level: "at-least-once"; readonly reason?: string | undefined };

export const exactlyOnce: Guarantee = { level: "exactly-once" };
export const atLeastOnce = (reason?: string): Guarantee => ({ level: "at-least-once", reason });

export interface Step {
  /** `connector`, `job`, `query` and so on. */
  readonly kind: string;
  /** The name of a connector, or the id of a job or query. */
  readonly name: string;
  /** What people call it, if `name` is an id. */
  readonly title?: string | undefined;
  /** The topics of this cluster that link it with other steps. */
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  /** The evidence of all its tasks, or of none if one is missing. */
  readonly tasks: readonly TaskEvidence[];
  /** How often a record passes the tasks: once, and once more for each repartition topic on its way. */
  readonly stageCount: number;
  /** What the service knows to be in the way, such as a failure. It counts at once. */
  readonly obstacle: Obstacle | null;
  readonly losses: readonly Loss[];
  /** Missing if the service does not tell it, as in release 0.5. */
  readonly guarantee?: Guarantee | undefined;
}

/** A step of which only its obstacle is known. */
export const absentStep = (kind: string, name: string, obstacle: Obstacle): Step => ({
  kind,
  name,
  reads: [],
  writes: [],
  tasks: [],
  stageCount: 1,
  obstacle,
  losses: [],
});

/** Covers a rebalance, or the election of a leader. */
const graceMs = 30_000;
/** New partitions and topics are found within five minutes by default. */
const uncoveredMsMax = 600_000;

/** How old the newest proof of a healthy step can be. */
export function allowedLagMs({ stageCount, tasks }: Step): number {
  const intervalMs = Math.max(0, ...tasks.map((task) => task.intervalMs));
  return graceMs + stageCount * (intervalMs + 2 * markIntervalMs);
}

/** Up to when the step had processed its own input at this time. */
export function processedMs({ stageCount, tasks }: Step, atMs: number): number | null {
  const histories = tasks.map(({ proofs }) => proofs);
  let timeMs: number | null = atMs;
  for (let stage = 0; stage < stageCount && timeMs !== null; stage++) timeMs = reachedMs(histories, timeMs);
  return timeMs;
}

/** What is missing from the step's output. With `topics`, only what is missing from these. */
export function lossOf({ losses, tasks }: Step, topics: readonly string[] | null): Obstacle | null {
  const droppedCount = Math.max(0, ...tasks.map(({ droppedInRow }) => droppedInRow));
  if (droppedCount >= droppedInRowMin)
    return { state: "incomplete", reason: `It drops all or nearly all its records, ${droppedCount} so far.` };
  const loss = losses.find((one) => topics === null || (one.topics?.some((topic) => topics.includes(topic)) ?? true));
  return loss === undefined ? null : { state: "incomplete", reason: loss.reason };
}

/** Why the step does not keep up with its own input. Null if it does. */
export function delayOf(step: Step, nowMs: number): Obstacle | null {
  const { obstacle, tasks } = step;
  if (obstacle !== null) return obstacle;
  if (tasks.length === 0) return { state: "unknown", reason: "It has no running task." };
  const dueMs = nowMs - allowedLagMs(step);
  const timeMs = processedMs(step, nowMs);
  if (timeMs !== null && timeMs >= dueMs) return null;
  const late = tasks.filter(({ proofs, startedMs }) => (markAt(proofs, nowMs)?.timeMs ?? startedMs) < dueMs);
  const stuck = late.find(({ movedMs }) => movedMs < dueMs);
  if (stuck !== undefined) return { state: "stalled", reason: stuck.waitReason ?? "It makes no progress." };
  if (late.length > 0) return { state: "behind", reason: late[0]!.waitReason ?? "It is catching up." };
  const sinceMs = timeMs ?? Math.max(...tasks.map(({ startedMs }) => startedMs));
  if (sinceMs >= dueMs) return { state: "starting", reason: "It has just started." };
  const lastStageMs = processedMs({ ...step, stageCount: 1 }, nowMs);
  if (lastStageMs !== null && lastStageMs >= dueMs) return { state: "behind", reason: "It is catching up." };
  const state = sinceMs < dueMs - uncoveredMsMax ? "stalled" : "behind";
  return { state, reason: "Some partitions of its topics are assigned to none of its tasks." };
}
