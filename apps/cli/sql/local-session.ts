// A session of the SQL shell whose statements run in this process. They read and write the tables of a Kafka cluster, and any other table that CREATE TABLE
// names.

import { connectors } from "@blumfeld/connectors";
import { settledOrAborted } from "@blumfeld/core/base";
import { FileDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import type { RegistryConnection } from "@blumfeld/registry/client";
import { type Execution, type ResultChange, resultJsonWriter, SqlEngine } from "@blumfeld/sql/session";
import { parseScript, SqlError } from "@blumfeld/sql/syntax";
import { printerOf, sessionZone } from "@blumfeld/sql/values";
import { colors } from "@blumfeld/terminal/colors";
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { jobFailure } from "./job-failure.ts";
import { privateWarningsOf, storageAdviceOf } from "./lasting-effects.ts";
import { type ShellSession, type ShownDrop, type ShownKind, type ShownPage, shownColumn } from "./shell-session.ts";

const kinds: readonly ShownKind[] = ["+I", "-U", "+U", "-D"];
const pageRowsMax = 1_000;
const pageWaitMs = 1_000;

export interface LocalSessionOptions {
  readonly settings: ReadonlyMap<string, string>;
  /** The settings of Kafka's clients for tables whose options name no cluster. */
  readonly cluster: Readonly<Record<string, string>>;
  /** The Schema Registry for tables whose options name none. Undefined: the user has not named one. */
  readonly registry?: RegistryConnection | undefined;
  /** The folder where tables and views are stored. Undefined: they end with the session. */
  readonly catalog?: string | undefined;
}

function withAdvice(error: unknown, statement: string): unknown {
  if (!(error instanceof SqlError) || !error.message.includes("has no option 'connector'")) return error;
  const advice = storageAdviceOf(parseScript(statement)[0]!);
  return advice === null ? error : new SqlError("validate", `${error.message}. ${advice}`);
}

export function openLocalSession(
  io: CliIo,
  { catalog, cluster, registry, settings }: LocalSessionOptions,
): ShellSession {
  const engine = new SqlEngine({
    ofConnect: connectors,
    directory: null,
    disk: new FileDisk(),
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    logger: silentLogger,
    print: (line) => io.out(`${line}\n`),
    // Without this warning, a job whose database is away would try again forever, and look like one that waits for rows.
    onRestart: (message, delayMs) =>
      io.error(
        `${colors.yellow("Warning:")} a job has failed, and starts again in ${(delayMs / 1000).toFixed(1)} s: ${plainText(message)}\n`,
      ),
    onWarning: (message) => io.error(`${colors.yellow("Warning:")} ${plainText(message)}\n`),
    cluster,
    ...(catalog === undefined ? {} : { catalogDirectory: catalog }),
    ...(registry === undefined ? {} : { registry }),
  });
  const runner = engine.openSession(settings);
  const pageOf = (execution: Execution, changes: readonly ResultChange[], hasJsonCells: boolean): ShownPage => {
    const zone = sessionZone(runner.settings);
    const printers = execution.columns.map(({ type }) =>
      hasJsonCells ? resultJsonWriter(type) : printerOf(type, { zone, isResult: true }),
    );
    return {
      columns: execution.columns.map(({ name, type }) => shownColumn(name, type.kind)),
      isQuery: execution.isQuery,
      hasChanges: execution.hasChanges,
      hasContent: execution.hasContent,
      jobId: execution.jobId,
      rows: changes.map(({ kind, row }) => ({
        kind: kinds[kind]!,
        cells: row.map((value, i) => (value === null ? null : printers[i]!(value))),
      })),
    };
  };
  /** How many rows and values `takeDropped` has returned, by job and reason. */
  const takenCounts = new Map<string, number>();
  const untold = (jobId: string, counted: ShownDrop): ShownDrop[] => {
    const key = `${jobId} ${counted.what} ${counted.reason}`;
    const count = counted.count - (takenCounts.get(key) ?? 0);
    takenCounts.set(key, counted.count);
    return count === 0 ? [] : [{ ...counted, count }];
  };
  /** Throws the error again; as one sentence if a job has failed with it. */
  const explain = (error: unknown): never => {
    if (error instanceof Error && engine.jobs.all().some(({ status }) => status.error === error.message))
      throw jobFailure(error);
    throw error;
  };
  /** All other jobs write into tables. Their ids cannot be noted here: with `table.dml-sync`, an INSERT returns only when its job has ended. */
  const queryJobIds = new Set<string>();
  return {
    async *run(statement, hasJsonCells = false) {
      const execution = await runner
        .execute(statement)
        .catch((error: unknown) => explain(withAdvice(error, statement)));
      const ownWarnings = execution.jobId === null ? parseScript(statement).flatMap(privateWarningsOf) : [];
      if (execution.isQuery && execution.jobId !== null) queryJobIds.add(execution.jobId);
      try {
        for (;;) {
          const changes = await execution.take(pageRowsMax, pageWaitMs).catch(explain);
          const page = pageOf(execution, changes ?? [], hasJsonCells);
          yield { ...page, warnings: [...(execution.warnings ?? []), ...ownWarnings] };
          if (changes === null) return;
        }
      } finally {
        await execution.close();
      }
    },
    /** Waits until all INSERT jobs have ended, or until the signal aborts: the jobs run in this process and would end with it. */
    async finish(signal, failureOf) {
      for (const job of engine.jobs.all())
        await settledOrAborted(job.done, signal).catch((error: unknown) =>
          explain(failureOf(job.status.statement, error)),
        );
    },
    isBatch: () => runner.settings.get("execution.runtime-mode")?.toLowerCase() === "batch",
    keyedTopics: () =>
      [...runner.session.state.catalogs.topics.found]
        .filter(([, { description }]) => description?.definition?.writer === "sql")
        .map(([name]) => name.replace(/\$(records|rows)$/, "")),
    takeDropped: () =>
      engine.jobs
        .all()
        .flatMap(({ id, status }) => [
          ...status.dropped.flatMap((counted) => untold(id, { ...counted, what: "rows" })),
          ...status.changedValues.flatMap((counted) => untold(id, { ...counted, what: "values" })),
        ]),
    writingJobCount: () =>
      engine.jobs.all().filter(({ id, status }) => !queryJobIds.has(id) && status.endedMs === null).length,
    async close() {
      await runner.close();
      await engine.close();
    },
  };
}
