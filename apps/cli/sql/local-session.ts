// A session of the SQL shell whose statements run in this process. They read and write the tables of a Kafka cluster, and any other table that CREATE TABLE
// names.
import { connectors } from "@blumfeld/connectors";
import { FileDisk } from "@blumfeld/host/disk";
import { silentLogger } from "@blumfeld/host/logging";
import { systemClock, systemRandom, systemTimers } from "@blumfeld/host/process";
import type { RegistryConnection } from "@blumfeld/registry/client";
import { type Execution, type ResultChange, SqlEngine } from "@blumfeld/sql/session";
import { printerOf, timeZone, utc } from "@blumfeld/sql/values";
import type { CliIo } from "../base/io.ts";
import { type ShellSession, type ShownKind, type ShownPage, shownColumn } from "./shell-session.ts";

const kinds: readonly ShownKind[] = ["+I", "-U", "+U", "-D"];
const pageRowsMax = 1_000;
const pageWaitMs = 1_000;

export interface LocalSessionOptions {
  readonly settings: ReadonlyMap<string, string>;
  /** The settings of Kafka's clients for tables whose options name no cluster. */
  readonly cluster: Readonly<Record<string, string>>;
  /** The Schema Registry for tables whose options name none. Undefined: the user has not named one. */
  readonly registry?: RegistryConnection | undefined;
}

export function openLocalSession(io: CliIo, { cluster, registry, settings }: LocalSessionOptions): ShellSession {
  const engine = new SqlEngine({
    ofConnect: connectors,
    directory: null,
    disk: new FileDisk(),
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    logger: silentLogger,
    print: (line) => io.out(`${line}\n`),
    cluster,
    ...(registry === undefined ? {} : { registry }),
  });
  const runner = engine.openRunner(settings);
  const pageOf = (execution: Execution, changes: readonly ResultChange[]): ShownPage => {
    const zone = timeZone(runner.settings.get("table.local-time-zone") ?? "UTC") ?? utc;
    const printers = execution.columns.map(({ type }) => printerOf(type, { zone, isResult: true }));
    return {
      columns: execution.columns.map(({ name, type }) => shownColumn(name, type.kind)),
      isQuery: execution.isQuery,
      hasChanges: execution.hasChanges,
      hasContent: execution.hasContent,
      jobId: execution.jobId,
      warnings: execution.warnings ?? [],
      rows: changes.map(({ kind, row }) => ({
        kind: kinds[kind]!,
        cells: row.map((value, i) => (value === null ? null : printers[i]!(value))),
      })),
    };
  };
  /** How many dropped rows `takeDropped` has returned, by job and reason. */
  const takenCounts = new Map<string, number>();
  return {
    async *run(statement) {
      const execution = await runner.execute(statement);
      try {
        for (;;) {
          const changes = await execution.take(pageRowsMax, pageWaitMs);
          yield pageOf(execution, changes ?? []);
          if (changes === null) return;
        }
      } finally {
        await execution.close();
      }
    },
    /** Waits until all INSERT jobs have ended, or until the signal aborts: the jobs run in this process and would end with it. */
    async finish(signal) {
      const stopped = new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve(), { once: true }));
      for (const job of engine.jobs.all()) await Promise.race([job.done, stopped]);
    },
    takeDropped: () =>
      engine.jobs.all().flatMap(({ id, status }) =>
        status.dropped.flatMap((dropped) => {
          const key = `${id} ${dropped.reason}`;
          const count = dropped.count - (takenCounts.get(key) ?? 0);
          takenCounts.set(key, dropped.count);
          return count === 0 ? [] : [{ ...dropped, count }];
        }),
      ),
    async close() {
      await runner.close();
      await engine.close();
    },
  };
}
