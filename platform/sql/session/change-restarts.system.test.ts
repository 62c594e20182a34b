// Tests the path from change topics through a join and a sum into a database's table, with repeats and restarts.
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Decimal, decimal, schemaOf } from "@blumfeld/connect";
import { seededRandom } from "@blumfeld/core/base";
import { type Change, type ChangeTopics, startChangeTopics } from "@blumfeld/testing/support/sql-change-topics.ts";
import { sharedSqlite } from "@blumfeld/testing/support/sqlite-file.ts";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { scalarFunction, sql } from "../functions/user/index.ts";
import type { SqlEngine, SqlEngineOptions } from "./engine.ts";

let topics: ChangeTopics;
beforeAll(async () => {
  topics = await startChangeTopics();
});
afterAll(() => topics.stop());

const patiently = { timeout: 50_000, interval: 10 };
const int = schemaOf("int32", { isOptional: true });
const id = schemaOf("int32");
const customerColumns = { id, city: schemaOf("string", { isOptional: true }), visits: int };
const orderColumns = {
  id,
  customer: int,
  due: schemaOf("int32", { name: "io.debezium.time.Date", isOptional: true }),
  total: decimal(2, { isOptional: true, parameters: { "connect.decimal.precision": "10" } }),
};

/** A folder for the jobs' state, and a database with the table `revenue`. */
function workplace(definition: string) {
  const folder = mkdtempSync(join(tmpdir(), "sql-changes-"));
  const database = sharedSqlite(join(folder, "shop.db"));
  database.execute(`PRAGMA journal_mode = WAL; PRAGMA busy_timeout = 30000; CREATE TABLE revenue (${definition})`);
  const engines: SqlEngine[] = [];
  onTestFinished(async () => {
    for (const engine of engines) await engine.close();
    database.close();
    rmSync(folder, { recursive: true, force: true });
  });
  return {
    folder,
    database,
    jdbc: `'connector' = 'jdbc', 'url' = 'jdbc:sqlite:${join(folder, "shop.db")}', 'table-name' = 'revenue'`,
    lines: (): string[] =>
      database
        .texts("SELECT * FROM revenue")
        .map((row) => row.join(" "))
        .sort(),
    engine(options: SqlEngineOptions = {}): SqlEngine {
      engines.push(topics.engine({ directory: join(folder, "jobs"), ...options }));
      return engines.at(-1)!;
    },
  };
}

async function run(engine: SqlEngine, settings: Readonly<Record<string, string>>, statements: readonly string[]) {
  const quick = {
    "execution.checkpointing.interval": "20 ms",
    "restart-strategy.exponential-delay.max-backoff": "1 ms",
  };
  const runner = engine.openRunner(new Map(Object.entries({ ...quick, ...settings })));
  for (const statement of statements) await runner.execute(statement);
  return runner;
}

type Random = ReturnType<typeof seededRandom>;
type Row = { readonly id: number } & Readonly<Record<string, unknown>>;

/** A table of a database, and a capture that now and then sends its last changes again. */
class CapturedRows {
  readonly rows = new Map<number, Row>();
  readonly #log: Change[] = [];
  readonly #random: Random;
  readonly #hasOldRows: boolean;

  constructor(random: Random, hasOldRows: boolean) {
    this.#random = random;
    this.#hasOldRows = hasOldRows;
  }

  /** Changes random rows, and returns what the capture sends: repeats first, as after a crash. */
  change(count: number, keyCount: number, make: (id: number) => Row): Change[] {
    const from = Math.max(0, this.#log.length - this.#random.below(30));
    for (let done = 0; done < count; done++) {
      const row = make(this.#random.below(keyCount));
      const old = this.rows.get(row.id);
      if (old !== undefined && this.#random.below(4) === 0) {
        const keyOnly = Object.fromEntries(Object.keys(old).map((name) => [name, name === "id" ? old.id : null]));
        this.#log.push({ op: "d", before: this.#hasOldRows ? old : keyOnly }, { op: "tombstone", before: old });
        this.rows.delete(row.id);
        continue;
      }
      this.rows.set(row.id, row);
      if (old === undefined) this.#log.push({ op: "c", after: row });
      else if (this.#hasOldRows) this.#log.push({ op: "u", before: old, after: row });
      else {
        const isUntouched = "city" in row && row.city === old.city;
        this.#log.push({ op: "u", after: isUntouched ? { ...row, city: "__debezium_unavailable_value" } : row });
      }
    }
    return this.#log.slice(from);
  }
}

test.each<{ seed: number; how: string; hasOldRows: boolean; startup: string | null; settings: Record<string, string> }>(
  [
    { seed: 1, how: "tables without DDL", hasOldRows: false, startup: null, settings: {} },
    { seed: 2, how: "state on disk", hasOldRows: false, startup: null, settings: { "state.backend.type": "rocksdb" } },
    { seed: 3, how: "declared tables with old rows", hasOldRows: true, startup: "earliest-offset", settings: {} },
    {
      seed: 4,
      how: "a time to live",
      hasOldRows: false,
      startup: "earliest-offset",
      settings: { "table.exec.state.ttl": "1 h" },
    },
  ],
)("a join and a sum equal a plain computation, with $how", async ({ hasOldRows, seed, settings, startup }) => {
  const random = seededRandom(seed);
  const customers = new CapturedRows(random, hasOldRows);
  const orders = new CapturedRows(random, hasOldRows);
  const c = `customers${seed}`;
  const o = `orders${seed}`;
  const work = async (): Promise<void> => {
    const customer = (id: number) => ({
      id,
      city: ["Bern", "Linz", "Pisa"][random.below(3)],
      visits: random.below(99),
    });
    const order = (id: number) => {
      const total = new Decimal(BigInt(random.below(5000)), 2);
      return { id, customer: random.below(6), due: random.below(3), total };
    };
    const shared = { key: ["id"], partitionCount: 2 };
    await topics.write({ ...shared, topic: c, columns: customerColumns }, customers.change(12, 6, customer));
    await topics.write({ ...shared, topic: o, columns: orderColumns }, orders.change(40, 30, order));
  };
  const expected = (): string[] => {
    const groups = new Map<string, { count: number; cents: number }>();
    for (const { customer, due, total } of orders.rows.values()) {
      const city = customers.rows.get(customer as number)?.city;
      if (city === undefined) continue;
      const key = `${city} 1970-01-0${(due as number) + 1}`;
      const { cents = 0, count = 0 } = groups.get(key) ?? {};
      groups.set(key, { count: count + 1, cents: cents + Number((total as Decimal).unscaled) });
    }
    return [...groups].map(([key, { cents, count }]) => `${key} ${count} ${cents / 100}`).sort();
  };
  const place = workplace("city TEXT, due DATE, n INTEGER, total DECIMAL(12, 2), PRIMARY KEY (city, due)");
  // The function fails the job now and then, which resumes from its last checkpoint.
  let callsLeft = 60;
  let failureCount = 0;
  const shaky = scalarFunction({
    takes: [sql.int],
    returns: sql.int,
    call(value) {
      if (--callsLeft !== 0) return value;
      failureCount++;
      throw new Error("planned failure");
    },
  });
  const key = "PRIMARY KEY (id) NOT ENFORCED";
  const declarations = [
    `CREATE TABLE ${c} (id INT, city STRING, ${key}) WITH (${topics.optionsFor(c)})`,
    `CREATE TABLE ${o} (id INT, customer INT, due DATE, total DECIMAL(10, 2), ${key}) WITH (${topics.optionsFor(o)})`,
  ];
  await work();
  let engine = place.engine({ functions: { shaky } });
  await run(engine, settings, [
    ...(startup === null ? [] : declarations),
    `CREATE TABLE revenue (city STRING, due DATE, n BIGINT, total DECIMAL(12, 2), PRIMARY KEY (city, due) NOT ENFORCED)
     WITH (${place.jdbc}, 'sink.buffer-flush.max-rows' = '1')`,
    `INSERT INTO revenue SELECT city, due, COUNT(*), SUM(total) FROM ${o} o JOIN ${c} c ON shaky(o.customer) = c.id
     GROUP BY city, due`,
  ]);
  for (let round = 0; round < 4; round++) {
    callsLeft = 1 + random.below(20);
    await work();
    await expect.poll(place.lines, patiently).toEqual(expected());
    if (round % 2 === 1) continue;
    await engine.close();
    engine = place.engine({ functions: { shaky } });
    await engine.continueJobs();
  }
  expect(failureCount).toBeGreaterThan(1);
});

test("a group that only a failed run has made is not left in the database", async () => {
  const place = workplace("rate DECIMAL(6, 2) PRIMARY KEY, n INTEGER");
  const table = { topic: "attempts", columns: { id }, key: ["id"] };
  // The first run takes its groups from 100 on, and fails at the last row. The next one takes them from 0 on.
  let offset = 100;
  const shifted = scalarFunction({
    takes: [sql.int],
    returns: sql.int,
    call(value) {
      if (value < 3 || offset === 0) return value + offset;
      offset = 0;
      throw new Error("planned failure");
    },
  });
  const engine = place.engine({ functions: { shifted } });
  await topics.write(table, [{ op: "c", after: { id: 1 } }]);
  const runner = await run(engine, { "execution.checkpointing.interval": "1 h" }, [
    `CREATE TABLE revenue (rate DECIMAL(6, 2), n BIGINT, PRIMARY KEY (rate) NOT ENFORCED)
     WITH (${place.jdbc}, 'sink.buffer-flush.max-rows' = '3')`,
    "INSERT INTO revenue SELECT rate, COUNT(*) FROM (SELECT CAST(shifted(id) * 0.25 AS DECIMAL(6, 2)) AS rate FROM attempts) GROUP BY rate",
  ]);
  const written = (count: number) => expect.poll(() => engine.jobs.all()[0]!.status.written[0], patiently).toBe(count);
  await written(1);
  await topics.write(
    table,
    [2, 3].map((number) => ({ op: "c", after: { id: number } })),
  );
  await expect.poll(place.lines, patiently).toEqual(["0.25 1", "0.5 1", "0.75 1"]);
  await runner.close();
});

const stored = {
  topic: "stored",
  columns: { id, city: customerColumns.city, visits: int },
  key: ["id"],
};
const [ada, bo, cy] = [
  { id: 1, city: "Bern", visits: 10 },
  { id: 2, city: "Bern", visits: 20 },
  { id: 3, city: "Linz", visits: 30 },
] as const;
const firstChanges = [ada, bo, cy].map((after): Change => ({ op: "c", after }));
const laterChanges: readonly Change[] = [
  { op: "u", before: ada, after: { ...ada, city: "Linz" } },
  { op: "d", before: bo },
  { op: "tombstone", before: bo },
  { op: "c", after: { id: 4, city: "Pisa", visits: 40 } },
];
const countsByCity = (topic: string, sink: string, where = ""): string[] => [
  `CREATE TABLE c (id INT, city STRING, visits INT, PRIMARY KEY (id) NOT ENFORCED) WITH (${topics.optionsFor(topic)})`,
  `CREATE TABLE revenue (city STRING, n BIGINT, PRIMARY KEY (city) NOT ENFORCED) WITH (${sink})`,
  `INSERT INTO revenue SELECT city, COUNT(*) FROM c ${where} GROUP BY city`,
];

test("a savepoint of release 90a4e0ac, which has no rows by key, is resumed, and later repeats count once", async () => {
  const place = workplace("city TEXT PRIMARY KEY, n INTEGER");
  // That release took the savepoint after `firstChanges`, with the statements of `countsByCity`.
  const savepoint = join(place.folder, "savepoint");
  cpSync(fileURLToPath(new URL("testdata/counts-by-city", import.meta.url)), savepoint, { recursive: true });
  await topics.write(stored, [...firstChanges, ...laterChanges, ...laterChanges]);
  await topics.write(stored, [{ op: "c", after: { id: 5, city: "Wien", visits: 0 } }]);
  const printed: string[] = [];
  const engine = place.engine({ print: (line) => printed.push(line) });
  await run(engine, { "execution.state-recovery.path": savepoint }, countsByCity("stored", "'connector' = 'print'"));
  await expect.poll(() => printed.at(-1), patiently).toBe("+I[Wien, 1]");
  expect(printed.filter((line) => !line.startsWith("-U"))).toEqual([
    "+U[Bern, 1]",
    "+U[Linz, 2]",
    "-D[Bern, 1]",
    "+I[Pisa, 1]",
    "+I[Wien, 1]",
  ]);
});

test("rows that a checkpoint has stored, but the database has refused, are written after the restart", async () => {
  const place = workplace("city TEXT PRIMARY KEY, n INTEGER");
  place.database.execute("CREATE TRIGGER closed BEFORE INSERT ON revenue BEGIN SELECT RAISE(ABORT, 'closed'); END");
  const engine = place.engine();
  await topics.write({ ...stored, topic: "refused" }, firstChanges);
  await run(engine, {}, countsByCity("refused", `${place.jdbc}, 'sink.max-retries' = '0'`));
  await expect.poll(() => engine.jobs.all()[0]!.status.restarts, patiently).toBeGreaterThan(0);
  place.database.execute("DROP TRIGGER closed");
  await expect.poll(place.lines, patiently).toEqual(["Bern 2", "Linz 1"]);
});

test("a query that filters by another column takes over the rows by key from a savepoint", async () => {
  const place = workplace("city TEXT PRIMARY KEY, n INTEGER");
  const table = { ...stored, topic: "changed" };
  const engine = place.engine();
  await topics.write(table, firstChanges);
  await run(engine, {}, countsByCity("changed", place.jdbc));
  await expect.poll(place.lines, patiently).toEqual(["Bern 2", "Linz 1"]);
  const savepoint = await engine.jobs.all()[0]!.stop(place.folder);
  await topics.write(table, [...firstChanges.slice(1), ...laterChanges]);
  await run(
    engine,
    { "execution.state-recovery.path": savepoint! },
    countsByCity("changed", place.jdbc, "WHERE visits > 0"),
  );
  await expect.poll(place.lines, patiently).toEqual(["Linz 2", "Pisa 1"]);
});
