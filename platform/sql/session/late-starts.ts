// Finds out, before a job is rebuilt, which of its Kafka topics it would not read from their very first record.
import type { Connectors } from "../connectors/index.ts";
import { ClusterLogin } from "../connectors/kafka/cluster-login.ts";
import type { JobGuard } from "../jobs/job-guard.ts";
import { JobHost, type JobHostOptions } from "../jobs/job-host.ts";
import type { NewJob } from "../jobs/jobs.ts";
import { offsetMarkOf } from "../jobs/offset-mark.ts";
import { inspectingHost } from "../jobs/runnable-plan.ts";

type Ports = Pick<JobHostOptions, "clock" | "logger" | "random" | "timers"> & { readonly connectors: Connectors };

/** `missingTopics` have lost nothing, because the same script or project is going to create them. */
export async function lateStarts(
  job: NewJob,
  guard: JobGuard | undefined,
  ports: Ports,
  missingTopics: readonly string[],
): Promise<string[]> {
  const data = await guard?.admit();
  const login = data ? new ClusterLogin(data) : undefined;
  const { connector: host } = new JobHost({
    ...ports,
    id: "",
    name: job.name,
    timeZone: job.timeZone,
    login: () => login,
    // A job that would refuse its group's offsets must fail here, while the old one still has its state.
    offsetMark: offsetMarkOf(job.plan.createJob(inspectingHost), job.settings),
    print() {},
  });
  const warnings: string[] = [];
  for (const { table } of job.plan.createJob(inspectingHost).sources) {
    const connector = ports.connectors.of(table);
    if (connector.abilities(table).repeats?.readsFromBeginning === false)
      warnings.push(
        `The new job reads only the later changes of ${table.path[2]}, so its result lacks the other rows.`,
      );
    if (connector.name === "postgres-cdc")
      warnings.push(
        `The new job needs another 'slot.name' for ${table.path[2]} than the old job, or it waits for that one.`,
      );
    if (
      table.table.options
        .get("topic")
        ?.split(";")
        .some((topic) => missingTopics.includes(topic))
    )
      continue;
    const starts = await connector.source?.(table, [], host).findStarts?.(() => null, null);
    const late = [...(starts ?? [])].filter(([, offset]) => offset > 0);
    const [split, offset] = late[0] ?? [];
    if (split !== undefined)
      warnings.push(
        `The new job reads ${table.path[2]} only from offset ${offset} of ${split}${late.length > 1 ? `, and likewise in ${late.length - 1} more` : ""}. Its result lacks the earlier records, which were deleted or are skipped by 'scan.startup.mode'.`,
      );
  }
  return warnings;
}
