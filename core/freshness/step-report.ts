// How steps travel from a service to whoever joins them into pipelines.
import type { Clock } from "../base/index.ts";
import type { TaskEvidence } from "./evidence.ts";
import type { Step } from "./step.ts";

/** The route at which every service with lasting work responds with a StepReport. */
export const freshnessPath = "/blumfeld/v1/freshness";

export interface StepReport {
  /** The time of the service's clock. */
  readonly nowMs: number;
  readonly steps: readonly Step[];
}

/** Asks a service for its steps, and converts their times to the caller's clock. Null if the response is not a report. */
export async function fetchSteps(clock: Pick<Clock, "wallMs">, ask: () => Promise<unknown>): Promise<Step[] | null> {
  const sentMs = Math.floor(clock.wallMs());
  const { nowMs, steps } = Object(await ask()) as Partial<StepReport>;
  if (typeof nowMs !== "number" || !Array.isArray(steps)) return null;
  // The service has read its clock during the call. If its time fits that, the clocks are taken to agree.
  const agrees = nowMs >= sentMs && nowMs <= clock.wallMs();
  const byMs = agrees ? 0 : sentMs - nowMs;
  return steps.map((step: Step) => ({ ...step, tasks: step.tasks.map((task) => shifted(task, byMs)) }));
}

const shifted = (task: TaskEvidence, byMs: number): TaskEvidence => ({
  ...task,
  startedMs: task.startedMs + byMs,
  movedMs: task.movedMs + byMs,
  proofs: task.proofs.map((proof) => ({ ...proof, timeMs: proof.timeMs + byMs, provenMs: proof.provenMs + byMs })),
});
