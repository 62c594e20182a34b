// Jobs as steps of pipelines, and the metrics that say up to when their results are complete. Flink has neither.
import type { Clock, Meter } from "@blumfeld/core/base";
import { type Obstacle, Pipelines, type Step } from "@blumfeld/core/freshness";
import { freshnessGauges, lossesOf } from "@blumfeld/service";
import type { JobStatus, Jobs, RunningJob } from "../jobs/jobs.ts";
import { type JobTable, outlineOf } from "./job-tables.ts";

const tablesOf = (job: RunningJob, use: JobTable["use"]): JobTable[] =>
  outlineOf(job)?.tables.filter((table) => table.use === use) ?? [];
const topicsOf = (job: RunningJob, use: JobTable["use"]): string[] =>
  tablesOf(job, use).flatMap(({ topics }) => topics ?? []);
const outputsOf = (job: RunningJob): string[] => tablesOf(job, "write").flatMap(({ name, topics }) => topics ?? name);

/** The jobs whose results should be current. A failed or stopped one counts until a later job has its name or its outputs. */
export function lastingJobs(jobs: Jobs): RunningJob[] {
  const all = jobs.all().filter(({ proofs }) => proofs !== undefined);
  return all.filter((job, at) => {
    if (job.isRunning) return true;
    const isUnfinished = job.isStopped || job.status.state === "FAILED";
    return isUnfinished && !all.slice(at + 1).some((later) => replaces(later, job));
  });
}

function replaces(later: RunningJob, failed: RunningJob): boolean {
  const outputs = outputsOf(later);
  const hasSameName = later.name === failed.name && later.owner === failed.owner;
  return hasSameName || outputsOf(failed).every((output) => outputs.includes(output));
}

/** `statuses`: those of the jobs that the reader may see, without what is not for that reader. */
export function jobSteps(jobs: readonly RunningJob[], statuses: readonly JobStatus[]): Step[] {
  return statuses.map((status) => {
    const job = jobs.find(({ id }) => id === status.id)!;
    const proofs = job.proofs!;
    const { waitReason, ...evidence } = proofs.report();
    return {
      kind: "job",
      name: job.id,
      title: outlineOf(job)?.title,
      reads: [...new Set([...topicsOf(job, "read"), ...proofs.topics])],
      writes: [...new Set(topicsOf(job, "write"))],
      tasks: [{ ...evidence, waitReason: waitReason && job.withoutSecrets(waitReason) }],
      stageCount: 1,
      obstacle: obstacleOf(job, status),
      // A job's notices name the tables that it reads, so they concern all its results.
      losses: lossesOf(status.notices, []),
    };
  });
}

function obstacleOf(
  { definition, isStopped, proofs }: RunningJob,
  { checkpoint, error, state }: JobStatus,
): Obstacle | null {
  if (isStopped) return { state: "paused", reason: "It was stopped with a savepoint, and no job has taken its place." };
  const cause = error?.split("\n")[0];
  if (state === "FAILED") return { state: "stalled", reason: `It has failed: ${cause}` };
  if (state === "RESTARTING") return { state: "stalled", reason: `It restarts after a failure: ${cause}` };
  if (definition.settings.checkpointIntervalMs === 0)
    return { state: "unknown", reason: "It takes no checkpoints. Set 'execution.checkpointing.interval'." };
  if (proofs!.obstacle !== null || error === null || checkpoint.checkpoint > 0) return proofs!.obstacle;
  return { state: "behind", reason: `It has taken no checkpoint since it restarted. Its last failure: ${cause}` };
}

export function declareFreshnessMetrics(meter: Meter, jobs: Jobs, clock: Clock): void {
  meter.collect(async (reading) => {
    const add = freshnessGauges(
      reading.gauge(
        "blumfeld_sql_job_complete_up_to_seconds",
        "Time up to which a job's results are complete, in seconds since 1970.",
      ),
      reading.gauge("blumfeld_sql_job_freshness", "1 for the state of a job's results, such as current or stalled."),
    );
    const lasting = lastingJobs(jobs);
    const statuses = lasting.map(({ status }) => status);
    const pipelines = new Pipelines(jobSteps(lasting, statuses), clock.wallMs());
    for (const { id, name } of lasting) add(pipelines.find("job", id)!, { job_id: id, job_name: name });
  });
}
