// The jobs of the SQL gateway, read through Flink's REST API for jobs.
import type { DataNotice, JobList, JobPage, JobRow, JobState } from "../../contract/index.ts";
import { badRequest } from "../base/console-error.ts";
import { shownNotices } from "../base/notices.ts";
import type { Target } from "../requests/neighbours.ts";
import { type Asked, needed } from "../requests/router.ts";
import { gatewayOf, jobAnswer } from "./gateway.ts";

export interface FlinkJob {
  readonly jid: string;
  readonly name: string;
  readonly state: JobState;
  readonly "start-time": number;
  readonly "end-time": number;
  // Only Blumfeld's gateway sends the fields from here on; Flink's leaves them out.
  readonly title?: string;
  readonly tables?: readonly {
    readonly name: string;
    readonly use: "read" | "write";
    readonly connector: string;
    readonly topics?: readonly string[];
    readonly "topic-pattern"?: string;
    readonly group?: string;
  }[];
  readonly error?: string | null;
  readonly restarts?: number;
  readonly notices?: readonly DataNotice[];
  readonly "checkpoint-time"?: number | null;
  readonly "rows-per-second"?: number;
  readonly "pending-records"?: number | null;
}

interface FlinkJobDetails extends FlinkJob {
  readonly now: number;
  readonly vertices: readonly {
    readonly id: string;
    readonly name: string;
    readonly metrics: { readonly "write-records": number };
    readonly watermark?: number | null;
    readonly "state-records"?: number;
  }[];
  readonly plan: {
    readonly nodes: readonly {
      readonly id: string;
      readonly description: string;
      readonly inputs?: readonly { readonly id: string }[];
    }[];
  };
  // Only Blumfeld's gateway sends the fields from here on; Flink's leaves them out.
  readonly statement?: string;
  readonly watermark?: number | null;
  readonly "state-bytes"?: number;
  readonly checkpoint?: { readonly checkpointedMs: number };
  readonly sources?: readonly {
    readonly table: string;
    readonly rows: number;
    readonly "rows-per-second": number;
    readonly "pending-records": number | null;
  }[];
  readonly dropped?: JobPage["dropped"];
  readonly "changed-values"?: JobPage["changedValues"];
}

/** Flink names a job `insert-into_catalog.database.table`. */
export const titleOf = ({ name, title }: FlinkJob): string =>
  title ?? (name.startsWith("insert-into_") ? `into ${name.slice(12).replace(/[^.,]+\.[^.,]+\./g, "")}` : name);

const rowOf = (job: FlinkJob): JobRow => ({
  id: job.jid,
  name: job.name,
  title: titleOf(job),
  state: job.state,
  startedMs: job["start-time"],
  endedMs: job["end-time"] < 0 ? null : job["end-time"],
});

export async function listedJobs(gateway: Target, signal = new AbortController().signal): Promise<readonly FlinkJob[]> {
  return ((await jobAnswer(gateway, "/jobs/overview", signal)) as { readonly jobs: readonly FlinkJob[] }).jobs;
}

export async function jobList(asked: Asked): Promise<JobList> {
  const jobs = await listedJobs(gatewayOf(asked), asked.signal);
  return { rows: jobs.map(rowOf).sort((one, other) => other.startedMs - one.startedMs) };
}

export async function jobPage(asked: Asked): Promise<JobPage> {
  const id = needed(asked.query, "id");
  if (!/^[0-9a-f]{32}$/.test(id)) throw badRequest(`${id} is not a valid job ID`);
  const job = (await jobAnswer(gatewayOf(asked), `/jobs/${id}`, asked.signal)) as FlinkJobDetails;
  const nodes = new Map(job.plan.nodes.map((node) => [node.id, node]));
  return {
    row: rowOf(job),
    atMs: job.now,
    statement: job.statement ?? null,
    error: job.error ?? null,
    restarts: job.restarts ?? null,
    watermarkMs: job.watermark ?? null,
    stateBytes: job["state-bytes"] ?? null,
    checkpointedMs: job.checkpoint?.checkpointedMs || null,
    steps: job.vertices.map((vertex) => ({
      id: vertex.id,
      name: vertex.name,
      details: detailsOf(nodes.get(vertex.id)?.description ?? ""),
      inputs: nodes.get(vertex.id)?.inputs?.map((input) => input.id) ?? [],
      sent: vertex.metrics["write-records"],
      kept: vertex["state-records"] ?? null,
      watermarkMs: vertex.watermark ?? null,
    })),
    lag: job["pending-records"] ?? null,
    sources: (job.sources ?? []).map((source) => ({
      table: source.table,
      rows: source.rows,
      rowsPerSecond: source["rows-per-second"],
      lag: source["pending-records"],
    })),
    dropped: job.dropped ?? [],
    changedValues: job["changed-values"] ?? [],
    notices: shownNotices(job.notices),
  };
}

/**
 * Returns the text in the parentheses of a step's description, such as `GroupAggregate(groupBy=[city], …)`. Descriptions from Flink's own gateway contain HTML
 * line breaks, which are replaced with spaces.
 */
function detailsOf(description: string): string {
  const text = description.replaceAll("<br/>", " ").trim();
  return /^\w+\((.*)\)$/s.exec(text)?.[1] ?? text;
}
