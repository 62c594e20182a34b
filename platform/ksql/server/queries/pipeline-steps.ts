// Persistent queries as steps of pipelines: what is in their way, and how the steps of several servers join.
import type { Obstacle, Step, TaskEvidence } from "@blumfeld/core/freshness";
import type { ThreadEvidence } from "@blumfeld/streams";
import type { QueryState } from "../../api/index.ts";

export interface QueryCondition {
  readonly state: QueryState;
  readonly isRebuilding: boolean;
  readonly hasThreads: boolean;
}

export function obstacleOf({ hasThreads, isRebuilding, state }: QueryCondition): Obstacle | null {
  // The error may quote a record, which the permission to see the query does not cover.
  if (state === "ERROR") return { state: "stalled", reason: "It has failed. EXPLAIN and the server's log say why." };
  if (state === "PAUSED") return { state: "paused", reason: "It is paused." };
  if (isRebuilding) return { state: "behind", reason: "It is being rebuilt." };
  return hasThreads ? null : { state: "starting", reason: "It is starting." };
}

/** `others` has the steps of each other server by its address, or null if it does not respond. */
export function joinedStep(own: Step, others: ReadonlyMap<string, readonly Step[] | null>): Step {
  const [silent] = [...others].find(([, steps]) => steps === null) ?? [];
  if (silent !== undefined)
    return { ...own, tasks: [], obstacle: { state: "stalled", reason: `The server ${silent} does not respond.` } };
  const parts = [own, ...[...others.values()].flatMap((steps) => steps!.filter(({ name }) => name === own.name))];
  const obstacles = parts.flatMap(({ obstacle }) => obstacle ?? []);
  return {
    ...own,
    tasks: parts.flatMap(({ tasks }) => tasks),
    stageCount: Math.max(...parts.map(({ stageCount }) => stageCount)),
    obstacle: obstacles.find(({ state }) => state === "stalled") ?? obstacles[0] ?? null,
  };
}

/** Makes a thread speak only for the partitions that it has now. */
export function ownShareOf(thread: ThreadEvidence): TaskEvidence {
  const lastOther = thread.proofs.findLastIndex(({ partitions }) => partitions?.own !== thread.partitionCount);
  return { ...thread, proofs: thread.proofs.slice(lastOther + 1).map(({ partitions, ...proof }) => proof) };
}
