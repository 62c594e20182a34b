// The runs of `npm run check -- compat cdc`: change data capture from real databases. The system tests of
// testing/suites/cdc run here only on the newest PostgreSQL, because their own tier has them on Debian's servers.

import { fetchMysql, fetchPostgresql, requireMariadb, requirePostgresql } from "../connect/databases.ts";
import { fetchJavaWorker } from "../connect/workers.ts";
import { judge } from "../runner/checks.ts";
import type { ClientReport } from "../runner/report.ts";
import { runTests, testFileOf } from "../runner/vitest.ts";
import { fetchDebezium } from "./debezium.ts";

interface CdcRun {
  readonly name: string;
  /** The files with the run's tests, as `testFileOf` takes them. */
  readonly files: readonly string[];
  /** Fetches what the tests need. Returns their environment variables. */
  prepare(): Promise<Readonly<Record<string, string>>>;
}

const runs: readonly CdcRun[] = [
  {
    name: "cdc-postgres",
    files: ["kills.long"],
    async prepare() {
      await requirePostgresql();
      return {};
    },
  },
  {
    name: "cdc-mysql",
    files: [
      "mysql-in-use.long",
      "mysql-resync.long",
      "mysql-delivery.long",
      "mysql-kills.long",
      "mysql-servers.long",
      "mysql-replica.long",
      "debezium-turns.long",
    ],
    async prepare() {
      await requireMariadb();
      await Promise.all([fetchMysql(), fetchJavaWorker(), fetchDebezium("mariadb")]);
      return {};
    },
  },
  {
    name: "cdc-postgres-newest",
    files: [
      "postgres-cases.system",
      "postgres-servers.system",
      "postgres-outages.system",
      "postgres-resync.system",
      "postgres-harmless.system",
    ],
    async prepare() {
      return { BLUMFELD_POSTGRESQL_BIN: await fetchPostgresql() };
    },
  },
];
export const cdcRuns: readonly string[] = runs.map(({ name }) => name);
const deadlineMs = 3_600_000;

export interface CdcRunOptions {
  readonly verbose: boolean;
  readonly say: (line: string) => void;
}

/** Carries out the runs whose names are in `names`, one after the other. */
export async function runCdc(names: ReadonlySet<string>, { say, verbose }: CdcRunOptions): Promise<ClientReport[]> {
  const reports: ClientReport[] = [];
  for (const { files, name, prepare } of runs.filter((each) => names.has(each.name))) {
    const startedMs = performance.now();
    const checks = await runTests({
      files: files.map((file) => testFileOf("cdc", file)),
      env: await prepare(),
      deadlineMs,
      print: (text) => verbose && say(text),
    });
    for (const check of checks) if (!check.ok) say(`FAIL ${check.name}: ${check.why}`);
    reports.push({ client: name, outcomes: judge(checks, []), seconds: (performance.now() - startedMs) / 1000 });
  }
  return reports;
}
