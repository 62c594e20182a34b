// The state of a connector that feeds the lake. A table is stale if its source stands still, however well its sink runs.
import { type KeptLog, type ShownStatus, waitReasonOf } from "@blumfeld/connect/client";

export interface SourceState {
  readonly connector: string;
  /** One of Connect's states, or WAITING for another system, or MISSING on this worker. */
  readonly state: string;
  readonly problem: string | null;
  readonly keptLog?: KeptLog;
}

export function sourceStateOf(connector: string, status: ShownStatus | undefined): SourceState {
  if (status === undefined) return { connector, state: "MISSING", problem: null };
  const parts = [status.connector, ...status.tasks];
  const stopped = parts.find(({ state }) => state !== "RUNNING");
  if (stopped !== undefined) return { connector, state: stopped.state, problem: stopped.trace?.split("\n")[0] ?? null };
  if (status.tasks.length === 0) return { connector, state: "UNASSIGNED", problem: null };
  const problem = waitReasonOf(status.tasks);
  return { connector, state: problem === null ? "RUNNING" : "WAITING", problem };
}

export const stalledOf = (sources: readonly SourceState[]): SourceState[] =>
  sources.filter(({ state }) => state !== "RUNNING");

export function stalledText({ connector, problem, state }: SourceState): string {
  const reason = problem ?? `see blum connector status ${connector}`;
  return `no changes arrive, because the source ${connector} is ${state}: ${reason}`;
}
