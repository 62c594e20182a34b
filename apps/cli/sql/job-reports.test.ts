// What `blum sql` tells of its jobs: their figures, the values that they have changed, and why they have failed.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startService } from "@blumfeld/service";
import { sqlServiceOf } from "@blumfeld/sql/gateway";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { type RunningBroker, startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { jobFailure } from "./job-failure.ts";

let broker: RunningBroker;
const folder = mkdtempSync(join(tmpdir(), "blumfeld-sql-reports-"));
/** A database that loses each connection. */
const database = createServer((socket) =>
  socket.once("data", () => socket.destroy()).on("error", () => socket.destroy()),
);

const blum = (input: string, ...args: readonly string[]) =>
  runBlumWith({ environment: { BLUM_BOOTSTRAP: broker.bootstrap }, input }, ...args);

beforeAll(async () => {
  broker = await startBroker({ storage: "memory", port: 0, properties: { "num.partitions": 1 } });
  await new Promise<void>((resolve) => database.listen(0, "127.0.0.1", resolve));
  writeFileSync(join(folder, "bad.csv"), "x\n");
}, 300_000);

afterAll(async () => {
  database.close();
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

test("values that do not fit the columns found in a topic are counted in warnings", async () => {
  await blum("", "topic", "create", "totals");
  await blum(`{"n": 12.5}\n{"n": "a"}\n{"n": "b"}\n${'{"n": 1}\n'.repeat(100)}`, "produce", "totals");
  expect(await blum("", "sql", "--json", "SELECT SUM(n) AS n FROM totals; SELECT 1 AS n")).toEqual({
    code: 0,
    out: '{"n":112}\n{"n":1}\n',
    error:
      "Warning: 1 value changed: n is not a valid BIGINT, and was read as its whole part. The last one: 12.5\n" +
      'Warning: 2 values changed: n is not a valid BIGINT, and was read as null. The last one: "b"\n',
  });
}, 300_000);

test("blum sql jobs lists the rate, lag, watermark and state of each job", async () => {
  await blum("", "topic", "create", "times");
  await blum('{"n": 1000}\n{"n": 2000}\n', "produce", "times");
  const gateway = await startService(sqlServiceOf([]), { bootstrapServers: broker.bootstrap, port: 0 });
  try {
    const script = `SET 'pipeline.name' = 'counting';
CREATE TABLE times (n BIGINT, t AS TO_TIMESTAMP_LTZ(n, 3), WATERMARK FOR t AS t) WITH ('connector' = 'kafka', 'topic' = 'times',
  'properties.bootstrap.servers' = '${broker.bootstrap}', 'scan.startup.mode' = 'earliest-offset', 'format' = 'json');
CREATE TABLE counts (n BIGINT, c BIGINT) WITH ('connector' = 'blackhole');
INSERT INTO counts SELECT n, COUNT(*) FROM times GROUP BY n`;
    expect((await blum("", "sql", "--gateway", gateway.url, script)).code).toBe(0);
    const list = async (...flags: readonly string[]) =>
      (await blum("", "sql", "jobs", "--gateway", gateway.url, ...flags)).out;
    const figures = {
      state: "RUNNING",
      rowsPerSecond: expect.any(Number),
      pendingRecords: 0,
      watermarkMs: 2000,
      stateRecords: 2,
    };
    await expect.poll(async () => JSON.parse(await list("--json")), { timeout: 200_000 }).toMatchObject([figures]);
    expect(await list()).toMatch(
      /\n[0-9a-f]{32} +RUNNING +\d\.\d +0 +1970-01-01T00:00:02\.000Z +2 +[\d.]+ \w+ +(starting|\d+ s ago) +at least once +counting\n$/,
    );
  } finally {
    await gateway.close();
  }
}, 300_000);

const tables = (): string => `
CREATE TABLE away (n INT) WITH ('connector' = 'jdbc', 'table-name' = 't', 'sink.max-retries' = '0', 'lookup.max-retries' = '0',
  'url' = 'jdbc:postgresql://127.0.0.1:${(database.address() as AddressInfo).port}/shop?connectTimeout=600');
CREATE TABLE bad (n INT) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '${folder}');
CREATE TABLE nowhere (n INT) WITH ('connector' = 'blackhole');`;

test.each([
  ["SELECT * FROM away", "Connection terminated"],
  ["INSERT INTO away VALUES (1)", "Connection terminated"],
  ["SET 'table.dml-sync' = 'true'; INSERT INTO nowhere SELECT * FROM away", "Connection terminated"],
  [
    "SELECT a.n FROM (SELECT *, PROCTIME() AS p FROM (VALUES (1)) AS t(n)) AS o JOIN away FOR SYSTEM_TIME AS OF o.p AS a ON a.n = o.n",
    "Connection terminated",
  ],
  ["SELECT * FROM bad", "'x' is not a valid INT"],
  ["INSERT INTO nowhere SELECT 1 / (n - n) FROM (VALUES (1), (2)) AS t(n)", "zero"],
])(
  "the failure of %s is one sentence",
  async (statement, cause) => {
    const { code, error } = await blum("", "sql", "--json", "-s", "restart-strategy.type=none", tables() + statement);
    expect({ code, error }).toEqual({ code: 1, error: expect.stringMatching(`^blum: .*${cause}.*\n$`) });
  },
  300_000,
);

test("a job that starts again says why", async () => {
  const settings = ["-s", "restart-strategy.type=fixed-delay", "-s", "restart-strategy.fixed-delay.delay=1 ms"];
  const { error } = await blum("", "sql", "--json", ...settings, `${tables()} SELECT * FROM away`);
  expect(error).toMatch(/^Warning: a job has failed, and starts again in .*Connection terminated.*\nblum: .*\n$/);
}, 300_000);

test("a bug keeps its stack trace", () => {
  const bug = new TypeError("x is not a function");
  expect(jobFailure(bug)).toBe(bug);
});

test.each([
  ["SUM(n)", "2147483647", "overflowed INT and wrapped around; CAST its values to BIGINT. The last one: 2147483648"],
  ["AVG(n)", "9223372036854775807", "overflowed BIGINT"],
  ["SUM(n)", `CAST('${"9".repeat(38)}' AS DECIMAL(38, 0))`, "more than 38 digits"],
])("%s warns if %s + 1 overflows", async (call, largest, warning) => {
  const { error } = await blum("", "sql", "--json", `SELECT ${call} FROM (VALUES (${largest}), (1)) AS t(n)`);
  expect(error).toContain(warning);
});
