// Replaces a job in place so that a crash at any moment leaves exactly one job, with the state:
//
//   1. The old job halts at a checkpoint, and stays stored.
//   2. The new job stores a copy of that state, and a script that names the old job. It does not run yet.
//   3. The old job retires, which commits the replacement. The new job runs.
//
// A process that finds both jobs discards the new one, which has done nothing.
import type { NewJob } from "./new-job.ts";
import type { RunningJob } from "./running-job.ts";
import { changedScript, readJobScript } from "./stored-script.ts";

interface JobStarter {
  start(job: NewJob, stored?: string): RunningJob;
  isStored(id: string): boolean;
}

export function replacedIdIn(script: string): string | undefined {
  if (!script.includes('"replacedId"')) return undefined;
  return readJobScript(script).replacedId;
}

/** Takes steps 2 and 3. If they fail, the old job resumes, provided that it is stored. */
export async function replaceJob(jobs: JobStarter, old: RunningJob, wanted: NewJob): Promise<RunningJob> {
  const script = changedScript(wanted.script, { replacedId: old.id });
  let job: RunningJob | undefined;
  try {
    await new Promise<void>((resolve, reject) => {
      job = jobs.start({ ...wanted, script, onStored: () => old.retire().then(resolve) });
      job.done.then(() => reject(new Error("The new job was ended before it had taken over.")), reject);
    });
    return job!;
  } catch (error) {
    const isLeaving = !old.isRunning || job?.status.state === "SUSPENDED";
    if (isLeaving) throw error;
    if (jobs.isStored(old.id)) {
      await old.abandon();
      jobs.start({ ...old.definition, results: null }, old.id);
    } else await old.cancel();
    throw error;
  }
}
