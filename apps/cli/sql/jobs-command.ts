// `blum sql jobs`: lists the jobs of a SQL gateway with their rates, lag, watermarks and state sizes.

import type { Pipelines } from "@blumfeld/core/freshness";
import { type ListedJob, listJobs } from "@blumfeld/sql/client";
import { bytesText } from "@blumfeld/terminal/bytes-text";
import type { ConnectionFlags } from "@blumfeld/terminal/connection/connection";
import { profileOption } from "@blumfeld/terminal/connection/connection";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { type Column, textTable } from "@blumfeld/terminal/text-table";
import { Command } from "commander";
import { exitIfNoticed, named, noticesText } from "../base/notice-text.ts";
import { freshnessColumn, guaranteeColumn, heldBackLines } from "../freshness/freshness-text.ts";
import { surveyPipelines } from "../freshness/survey-pipelines.ts";
import { gatewayDefault, gatewayOf, gatewayVariable } from "./gateway-address.ts";
import { counted } from "./result-text.ts";

interface JobsFlags extends ConnectionFlags {
  readonly gateway?: string;
}

const rowOf = (job: ListedJob, pipelines: Pipelines) => ({
  id: job.jid,
  name: job.name,
  state: job.state,
  startedMs: job["start-time"],
  rowsPerSecond: job["rows-per-second"] ?? null,
  pendingRecords: job["pending-records"] ?? null,
  watermarkMs: job.watermark ?? null,
  stateRecords: job["state-records"] ?? null,
  stateBytes: job["state-bytes"] ?? null,
  notices: job.notices ?? [],
  error: job.error ?? null,
  restarts: job.restarts ?? 0,
  freshness: pipelines.find("job", job.jid),
});

/** A job that fails again and again is RUNNING between its failures, so its state does not show them. */
function errorsText(rows: readonly ReturnType<typeof rowOf>[]): string {
  const lines = rows.flatMap(({ error, id, restarts, state }) => {
    const first = state === "RESTARTING" ? "is not running" : "has failed";
    const what = restarts === 0 ? first : `has had ${counted(restarts, "restart")}, the last one after this error`;
    return error === null ? [] : `${id} ${what}: ${plainText(error)}\n`;
  });
  return lines.length === 0 ? "" : `\n${lines.join("")}`;
}

const shown = (figure: number | null, text: (figure: number) => string = String): string =>
  figure === null ? "-" : text(figure);

/** A watermark is any BIGINT, so it may be beyond the years that a date can have. It is then shown as a number. */
const timeText = (ms: number): string => new Date(ms).toJSON() ?? `${ms}`;

const columns: readonly Column<ReturnType<typeof rowOf>>[] = [
  { title: "JOB", cell: ({ id }) => id },
  { title: "STATE", cell: ({ state }) => state },
  { title: "ROWS/S", align: "right", cell: (job) => shown(job.rowsPerSecond, (rate) => rate.toFixed(1)) },
  { title: "LAG", align: "right", cell: (job) => shown(job.pendingRecords) },
  { title: "WATERMARK", cell: (job) => shown(job.watermarkMs, timeText) },
  { title: "STATE RECORDS", align: "right", cell: (job) => shown(job.stateRecords) },
  { title: "STATE SIZE", align: "right", cell: (job) => shown(job.stateBytes, bytesText) },
  freshnessColumn,
  guaranteeColumn,
  { title: "NAME", cell: ({ name }) => name },
];

export function createJobsCommand(io: CliIo): Command {
  return (
    new Command("jobs")
      .description("List the jobs of a SQL gateway, with their rates, lag, watermarks and state sizes.")
      .option("--gateway <url>", `the SQL gateway ($${gatewayVariable}; default ${gatewayDefault})`)
      .addOption(profileOption())
      .option("--json", "print the result as JSON")
      // `sql` has these options too, and commander gives their values to it. So read the options of both commands.
      .action((_flags: JobsFlags, command: Command) => run(io, command.optsWithGlobals<JobsFlags>()))
  );
}

async function run(io: CliIo, flags: JobsFlags): Promise<void> {
  const gateway = await gatewayOf(io, flags);
  const jobs = await listJobs(gateway);
  const pipelines = await surveyPipelines(io, flags, "sql", gateway);
  const rows = jobs.map((job) => rowOf(job, pipelines));
  const heldBack = heldBackLines(rows.map(({ freshness, id }) => ({ kind: "job", name: id, freshness })));
  const notices = rows.flatMap((row) => named(row.id, row.notices));
  report(io, flags, rows, () =>
    rows.length === 0
      ? `${gateway.url} has no jobs.\n`
      : textTable(columns, rows) + errorsText(rows) + heldBack + noticesText(notices),
  );
  exitIfNoticed(notices);
}
