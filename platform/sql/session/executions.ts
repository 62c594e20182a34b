// Creates `Execution` objects, from which a program reads the result of a statement. Either the rows are known from the start, or a job computes them.

import type { RunningJob } from "../jobs/jobs.ts";
import { rowKinds } from "../operators/index.ts";
import { stringType } from "../types/make.ts";
import type { Row } from "../values/value.ts";
import type { Execution, ResultChange } from "./execution.ts";
import type { ResultColumn, SessionPlan, SessionQueryPlan } from "./result.ts";
import type { ResultSink } from "./result-sink.ts";

export function fixedExecution(
  columns: readonly ResultColumn[],
  rows: readonly Row[],
  options: Partial<Execution> = {},
): Execution {
  let left: readonly ResultChange[] | null = rows.map((row) => ({ kind: rowKinds.insert, row }));
  return {
    columns,
    isQuery: false,
    hasChanges: false,
    hasContent: true,
    jobId: null,
    take(countMax) {
      const taken = left;
      const rest = taken?.slice(countMax) ?? [];
      left = rest.length === 0 ? null : rest;
      return Promise.resolve(taken?.slice(0, countMax) ?? null);
    },
    close: () => Promise.resolve(),
    ...options,
  };
}

/** The result of a statement that has no rows to return: a single row with the text OK. */
export const doneExecution = (): Execution =>
  fixedExecution([{ name: "result", type: stringType }], [["OK"]], { hasContent: false });

/** The result of INSERT: its only row has the id of the job that writes. */
export const jobExecution = (job: RunningJob, { warnings = [] }: SessionPlan): Execution =>
  fixedExecution([{ name: "job id", type: stringType }], [[job.id]], { jobId: job.id, warnings });

export function queryExecution(
  plan: SessionQueryPlan,
  job: RunningJob,
  sink: ResultSink,
  wait: (ms: number) => Promise<void>,
): Execution {
  let hasEnded = false;
  const ended = job.done.then(
    () => {
      hasEnded = true;
    },
    () => {
      hasEnded = true;
    },
  );
  return {
    columns: plan.columns,
    isQuery: true,
    hasChanges: !plan.isInsertOnly,
    hasContent: true,
    jobId: job.id,
    warnings: plan.warnings ?? [],
    async take(countMax, waitMs) {
      await Promise.race([sink.changed(), ended, wait(waitMs)]);
      const changes = sink.take(countMax);
      if (changes.length > 0 || !hasEnded) return changes;
      // If the job has failed, this throws its error.
      await job.done;
      return null;
    },
    close: () => job.cancel(),
  };
}
