// Sends random changing tables through the joins and aggregates of SQL, also with restarts and with the state on disk.
// Each final result must be what SQLite computes from the final rows of the tables.
import { seededRandom } from "@blumfeld/core/base";
import { disturbedCases } from "@blumfeld/sql/plan/test-support/disturbed.ts";
import type { GoldenCase, InputItem } from "@blumfeld/sql/plan/test-support/golden-case.ts";
import { runCase } from "@blumfeld/sql/plan/test-support/run-case.ts";
import Database from "libsql";
import { Choices } from "../compat/sql/random/choices.ts";
import { miniBatch } from "../compat/sql/random/queries.ts";
import { type Changes, type RandomTable, randomTable } from "../compat/sql/random/tables.ts";
import type { SeedOutcome } from "../seeded/checks.ts";
import { type QueryPair, randomPair } from "./queries.ts";

interface Table extends RandomTable {
  readonly finalRows: readonly (readonly unknown[])[];
}

/** The rows that are left after all changes, in the order of their arrival. */
function finalRowsOf(items: readonly InputItem[], isUpsert: boolean): (readonly unknown[])[] {
  const rows: (readonly unknown[])[] = [];
  for (const [kind, ...row] of items) {
    const old = rows.findIndex((each) =>
      isUpsert ? each[0] === row[0] : JSON.stringify(each) === JSON.stringify(row),
    );
    if (old >= 0 && (isUpsert || kind.startsWith("-"))) rows.splice(old, 1);
    if (kind.startsWith("+")) rows.push(row);
  }
  return rows;
}

function tableFor(choice: Choices, name: string, { needsAppends, needsVersions }: QueryPair): Table {
  const isVersioned = needsVersions === true && name === "r";
  const changes = isVersioned ? "upsert" : needsAppends ? "append" : choice.of<Changes>(["append", "all", "upsert"]);
  const table = randomTable(choice, name, { changes, hasKey: changes === "upsert" || choice.is(4) });
  // No row is late with this delay.
  const definition = table.definition.replace("INTERVAL '2' SECOND", "INTERVAL '8' SECOND");
  if (!isVersioned) return { ...table, definition, finalRows: finalRowsOf(table.rows, changes === "upsert") };
  const versions = table.rows.filter(([kind]) => kind !== "-D");
  return { name, definition, rows: versions, finalRows: versions.map(([, ...row]) => row) };
}

const database = new Database(":memory:");
for (const name of ["l", "r"]) database.exec(`CREATE TABLE ${name} (a INT, b TEXT, c INT, m REAL, ts INT, n INT)`);

function plainRows(query: string, tables: readonly Table[]): unknown[][] {
  for (const { finalRows, name } of tables) {
    database.exec(`DELETE FROM ${name}`);
    const insert = database.prepare(`INSERT INTO ${name} VALUES (?, ?, ?, ?, ?, ?)`);
    for (const [n, [a, b, c, m, ts]] of finalRows.entries())
      insert.run(a, b, c, m, Date.parse(`${String(ts).replace(" ", "T")}Z`), n);
  }
  return database.prepare(query).raw().all() as unknown[][];
}

/** Writes rows in one order, and numbers with five decimals, whichever type they have. */
function formatRows(rows: readonly unknown[]): string {
  const cell = (value: unknown): unknown =>
    value === null || Number.isNaN(Number(value)) ? value : Math.round(Number(value) * 1e5 + 0.001) / 1e5;
  return rows
    .map((row) => JSON.stringify((row as unknown[]).map(cell)))
    .sort()
    .join(" ");
}

export function runTablesSeed(seed: number): SeedOutcome {
  const choice = new Choices(seededRandom(seed));
  const pair = randomPair(choice);
  const tables = ["l", "r"].map((name) => tableFor(choice, name, pair));
  const mayBeBatch = !pair.isStreamingOnly && tables.every(({ definition }) => definition.includes("'I'"));
  const each: GoldenCase = {
    id: `query-${seed}`,
    mode: mayBeBatch && choice.is(3) ? "batch" : "streaming",
    config: choice.is(4) ? miniBatch : {},
    setup: tables.map(({ definition }) => definition),
    sources: Object.fromEntries(tables.map(({ name, rows }) => [name, rows])),
    order: choice.shuffled(tables.flatMap(({ name, rows }) => rows.map(() => name))),
    query: pair.ours,
  };
  const wanted = formatRows(plainRows(pair.plain ?? pair.ours, tables));
  for (const [way, run] of [["undisturbed", each] as const, ...disturbedCases(each)]) {
    const { error, results } = runCase(run, () => []);
    const got = error?.message ?? formatRows(results[0]!.table!);
    if (got !== wanted)
      return { failure: `${way}: ${pair.ours}\n  gives ${got}\n  and not ${wanted}`, trace: JSON.stringify(run) };
  }
  return { failure: null, trace: pair.ours };
}
