// The table with which `blum start --restore` ends: the connectors, jobs, queries and lake tables that run again.
import { errorMessage, sleep } from "@blumfeld/core/base";
import { systemClock, systemTimers } from "@blumfeld/host/process";
import type { Output } from "@blumfeld/operations/freshness/freshness-findings";
import type { RestorePlan } from "@blumfeld/standby/restore";
import { type ConnectionFlags, withAdmin } from "@blumfeld/terminal/connection/connection";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { textTable } from "@blumfeld/terminal/text-table";
import { withProgress } from "../base/progress-bar.ts";
import { findingLine } from "../diagnosis/sample-output.ts";
import { checkWork, type WorkReport } from "../diagnosis/work-findings.ts";
import { freshnessColumn } from "../freshness/freshness-text.ts";

export interface RestoredCluster {
  readonly plan: Pick<RestorePlan, "topics">;
  /** The names of the services that run beside the broker. */
  readonly started: readonly string[];
  readonly signal: AbortSignal;
}

const waitMsMax = 30_000;
const pauseMs = 2_000;
const topicsOfServices = {
  registry: /^_schemas$/,
  catalog: /^_catalog$/,
  connect: /^connect-configs$/,
  mqtt: /^_mqtt_/,
  sql: /^_sql_/,
  ksql: /^_confluent-ksql-/,
};

const isSettled = ({ freshness }: Output): boolean => ["current", "paused", "incomplete"].includes(freshness.state);

/** Waits until the work has proven itself, or for 30 s. A failure here is no reason to stop the restored cluster. */
export async function showRestoredWork(io: CliIo, flags: ConnectionFlags, cluster: RestoredCluster): Promise<void> {
  const { plan, signal, started } = cluster;
  const notStarted = Object.entries(topicsOfServices)
    .filter(([service, pattern]) => !started.includes(service) && plan.topics.some(({ name }) => pattern.test(name)))
    .map(([service]) => service);
  try {
    const work = started.length === 0 ? { findings: [], outputs: [] } : await settledWork(io, flags, signal);
    if (!signal.aborted) report(io, flags, { restored: true, ...work, notStarted }, () => workText(work, notStarted));
  } catch (error) {
    if (!signal.aborted)
      io.error(`It is not known what runs again: ${plainText(errorMessage(error))}. Ask \`blum doctor\`.\n`);
  }
}

function settledWork(io: CliIo, flags: ConnectionFlags, signal: AbortSignal): Promise<WorkReport> {
  const untilMs = systemClock.monotonicMs() + waitMsMax;
  return withAdmin(io, flags, (admin) =>
    withProgress(io, "waiting for the restored work", async (show) => {
      let work: WorkReport = { findings: [], outputs: [] };
      // A service that is ready may still be loading its work, so two looks in a row must agree.
      for (let settledCount = -1; !signal.aborted; await sleep(systemTimers, pauseMs, signal)) {
        work = await checkWork(io, flags, admin);
        const isQuiet = work.findings.every(({ level }) => level !== "problem") && work.outputs.every(isSettled);
        if ((isQuiet && settledCount === work.outputs.length) || systemClock.monotonicMs() >= untilMs) break;
        settledCount = work.outputs.filter(isSettled).length;
        show(settledCount, work.outputs.length);
      }
      return work;
    }),
  );
}

export function workText({ findings, outputs }: WorkReport, notStarted: readonly string[]): string {
  const table = textTable<Output>(
    [
      { title: "KIND", cell: ({ kind }) => kind },
      { title: "NAME", cell: ({ name, title }) => title ?? name },
      { title: "STATE", cell: ({ freshness }) => freshness.state },
      freshnessColumn,
    ],
    outputs,
  );
  const currentCount = outputs.filter(({ freshness }) => freshness.isCurrent).length;
  const summary =
    outputs.length === 0
      ? "no connector, job or query runs"
      : `${currentCount} of ${outputs.length} outputs are current`;
  return [
    outputs.length === 0 ? "" : `\n${table}`,
    ...findings.filter(({ level }) => level !== "ok").map(findingLine),
    notStarted.length === 0
      ? ""
      : `The backup also has data of services that were not started. Name them in --with: ${notStarted.join()}.\n`,
    `The restore is done, and ${summary}.\n`,
  ].join("");
}
