// The state of a connector that feeds the lake. A table is stale if its source stands still, however well its sink runs.
import type { ShownStatus } from "@blumfeld/connect/client";

export interface SourceState {
  readonly connector: string;
  /** One of Connect's states, or WAITING for another system, or MISSING on this worker. */
  readonly state: string;
  readonly problem: string | null;
}

/** Connect has no state for a task that waits. It is RUNNING, and its trace begins like this. */
const waitingTrace = /^(Waits|Has waited) for the other system/;

export function sourceStateOf(connector: string, status: ShownStatus | undefined): SourceState {
  if (status === undefined) return { connector, state: "MISSING", problem: null };
  const parts = [status.connector, ...status.tasks];
  const stopped = parts.find(({ state }) => state !== "RUNNING");
  const part = stopped ?? parts.find(({ trace }) => waitingTrace.test(trace ?? ""));
  if (part === undefined)
    return { connector, state: status.tasks.length > 0 ? "RUNNING" : "UNASSIGNED", problem: null };
  return { connector, state: stopped?.state ?? "WAITING", problem: part.trace?.split("\n")[0] ?? null };
}

export const stalledOf = (sources: readonly SourceState[]): SourceState[] =>
  sources.filter(({ state }) => state !== "RUNNING");

export function stalledText({ connector, problem, state }: SourceState): string {
  const reason = problem ?? `see blum connector status ${connector}`;
  return `no changes arrive, because the source ${connector} is ${state}: ${reason}`;
}
