// Checks the SQL connectors that read a database without Kafka, on its table `things`: change data capture must arrive
// at the rows that `jdbc` reads, also across a restart, and a filter must give the same rows wherever it is applied.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SqlEngine } from "@blumfeld/sql/session";
import { expect, onTestFinished, vi } from "vitest";
import { databasePassword } from "../commands/compat/connect/databases.ts";
import { finalRows, resultOf } from "./sql-change-topics.ts";

export interface DirectTables {
  /** The definitions of the columns besides `id`. */
  readonly columns: readonly string[];
  readonly jdbc: string;
  readonly cdc: string;
  /** The options of a catalog whose default database has the table. */
  readonly catalog: string;
  run(sql: string): Promise<unknown>;
  /** Statements for the database: while the job runs, and while it is stopped. */
  readonly changes: readonly [running: readonly string[], stopped: readonly string[]];
  /** Conditions that must reach the database, and others. Each leaves out some rows, but not all. */
  readonly sent: readonly string[];
  readonly kept: readonly string[];
}

const patiently = { timeout: 120_000, interval: 200 };

export async function checkDirectTables({ catalog, cdc, changes, columns, jdbc, kept, run, sent }: DirectTables) {
  const directory = mkdtempSync(join(tmpdir(), "sql-direct-"));
  let engine = new SqlEngine({ directory });
  const reader = new SqlEngine();
  onTestFinished(async () => {
    await Promise.all([engine.close(), reader.close()]);
    rmSync(directory, { recursive: true, force: true });
  });
  const login = `'password' = '${databasePassword}'`;
  const table = (name: string, options: string, more = ""): string =>
    `CREATE TABLE ${name} (id INT, ${columns.join(", ")}, ${more} PRIMARY KEY (id) NOT ENFORCED) WITH (${login}, ${options})`;
  const stored = (name: string): string => `'connector' = 'jdbc', ${jdbc}, 'table-name' = '${name}'`;
  const captured = `${cdc}, 'hostname' = '127.0.0.1', 'table-name' = 'thing.'`;
  const queries = reader.openRunner(new Map([["restart-strategy.type", "none"]]));
  const rowsOf = async (query: string) => finalRows(await queries.execute(query));
  await run("CREATE TABLE direct AS SELECT * FROM things WHERE 1 = 0");
  await run("ALTER TABLE direct ADD PRIMARY KEY (id)");
  await queries.execute(table("things", stored("things")));
  await queries.execute(table("direct", stored("direct")));
  await queries.execute(table("unfiltered", `${stored("things")}, 'filter.handling.policy' = 'never'`));

  const metadata =
    "t STRING METADATA FROM 'table_name', ts TIMESTAMP_LTZ(3) METADATA FROM 'op_ts', row_kind STRING METADATA,";
  await queries.execute(table("once", `${captured}, 'scan.startup.mode' = 'snapshot'`, metadata));
  expect(
    await rowsOf("SELECT t, row_kind, ts = TO_TIMESTAMP_LTZ(0, 3), COUNT(*) FROM once GROUP BY t, row_kind, ts"),
  ).toEqual(await rowsOf("SELECT 'things', '+I', TRUE, COUNT(*) FROM things"));

  const runner = engine.openRunner(new Map([["execution.checkpointing.interval", "100 ms"]]));
  await runner.execute(table("things", captured));
  await runner.execute(table("direct", stored("direct")));
  await runner.execute("INSERT INTO direct SELECT * FROM things");
  const isCopied = async (): Promise<void> => {
    const copy = async () => engine.jobs.all()[0]!.status.error ?? (await rowsOf("SELECT * FROM direct"));
    await expect.poll(copy, patiently).toEqual(await rowsOf("SELECT * FROM things"));
  };
  await isCopied();
  for (const statement of changes[0]) await run(statement);
  await isCopied();
  await engine.close();
  for (const statement of changes[1]) await run(statement);
  // A query with the stopped job's definition must take no changes away from it.
  await queries.execute(table("watched", captured));
  const watching = await queries.execute("SELECT id FROM watched");
  const read = resultOf(watching);
  await expect.poll(async () => (await read(100)).lines, patiently).toEqual(await rowsOf("SELECT id FROM things"));
  // A savepoint is refused until the snapshot has ended, which is a moment after its last row.
  await vi.waitFor(() => reader.jobs.find(watching.jobId!)!.savepoint(join(directory, "savepoints")), patiently);
  await watching.close();
  engine = new SqlEngine({ directory });
  await engine.continueJobs();
  await isCopied();

  const listed = reader.openRunner();
  await listed.execute(`CREATE CATALOG shop WITH ('type' = 'jdbc', ${login}, ${catalog})`);
  await listed.execute("USE CATALOG shop");
  expect(await finalRows(await listed.execute("SHOW TABLES"))).toContainEqual(
    expect.stringMatching(/^(public\.)?things$/),
  );
  expect(await finalRows(await listed.execute("SELECT * FROM things"))).toHaveLength(
    (await rowsOf("SELECT id FROM things")).length,
  );
  const typed = "SELECT id, c_big, c_price, c_text, c_bytes, c_stamp FROM things";
  expect(await finalRows(await listed.execute(typed))).toEqual(await rowsOf(typed));

  const count = (await rowsOf("SELECT id FROM things")).length;
  for (const condition of [...sent, ...kept]) {
    const execution = await queries.execute(`SELECT id FROM things WHERE ${condition}`);
    const found = await finalRows(execution);
    expect(found, condition).toEqual(await rowsOf(`SELECT id FROM unfiltered WHERE ${condition}`));
    expect(found, condition).not.toEqual([]);
    const job = reader.jobs.find(execution.jobId!)!;
    await job.done;
    expect(job.status.sources[0]!.rows < count, condition).toBe(sent.includes(condition));
  }
}
