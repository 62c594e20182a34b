// Finds out, before a job is rebuilt, which of its Kafka topics it would not read from their very first record.
import type { ConnectedTable } from "../connectors/connector.ts";
import type { Connectors } from "../connectors/index.ts";
import { ClusterLogin } from "../connectors/kafka/cluster-login.ts";
import type { JobGuard } from "../jobs/job-guard.ts";
import { JobHost, type JobHostOptions } from "../jobs/job-host.ts";
import type { NewJob } from "../jobs/jobs.ts";
import { offsetMarkOf } from "../jobs/offset-mark.ts";
import { readFieldsOf } from "../jobs/read-fields.ts";
import { inspectingHost } from "../jobs/runnable-plan.ts";

type Ports = Pick<JobHostOptions, "clock" | "logger" | "random" | "timers"> & { readonly connectors: Connectors };

/** Null if the table has no other topics. */
function withoutTopics(connected: ConnectedTable, topics: readonly string[]): ConnectedTable | null {
  const { table } = connected;
  const rest = table.options
    .get("topic")
    ?.split(";")
    .filter((topic) => !topics.includes(topic.trim()));
  if (rest === undefined) return connected;
  const options = new Map(table.options).set("topic", rest.join(";"));
  return rest.length === 0 ? null : { ...connected, table: { ...table, options } };
}

/** Warns of the missing topics that the former jobs have read. */
export function deletedInput(former: readonly Pick<NewJob, "plan">[], missingTopics: readonly string[]): string[] {
  const read = former.flatMap(({ plan }) => Object.keys(readFieldsOf(plan.createJob(inspectingHost).sources)));
  return missingTopics
    .filter((topic) => read.includes(topic))
    .map((topic) => `The topic ${topic} has been deleted, so the new job's result lacks the records that it had.`);
}

/** `missingTopics` are skipped, because the same script or project is going to create them. */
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
    const existing = withoutTopics(table, missingTopics);
    if (existing === null) continue;
    const starts = await connector.source?.(existing, [], host).findStarts?.(() => null, null);
    const late = [...(starts ?? [])].filter(([, offset]) => offset > 0);
    const [split, offset] = late[0] ?? [];
    if (split !== undefined)
      warnings.push(
        `The new job reads ${table.path[2]} only from offset ${offset} of ${split}${late.length > 1 ? `, and likewise in ${late.length - 1} more` : ""}. Its result lacks the earlier records, which were deleted or are skipped by 'scan.startup.mode'.`,
      );
  }
  return warnings;
}
