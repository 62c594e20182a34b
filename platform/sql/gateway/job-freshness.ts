// Jobs as steps of pipelines, and the metrics that say up to when their results are complete. Flink has neither.
import type { Clock, Meter } from "@blumfeld/core/base";
import { type Obstacle, Pipelines, type Step } from "@blumfeld/core/freshness";
import { freshnessGauges, lossesOf } from "@blumfeld/service";
import { heldBackSubject } from "../jobs/job-notices.ts";
import type { JobStatus, RunningJob } from "../jobs/jobs.ts";
import { absentJobStep, type ExpectedJobs, obstacles } from "./expected-jobs.ts";
import { outlineOf, topicsOf } from "./job-tables.ts";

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
      guarantee: job.guarantee,
    };
  });
}

function obstacleOf(
  { definition, isStopped, proofs }: RunningJob,
  { checkpoint, error, notices, state }: JobStatus,
): Obstacle | null {
  if (isStopped) return obstacles.stopped;
  if (state === "SUSPENDED")
    return { state: "paused", reason: "It is suspended. ALTER MATERIALIZED TABLE … RESUME continues it." };
  const cause = error?.split("\n")[0];
  if (state === "FAILED") return { state: "stalled", reason: `It has failed: ${cause}` };
  if (state === "RESTARTING" && notices.some(({ subject }) => subject === heldBackSubject))
    return { state: "stalled", reason: `It waits until its notice ${heldBackSubject} is dismissed.` };
  if (state === "RESTARTING") return { state: "stalled", reason: `It restarts after a failure: ${cause}` };
  if (definition.settings.checkpointIntervalMs === 0)
    return { state: "unknown", reason: "It takes no checkpoints. Set 'execution.checkpointing.interval'." };
  if (proofs!.obstacle !== null || error === null || checkpoint.checkpoint > 0) return proofs!.obstacle;
  return { state: "behind", reason: `It has taken no checkpoint since it restarted. Its last failure: ${cause}` };
}

export function declareFreshnessMetrics(meter: Meter, jobs: ExpectedJobs, clock: Clock): void {
  meter.collect(async (reading) => {
    const add = freshnessGauges(
      reading.gauge(
        "blumfeld_sql_job_complete_up_to_seconds",
        "Time up to which a job's results are complete, in seconds since 1970.",
      ),
      reading.gauge("blumfeld_sql_job_freshness", "1 for the state of a job's results, such as current or stalled."),
    );
    const lasting = jobs.present();
    const absent = jobs.absent();
    const statuses = lasting.map(({ status }) => status);
    const pipelines = new Pipelines([...jobSteps(lasting, statuses), ...absent.map(absentJobStep)], clock.wallMs());
    for (const { id, name } of [...lasting, ...absent]) add(pipelines.find("job", id)!, { job_id: id, job_name: name });
  });
}
