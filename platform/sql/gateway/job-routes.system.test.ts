// Tests the routes of the gateway with which programs watch jobs and take savepoints.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startService } from "@blumfeld/service";
import { afterAll, beforeAll, expect, test } from "vitest";
import { GatewayClient, sqlServiceOf } from "./index.ts";

let folder: string;
let service: Awaited<ReturnType<typeof startService>>;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "blumfeld-gateway-jobs-"));
  // No statement of these tests uses a topic, so no cluster has to be there.
  service = await startService(sqlServiceOf([]), { bootstrapServers: "127.0.0.1:9", port: 0 });
});
afterAll(async () => {
  await service.close();
  rmSync(folder, { recursive: true, force: true });
});

/** Runs statements, and returns the id of the last one's job. */
async function start(...statements: readonly string[]): Promise<string> {
  const client = await GatewayClient.open({ url: service.url, fetch });
  let id: string | null = null;
  for (const statement of statements) for await (const page of client.run(statement)) id = page.jobId ?? id;
  await client.close();
  return id!;
}

// biome-ignore lint/suspicious/noExplicitAny: these are the answers of an interface that has no types here.
async function call(method: string, path: string, body?: unknown): Promise<{ status: number; answer: any }> {
  const response = await fetch(service.url + path, { method, ...(body ? { body: JSON.stringify(body) } : {}) });
  return { status: response.status, answer: await response.json() };
}

async function savepoint(job: string, route: string, body: unknown): Promise<string> {
  const begun = await call("POST", `/jobs/${job}/${route}`, body);
  expect(begun.status).toBe(202);
  for (;;) {
    const { answer } = await call("GET", `/jobs/${job}/savepoints/${begun.answer["request-id"]}`);
    if (answer.status.id === "COMPLETED") return answer.operation.location;
    await sleep(5);
  }
}

const tables = [
  "CREATE TABLE numbers (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1000', 'fields.n.min' = '1', 'fields.n.max' = '3')",
  "CREATE TABLE counts (n INT, c BIGINT) WITH ('connector' = 'blackhole')",
];
const insert = "INSERT INTO counts SELECT n, COUNT(*) FROM numbers GROUP BY n";

test("a job gives a savepoint while it runs and one when it is stopped, and another job begins there", async () => {
  const first = await start(...tables, insert);
  const target = `file://${folder}`;
  const early = await savepoint(first, "savepoints", { "target-directory": target, "cancel-job": false });
  expect(early).toMatch(folder);
  expect((await call("GET", "/jobs")).answer.jobs).toContainEqual({ id: first, status: "RUNNING" });
  expect((await call("GET", `/jobs/${first}/checkpoints`)).answer.latest.completed.id).toBeGreaterThan(0);
  const last = await savepoint(first, "stop", { targetDirectory: target, drain: false });
  expect((await call("GET", `/jobs/${first}`)).answer.state).toBe("FINISHED");
  const second = await start(...tables, `SET 'execution.state-recovery.path' = '${last}'`, insert);
  await savepoint(second, "stop", { targetDirectory: target });
  const { answer } = await call("GET", `/jobs/${second}`);
  expect(answer.error).toBe(null);
});

test("a savepoint needs a folder and a job that runs", async () => {
  const job = await start(...tables, insert);
  expect(await call("POST", `/jobs/${job}/stop`, {})).toMatchObject({
    status: 400,
    answer: { errors: [expect.stringContaining("targetDirectory is missing")] },
  });
  expect(await call("POST", `/jobs/${job}/stop`, { targetDirectory: "s3://there" })).toMatchObject({
    status: 400,
    answer: { errors: [expect.stringContaining("it must be a folder on this machine")] },
  });
  await call("PATCH", `/jobs/${job}`);
  const begun = await call("POST", `/jobs/${job}/stop`, { targetDirectory: folder });
  const savepointStatus = () => call("GET", `/jobs/${job}/savepoints/${begun.answer["request-id"]}`);
  await expect.poll(async () => (await savepointStatus()).answer.status.id).toBe("COMPLETED");
  const { answer } = await savepointStatus();
  expect(answer.operation["failure-cause"]["stack-trace"]).toMatch(`The job ${job} is CANCELED`);
});

test("a failed job is listed with its cause", async () => {
  const job = await start(
    "SET 'restart-strategy.type' = 'none'",
    ...tables,
    "INSERT INTO counts SELECT 1 / (n - n), COUNT(*) FROM numbers GROUP BY 1 / (n - n)",
  );
  while ((await call("GET", `/jobs/${job}`)).answer.state !== "FAILED") await sleep(5);
  const { answer } = await call("GET", `/jobs/${job}/exceptions`);
  expect(answer.exceptionHistory.entries).toMatchObject([{ stacktrace: expect.stringMatching(/zero/) }]);
  const history = async (query: string) =>
    (await call("GET", `/jobs/${job}/exceptions?${query}`)).answer.exceptionHistory;
  expect(await history("maxExceptions=0")).toEqual({ entries: [], truncated: true });
  expect(await history("failureLabelFilter=type:user")).toEqual({ entries: [], truncated: false });
});

test("a repeated triggerId takes no second savepoint, and a job without windows may be drained", async () => {
  const job = await start(...tables, insert);
  const body = { targetDirectory: folder, triggerId: "0a".repeat(16), drain: true };
  const location = await savepoint(job, "stop", body);
  expect(location).toMatch(folder);
  expect(await savepoint(job, "stop", body)).toBe(location);
  expect((await call("GET", `/jobs/${job}/savepoints/${body.triggerId}`)).status).toBe(200);
});

test("a job shows its status, plan and configuration", async () => {
  const job = await start("SET 'execution.checkpointing.interval' = '7 s'", ...tables, insert);
  const shown = async (path: string) => (await call("GET", `/v1/jobs/${job}${path}`)).answer;
  expect(await shown("/status")).toEqual({ status: "RUNNING" });
  expect(await shown("/plan")).toMatchObject({ plan: { jid: job } });
  expect(await shown("/config")).toMatchObject({ jid: job, "execution-config": { "job-parallelism": 1 } });
  expect(await shown("/checkpoints/config")).toMatchObject({ interval: 7000 });
  expect((await call("PATCH", `/jobs/${job}?mode=CANCEL`)).status).toBe(202);
});

test("a result is shown in the time zone of its statement", async () => {
  const session = `/sessions/${(await call("POST", "/sessions")).answer.sessionHandle}`;
  const { answer } = await call("POST", `${session}/statements`, {
    statement: "SELECT TO_TIMESTAMP_LTZ(0, 3)",
    executionConfig: { "table.local-time-zone": "Asia/Tokyo" },
  });
  const rows: unknown[] = [];
  for (let next = `${session}/operations/${answer.operationHandle}/result/0?rowFormat=PLAIN_TEXT`; next;) {
    const page = (await call("GET", next)).answer;
    rows.push(...page.results.data);
    next = page.nextResultUri;
  }
  expect(rows).toMatchObject([{ fields: ["1970-01-01 09:00:00.000"] }]);
});

test("a client asks again for a statement that takes longer than one request may", async () => {
  const types: string[] = [];
  const impatient: typeof fetch = async (url, options) => {
    const response = await fetch(String(url).replace("wait=30", "wait=0.01"), options);
    if (String(url).includes("/result/"))
      types.push(((await response.clone().json()) as { resultType: string }).resultType);
    return response;
  };
  const client = await GatewayClient.open({ url: service.url, fetch: impatient }, { "table.dml-sync": "true" });
  for (const statement of [
    "CREATE TEMPORARY TABLE slow (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '10', 'number-of-rows' = '4')",
    "CREATE TEMPORARY TABLE nowhere (n INT) WITH ('connector' = 'blackhole')",
    "INSERT INTO nowhere SELECT n FROM slow",
  ]) {
    types.length = 0;
    for await (const _page of client.run(statement));
  }
  await client.close();
  expect([...new Set(types)]).toEqual(["NOT_READY", "PAYLOAD", "EOS"]);
});
