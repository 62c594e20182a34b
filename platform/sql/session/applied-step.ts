// What each statement of an applied script returns for its job, and how that job gets the name of its project.
import { isRefusal } from "../jobs/job-guard.ts";
import type { NewJob, RunningJob } from "../jobs/jobs.ts";
import { readFieldsOf } from "../jobs/read-fields.ts";
import { inspectingHost } from "../jobs/runnable-plan.ts";
import { changedScript, readJobScript } from "../jobs/stored-script.ts";
import { stringType } from "../types/make.ts";
import { projectSetting } from "./apply-mode.ts";
import type { Execution } from "./execution.ts";
import { fixedExecution } from "./executions.ts";
import type { SessionGuard } from "./session-guard.ts";

export interface AppliedStep {
  readonly title: string;
  readonly action: string;
  readonly id: string | undefined;
  readonly outdatedId?: string | undefined;
  readonly reason: string | null;
  /** What the user has to accept. */
  readonly warnings: readonly string[];
  /** What the user only has to know. */
  readonly notes: readonly string[];
}

const columnNames = ["job", "action", "job id", "outdated job id", "reason", "warnings"];

export function stepExecution(job: NewJob, step: AppliedStep): Execution {
  const { action, id = null, notes, outdatedId = null, reason, title, warnings } = step;
  const row = [title, action, id, outdatedId, reason, warnings.join("\n")];
  // Only a project's plan has a use for these.
  const fields =
    projectOf(job) === undefined ? [] : [JSON.stringify(readFieldsOf(job.plan.createJob(inspectingHost).sources))];
  const columns = [...columnNames, ...fields.map(() => "read fields")].map((name) => ({ name, type: stringType }));
  return { ...fixedExecution(columns, [[...row, ...fields]]), warnings: notes };
}

/** The project that declares a job. Undefined if it was started in another way. */
export const projectOf = ({ script }: Pick<NewJob, "script">): string | undefined =>
  readJobScript(script).settings[projectSetting];

/**
 * Gives a job that stays as it is the project of the wanted one, and the hashes of its functions' files if an earlier
 * release has stored none. Does nothing if the user may not change the job.
 */
export async function completeScript(job: RunningJob, wanted: NewJob, guard: SessionGuard | undefined): Promise<void> {
  const { script } = job.definition;
  const { functionFiles = readJobScript(wanted.script).functionFiles, settings } = readJobScript(script);
  const project = projectOf(wanted);
  const completed = changedScript(script, {
    functionFiles,
    settings: { ...settings, ...(project && { [projectSetting]: project }) },
  });
  if (completed === script || job.status.endedMs !== null) return;
  try {
    await guard?.mayReplace(job);
  } catch (error) {
    if (isRefusal(error)) return;
    throw error;
  }
  await job.redefine(completed);
}
