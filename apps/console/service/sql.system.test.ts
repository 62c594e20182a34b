// Tests the console's requests about SQL queries and jobs, with a real SQL gateway and a real ksqlDB server.
import { Producer } from "@blumfeld/client";
import { startKsql } from "@blumfeld/ksql";
import { startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Failure, QueryChange, QueryRequest, Report } from "../contract/index.ts";
import { startConsole } from "../index.ts";

const running: { close(): Promise<unknown> }[] = [];
let broker: Subject;
let page: ConsoleClient;
let readOnly: ConsoleClient;

beforeAll(async () => {
  broker = await startSubject({});
  const bootstrapServers = broker.bootstrap;
  const gateway = await startService(sqlServiceOf([]), { bootstrapServers, port: 0 });
  const ksql = await startKsql({ bootstrapServers, port: 0 });
  const properties = {
    "blumfeld.sql.url": gateway.url,
    "blumfeld.ksql.url": ksql.url,
    "blumfeld.change.delay.ms": "0",
  };
  const web = await startConsole({ bootstrapServers, port: 0, properties });
  const other = await startConsole({
    bootstrapServers,
    port: 0,
    properties: { ...properties, "blumfeld.read.only": "true" },
  });
  running.push(web, other, ksql, gateway, broker);
  readOnly = new ConsoleClient(other.url);
  page = new ConsoleClient(web.url);
  await send("Wien", 2);
  await send("Prague", 5);
}, startMsMax + 40_000);
afterAll(async () => {
  for (const one of running) await one.close();
});

async function send(city: string, total: number): Promise<void> {
  await using producer = new Producer({ bootstrapServers: broker.bootstrap });
  await producer.send({ topic: "orders", value: JSON.stringify({ city, total }) });
}

/** Sends requests until the query has ended, or until it has returned this many changes. */
async function changesOf(request: QueryRequest, wanted = Number.POSITIVE_INFINITY) {
  const changes: QueryChange[] = [];
  const reports: Report[] = [];
  let answer = await page.post("api/query", request);
  for (;;) {
    changes.push(...answer.changes);
    reports.push(...(answer.reports ?? []));
    if (answer.id === null || changes.length >= wanted) return { ...answer, changes, reports };
    answer = await page.post("api/query", { id: answer.id });
  }
}

/** The message with which the console refuses a query, and the next step that it advises. */
async function refusal(request: QueryRequest): Promise<string> {
  const response = await page.send("api/query", request);
  // On a busy machine the first answer comes before the refusal, and has no rows.
  const { id } = (await response.clone().json()) as { id?: string | null };
  if (response.ok && id) return await refusal({ id });
  expect(response.status).toBeGreaterThanOrEqual(400);
  const { message, nextStep } = (await response.json()) as Failure;
  return `${message}: ${nextStep}`;
}

const sums = "SELECT city, SUM(total) AS total FROM orders GROUP BY city";

test("a query ends with the rows that exist, and a live one goes on until it is stopped", async () => {
  const now = await changesOf({ statements: sums, mode: "now" });
  expect(now.columns.map(({ name }) => name)).toEqual(["city", "total"]);
  expect(now.changes.map(({ cells }) => cells).sort()).toEqual([
    ["Prague", "5"],
    ["Wien", "2"],
  ]);
  const live = await changesOf({ statements: sums, mode: "live" }, 2);
  await send("Wien", 1);
  const more = await changesOf({ id: live.id! }, 2);
  expect(more.changes).toEqual([
    { kind: "-U", cells: ["Wien", "2"] },
    { kind: "+U", cells: ["Wien", "3"] },
  ]);
  await page.post("api/query", { id: live.id!, isStopped: true });
  expect(await refusal({ id: live.id! })).toContain("has ended");
});

test("a wrong statement is told with its place, and one that writes needs a plan", async () => {
  const run = (statements: string) => refusal({ statements, mode: "now" });
  expect(await run("SELECT\n FROM")).toContain("line 2");
  expect(await run("SELECT nothing FROM orders")).toContain("nothing");
  expect(await run("INSERT INTO orders SELECT * FROM orders")).toContain("start a job");
});

test("a job is started by a plan, shown with its steps, and stopped", async () => {
  const target = `WITH ('connector' = 'kafka', 'topic' = 'sums', 'format' = 'debezium-json', 'properties.bootstrap.servers' = '${broker.bootstrap}')`;
  const statements = `CREATE TABLE sums (city STRING, total BIGINT) ${target};\nINSERT INTO sums ${sums}`;
  await page.change({ kind: "sql.run", statements });
  const { rows } = await page.get("api/jobs");
  const job = rows.find(({ state }) => state === "RUNNING")!;
  const steps = async () => (await page.get("api/job", { id: job.id })).steps;
  await expect.poll(async () => (await steps()).at(-1)?.sent ?? 0, { timeout: 20_000 }).toBeGreaterThan(0);
  const shown = await steps();
  expect(shown.map(({ name }) => name)).toEqual(expect.arrayContaining(["TableSourceScan", "GroupAggregate", "Sink"]));
  const groups = shown.find(({ name }) => name === "GroupAggregate")!;
  expect([groups.kept, groups.inputs.length]).toEqual([2, 1]);
  const read = {
    lag: 0,
    sources: [{ table: expect.stringMatching(/orders$/), rowsPerSecond: expect.any(Number), lag: 0 }],
  };
  await expect.poll(() => page.get("api/job", { id: job.id }), { timeout: 20_000 }).toMatchObject(read);
  await page.change({ kind: "job.stop", id: job.id, name: job.name });
  await expect.poll(async () => (await page.get("api/job", { id: job.id })).row.state).toBe("CANCELED");
});

test("a job's page counts the values that did not fit their columns", async () => {
  const source = `'connector' = 'kafka', 'topic' = 'orders', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset', 'properties.bootstrap.servers' = '${broker.bootstrap}'`;
  const statements = `CREATE TABLE misread (city BOOLEAN) WITH (${source});
CREATE TABLE nowhere (city BOOLEAN) WITH ('connector' = 'blackhole');
INSERT INTO nowhere SELECT city FROM misread`;
  await page.change({ kind: "sql.run", statements });
  const { id } = (await page.get("api/jobs")).rows.find(({ name }) => name.includes("nowhere"))!;
  await expect
    .poll(async () => (await page.get("api/job", { id })).changedValues, { timeout: 20_000 })
    .toMatchObject([{ reason: "city is not a valid BOOLEAN, and was read as false" }]);
});

test("the editor gets Flink SQL's tables and functions", async () => {
  const { functions, sources } = await page.get("api/sql-names", { dialect: "flink" });
  expect(sources.map(({ name }) => name)).toContain("orders");
  expect(functions).toContain("UPPER");
});

describe("ksqlDB", () => {
  const session = { properties: { "auto.offset.reset": "earliest" }, variables: {} };
  const ksql = (statements: string) => ({ dialect: "ksql", statements, session }) as const;
  /** A refusal may come with any answer of a query. */
  async function failureOf(client: ConsoleClient, request: QueryRequest): Promise<Partial<Failure>> {
    const answer = await client.post("api/query", request);
    return answer.id ? failureOf(client, { id: answer.id }) : (answer as Partial<Failure>);
  }

  beforeAll(async () => {
    const statements = `CREATE STREAM sales (shop STRING KEY, amount DECIMAL(30, 2), tags ARRAY<BIGINT>)
        WITH (KAFKA_TOPIC = 'sales', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
      CREATE TABLE shops (id STRING PRIMARY KEY, city STRING) WITH (KAFKA_TOPIC = 'shops', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
      INSERT INTO shops VALUES ('a', 'Wien');
      INSERT INTO sales VALUES ('a', 12345678901234567890123.10, ARRAY[9007199254740993]);`;
    expect(await changesOf(ksql(statements))).toMatchObject({ needsPlan: true, changes: [] });
    const { lines } = await page.change({ kind: "ksql.run", statements, session });
    expect(lines.at(-1)).toMatchObject({ outcome: "done" });
  });

  test.each([
    ["SELECT * FROM sales", { kind: "+I", cells: ["a", "12345678901234567890123.10", "[9007199254740993]"] }],
    ["SELECT city, id AS shop FROM shops EMIT CHANGES LIMIT 1", { kind: "+U", key: '["a"]' }],
    ["SELECT city FROM shops EMIT CHANGES LIMIT 1", { kind: "+I", cells: ["update", "Wien"] }],
    ["SELECT COUNT(*), UCASE(s.shop) FROM sales s GROUP BY UCASE(shop) EMIT CHANGES LIMIT 1", { key: '["A"]' }],
    ["PRINT shops FROM BEGINNING LIMIT 1", { cells: [expect.stringContaining("Wien")] }],
  ])("%s", async (statement, last) => {
    expect((await changesOf(ksql(statement))).changes.at(-1)).toMatchObject(last);
  });

  test("descriptions are tables", async () => {
    const { reports } = await changesOf(ksql("SHOW TYPES; DESCRIBE sales"));
    expect(reports[0]).toEqual({ kind: "remark", title: "SHOW TYPES; has found nothing." });
    expect(reports.find(({ title }) => title === "Fields")).toMatchObject({
      rows: [
        ["SHOP", "STRING", "KEY"],
        ["AMOUNT", "DECIMAL(30, 2)", ""],
        ["TAGS", "ARRAY<BIGINT>", ""],
      ],
    });
  });

  test.each([
    ["SHOW STREAMS;\n SELECT FROM", { line: 2, column: 9 }],
    ["SHOW STREAMS;\n\n  SHOW TABLES; SELECT nothing FROM sales", { line: 3, column: 23 }],
    ["SELECT * FROM sales; SHOW TABLES", { line: 1, column: 1 }],
  ])("the mistake in %j has its place", async (statements, at) => {
    expect(await failureOf(page, ksql(statements))).toMatchObject({ code: "BAD_REQUEST", at });
  });

  test.each([
    "DROP STREAM sales",
    "INSERT INTO shops VALUES ('b', 'Graz')",
    "DELETE FROM shops WHERE id = 'a'",
    "DEFINE verb = 'TERMINATE'; $" + "{verb} ALL",
    "SET 'group.id' = 'billing'; SELECT * FROM sales",
  ])("a read-only console refuses %s", async (statements) => {
    expect(await failureOf(readOnly, { ...ksql(statements), isApplied: true })).toMatchObject({ code: "READ_ONLY" });
    const plan = await readOnly.post("api/plan", { kind: "ksql.run", statements });
    expect(plan).toMatchObject({ code: "READ_ONLY" });
  });

  test("a read-only console runs queries, and a failed query is on the overview until it is terminated", async () => {
    expect(await failureOf(readOnly, ksql("SELECT * FROM sales"))).toMatchObject({ id: null });
    const statements = `SET 'ksql.fail.on.deserialization.error' = 'true';
      CREATE STREAM misread (city INT) WITH (KAFKA_TOPIC = 'orders', VALUE_FORMAT = 'JSON');
      CREATE STREAM copied AS SELECT * FROM misread;`;
    await page.change({ kind: "ksql.run", statements, session });
    const findings = async () => (await page.get("api/checks")).findings.filter(({ check }) => check === "queries");
    await expect.poll(findings, { timeout: 50_000 }).toMatchObject([{ level: "problem", about: { kind: "query" } }]);
    const persistent = async () => (await page.get("api/ksql-queries")).rows.filter((row) => row.isPersistent);
    const { errors, id } = (await persistent())[0]!;
    expect(errors[0]!.message).toMatch(/city/i);
    const { plan } = await page.change({ kind: "ksql.run", statements: `TERMINATE ${id}` });
    expect(plan.effects).toMatchObject([{ level: "loss" }]);
    expect(await persistent()).toEqual([]);
    expect(await page.get("api/ksql-query", { id })).toMatchObject({ code: "NOT_FOUND" });
  });
});
