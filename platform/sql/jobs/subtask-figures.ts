// What each subtask knows about the progress of its job, and how that adds up to the job's status.
import { ApplyChanges } from "../operators/index.ts";
import type { PlanStep, RunnablePlan } from "./runnable-plan.ts";
import type { AwaitedSplit, InputFigures, SourceProgress } from "./source-feed.ts";
import type { SubtaskRun } from "./subtask-run.ts";

export interface SubtaskFigures {
  /** The sources that the subtask reads, by their places in the plan. */
  readonly sources: ReadonlyMap<number, SourceProgress>;
  readonly steps: readonly PlanStep[];
  /** The watermark of each operator. */
  readonly watermarks: readonly number[];
  readonly awaitedSplits: readonly AwaitedSplit[];
  readonly inputs: readonly InputFigures[];
}

export const figuresOf = (plan: RunnablePlan, { awaitedSplits, sources }: SubtaskRun): SubtaskFigures => ({
  awaitedSplits,
  inputs: Array.from(sources.values(), ({ feed }) => feed.figures),
  sources: new Map([...sources].map(([place, { feed }]) => [place, feed.progress])),
  steps: plan.steps?.() ?? [],
  watermarks: plan.operators.filter((each) => !(each instanceof ApplyChanges)).map(({ watermark }) => watermark),
});

/** Adds the figures of another subtask to `sum`, which began with those of the first one. */
export function sumOfFigures(sum: SubtaskFigures, more: SubtaskFigures): SubtaskFigures {
  return {
    awaitedSplits: [...sum.awaitedSplits, ...more.awaitedSplits],
    inputs: [...sum.inputs, ...more.inputs],
    sources: new Map([...sum.sources].map(([place, own]) => [place, sumOfSources(own, more.sources.get(place))])),
    steps: sum.steps.map((own, place) => {
      const { kept, sent, watermark } = more.steps[place]!;
      const lowest = own.watermark === null || watermark === null ? null : lowerOf(own.watermark, watermark);
      return own.parallelism === 1 ? own : { ...own, sent: own.sent + sent, kept: own.kept + kept, watermark: lowest };
    }),
    watermarks: sum.watermarks.map((own, place) => lowerOf(own, more.watermarks[place]!)),
  };
}

function sumOfSources(one: SourceProgress, other: SourceProgress | undefined): SourceProgress {
  if (other === undefined) return one;
  const isKnown = one.pendingRecords !== null && other.pendingRecords !== null;
  return {
    table: one.table,
    rows: one.rows + other.rows,
    rowsPerSecond: one.rowsPerSecond + other.rowsPerSecond,
    pendingRecords: isKnown ? one.pendingRecords + other.pendingRecords : null,
  };
}

/** The lower of two subtasks' watermarks of one operator. A subtask that gives the operator no rows has no watermark, which does not count. */
const lowerOf = (one: number, other: number): number =>
  Math.min(one, other) === Number.NEGATIVE_INFINITY ? Math.max(one, other) : Math.min(one, other);
