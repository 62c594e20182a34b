// A job's folder may have been carried by hand to a standby or a restored cluster that has no record of the job, as
// after a backup of release 0.4. The ids of the topics that the job has read show whether this is such a cluster.
import type { Admin } from "@blumfeld/client";
import { topicIdHash } from "../connectors/kafka/input-gaps.ts";
import { inheritedScript, isFromElsewhere, type JobHome } from "../jobs/job-home.ts";
import type { StoredJob } from "../jobs/jobs.ts";

/** Gives the addresses of this cluster to the jobs that have read the original of one of its topics. */
export async function withCarriedJobsMoved(
  jobs: readonly StoredJob[],
  home: JobHome,
  admin: Pick<Admin, "listTopics" | "describeTopics">,
): Promise<readonly StoredJob[]> {
  const foreign = jobs.filter(({ script }) => isFromElsewhere(script, home));
  if (foreign.length === 0) return jobs;
  const topics = await admin.describeTopics((await admin.listTopics()).map(({ name }) => name));
  const hashes = new Set(topics.flatMap(({ ancestors = [] }) => ancestors.map(({ id }) => topicIdHash(id))));
  const isCarried = (job: StoredJob): boolean =>
    foreign.includes(job) && [...(job.positions?.values() ?? [])].some((value) => hashes.has(value));
  return jobs.map((job) => (isCarried(job) ? { ...job, script: inheritedScript(job.script, home) } : job));
}
