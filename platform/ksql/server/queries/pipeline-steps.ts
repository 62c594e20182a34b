// Persistent queries as steps of pipelines: what is in their way, and how the steps of several servers join.
import type { Obstacle, Step, TaskEvidence } from "@blumfeld/core/freshness";
import { HttpError } from "@blumfeld/service";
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

/** The steps of another server. Null: it does not respond. `refused`: it runs, but does not tell, as in release 0.4. */
export type PeerSteps = readonly Step[] | "refused" | null;

export const stepsAfterFailure = (error: unknown): PeerSteps =>
  error instanceof HttpError && error.status < 500 ? "refused" : null;

/** `others` has the steps of each other server by its address. */
export function joinedStep(own: Step, others: ReadonlyMap<string, PeerSteps>): Step {
  const [silent] = [...others].find(([, steps]) => steps === null) ?? [];
  if (silent !== undefined)
    return { ...own, tasks: [], obstacle: { state: "stalled", reason: `The server ${silent} does not respond.` } };
  const parts = [own];
  for (const [address, steps] of others) {
    const reason = `The server ${address} does not say how far it is. It may have an older release.`;
    if (steps === "refused") parts.push({ ...own, obstacle: { state: "unknown", reason } });
    else parts.push(...steps!.filter(({ name }) => name === own.name));
  }
  const obstacles = parts.flatMap(({ obstacle }) => obstacle ?? []);
  return {
    ...own,
    tasks: [...others.values()].includes("refused") ? [] : parts.flatMap(({ tasks }) => tasks),
    stageCount: Math.max(...parts.map(({ stageCount }) => stageCount)),
    obstacle: obstacles.find(({ state }) => state === "stalled") ?? obstacles[0] ?? null,
  };
}

/** Makes a thread speak only for the partitions that it has now. */
export function ownShareOf(thread: ThreadEvidence): TaskEvidence {
  const lastOther = thread.proofs.findLastIndex(({ partitions }) => partitions?.own !== thread.partitionCount);
  return { ...thread, proofs: thread.proofs.slice(lastOther + 1).map(({ partitions, ...proof }) => proof) };
}
