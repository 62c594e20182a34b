// Tests the console's requests about SQL queries and jobs, with a real SQL gateway.
import { Producer } from "@blumfeld/client";
import { startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql";
import { type Subject, startMsMax, startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { ConsoleClient } from "@blumfeld/testing/support/console/console-client.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Failure, QueryChange, QueryRequest } from "../contract/index.ts";
import { startConsole } from "../index.ts";

const running: { close(): Promise<unknown> }[] = [];
let broker: Subject;
let page: ConsoleClient;

beforeAll(async () => {
  broker = await startSubject({});
  const bootstrapServers = broker.bootstrap;
  const gateway = await startService(sqlServiceOf([]), { bootstrapServers, port: 0 });
  const web = await startConsole({ bootstrapServers, port: 0, properties: { "blumfeld.sql.url": gateway.url } });
  running.push(web, gateway, broker);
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
  let answer = await page.post("api/query", request);
  for (;;) {
    changes.push(...answer.changes);
    if (answer.id === null || changes.length >= wanted) return { changes, id: answer.id, columns: answer.columns };
    answer = await page.post("api/query", { id: answer.id });
  }
}

/** The message with which the console refuses a query, and the next step that it advises. */
async function refusal(request: QueryRequest): Promise<string> {
  const response = await page.send("api/query", request);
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
