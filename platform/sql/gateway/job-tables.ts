// What the gateway tells about the tables of a job, so that a console can say who reads and writes a topic. Of a
// table's options only the topics and the group are told, since the others may hold passwords.
import { isDefault, pathText } from "../catalog/catalogs.ts";
import type { ConnectedTable } from "../connectors/connector.ts";
import type { Jobs, RunningJob } from "../jobs/jobs.ts";
import type { NewJob } from "../jobs/new-job.ts";
import { readFieldsOf } from "../jobs/read-fields.ts";
import { inspectingHost } from "../jobs/runnable-plan.ts";
import { readJobScript } from "../jobs/stored-script.ts";
import { projectOf } from "../session/applied-step.ts";

export interface JobTable {
  readonly name: string;
  readonly use: "read" | "write";
  readonly connector: string;
  /** Only Kafka's tables have these three. */
  readonly topics?: readonly string[];
  readonly "topic-pattern"?: string;
  readonly group?: string;
}

export interface JobOutline {
  /** The job's `pipeline.name`, or else the tables that it reads and writes, such as `orders → revenue`. */
  readonly title: string;
  readonly tables: readonly JobTable[];
}

const outlines = new WeakMap<RunningJob, JobOutline>();
const readFields = new WeakMap<RunningJob, Record<string, string[]>>();
const settings = new WeakMap<RunningJob, NewJob["settings"]>();

/** From now on, notes the outline of each job that is started or resumed. A running job does not show its plan. */
export function noteOutlines(
  jobs: Jobs,
  onStarted?: (job: RunningJob, tables: readonly ConnectedTable[]) => void,
): void {
  const start = jobs.start.bind(jobs);
  jobs.start = (job, stored) => {
    const { connected, ...outline } = outlineFrom(job);
    const running = start(job, stored);
    outlines.set(running, outline);
    settings.set(running, job.settings);
    onStarted?.(running, connected);
    return running;
  };
}

export const outlineOf = (job: RunningJob | null): JobOutline | undefined => (job ? outlines.get(job) : undefined);
export const settingsOf = (job: RunningJob | null) => (job ? settings.get(job) : undefined);

/** What a project's plan has to know of a job that may not be in its scripts. */
export function originOf(job: RunningJob | null) {
  if (!job?.definition.script || job.status.endedMs !== null) return undefined;
  const { definition } = job;
  if (!readFields.has(job)) readFields.set(job, readFieldsOf(definition.plan.createJob(inspectingHost).sources));
  const path = readJobScript(definition.script).materialized?.path;
  return {
    project: projectOf(definition),
    "materialized-table": path && pathText(isDefault(path) ? path.slice(2) : path),
    "read-fields": readFields.get(job),
  };
}

const tablesOf = (job: RunningJob, use: JobTable["use"]): JobTable[] =>
  outlineOf(job)?.tables.filter((table) => table.use === use) ?? [];
export const topicsOf = (job: RunningJob, use: JobTable["use"]): string[] =>
  tablesOf(job, use).flatMap(({ topics }) => topics ?? []);
const outputsIn = (tables: readonly JobTable[]): string[] =>
  tables.filter(({ use }) => use === "write").flatMap(({ name, topics }) => topics ?? name);
export const outputsOf = (job: RunningJob): string[] => outputsIn(outlineOf(job)?.tables ?? []);
export const plannedOutputsOf = (job: NewJob): string[] => outputsIn(outlineFrom(job).tables);

function outlineFrom({
  name,
  plan,
  statement,
  writerName = name,
}: NewJob): JobOutline & { readonly connected: readonly ConnectedTable[] } {
  const lookedUp: ConnectedTable[] = [];
  const { sinks, sources } = plan.createJob({
    ...inspectingHost,
    openLookUp(table) {
      lookedUp.push(table);
      return () => {};
    },
  });
  const read = [...sources.map(({ table }) => table), ...lookedUp];
  const written = sinks.flatMap(({ table }) => table ?? []);
  const tables = [...read.map((table) => tableOf(table, "read")), ...written.map((table) => tableOf(table, "write"))];
  const names = (use: JobTable["use"]): string =>
    [...new Set(tables.flatMap((table) => (table.use === use ? table.name : [])))].join(", ");
  // A job without `pipeline.name` is named by the beginning of its statement.
  const isNamed = writerName !== statement.replace(/\s+/g, " ").slice(0, 60);
  return {
    title: isNamed ? name : `${names("read") || "values"} → ${names("write") || "a client"}`,
    tables,
    connected: [...read, ...written],
  };
}

function tableOf({ path, table: { options } }: ConnectedTable, use: JobTable["use"]): JobTable {
  const table = { name: path[2], use, connector: options.get("connector") ?? "" };
  if (!/^(upsert-)?kafka$/.test(table.connector)) return table;
  const pattern = options.get("topic-pattern");
  const group = options.get("properties.group.id");
  const topics = (options.get("topic") ?? "").split(";").flatMap((topic) => topic.trim() || []);
  return { ...table, topics, ...(pattern && { "topic-pattern": pattern }), ...(group && { group }) };
}
