// `blum sql apply` and `blum sql skip` against a gateway and a broker in this process.
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { type RunningService, startService } from "@blumfeld/service";
import { GatewayClient, listJobs } from "@blumfeld/sql/client";
import { sqlServiceOf } from "@blumfeld/sql/gateway";
import { afterAll, beforeAll, expect, test } from "vitest";
import { runBlumWith } from "../../support/run-blum.ts";
import { type Subject, startMsMax, startSubject } from "../client/subject.ts";

const patiently = { timeout: 100_000, interval: 100 };
const folder = mkdtempSync(join(tmpdir(), "blumfeld-changed-jobs-"));
let broker: Subject;
let gateway: RunningService;
let admin: Admin;
let producer: Producer;

const startGateway = (): Promise<RunningService> =>
  startService(sqlServiceOf([]), {
    bootstrapServers: broker.bootstrap,
    port: 0,
    properties: { "state.dir": join(folder, "jobs"), "sql-gateway.catalog.dir": join(folder, "catalog") },
  });

beforeAll(async () => {
  broker = await startSubject({ "transaction.state.log.num.partitions": 1, "offsets.topic.num.partitions": 1 });
  gateway = await startGateway();
  admin = new Admin({ bootstrapServers: broker.bootstrap });
  producer = new Producer({ bootstrapServers: broker.bootstrap });
}, startMsMax);
afterAll(async () => {
  await Promise.all([gateway.close(), admin.close(), producer.close()]);
  await broker.close();
  rmSync(folder, { recursive: true, force: true });
});

const blum = (input: string, ...args: string[]) =>
  runBlumWith({ input, environment: { BLUM_GATEWAY: gateway.url } }, "sql", ...args);
const send = (topic: string, ...values: string[]) => producer.send(values.map((value) => ({ topic, value })));
const liveJobs = async (name: string) =>
  (await listJobs({ url: gateway.url })).filter((job) => job.name === name && job.state.match(/RUNNING|RESTARTING/));

async function rowsOf(topic: string): Promise<string[]> {
  await using consumer = new Consumer({ bootstrapServers: broker.bootstrap, isolationLevel: "read_committed" });
  await consumer.assignTopics([topic], "beginning");
  const rows = new Map<string, string>();
  for await (const { key, value } of consumer.messages({ until: "end" })) rows.set(String(key), String(value));
  return [...rows.values()].sort();
}

function scriptOf(name: string, sink: string, query: string): string {
  const topic = (of: string): string => `'topic' = '${of}', 'properties.bootstrap.servers' = '${broker.bootstrap}'`;
  return `SET 'pipeline.name' = '${name}'; SET 'execution.checkpointing.interval' = '100 ms';
    SET 'restart-strategy.exponential-delay.max-backoff' = '1 s';
    CREATE TABLE ${name} (city STRING, amount STRING)
      WITH ('connector' = 'kafka', ${topic(name)}, 'scan.startup.mode' = 'earliest-offset', 'format' = 'csv');
    CREATE TABLE ${sink} (city STRING PRIMARY KEY NOT ENFORCED, n INT) WITH ('connector' = 'upsert-kafka', ${topic(sink)},
      'key.format' = 'csv', 'value.format' = 'csv', 'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = 'p');
    INSERT INTO ${sink} SELECT city, ${query} GROUP BY city;`;
}

async function planOf(script: string, ...flags: string[]): Promise<string> {
  const { code, error, out } = await blum(script, "apply", "-", "--json", ...flags);
  return code === 0 ? JSON.parse(out).steps[0].action : error;
}

test("a job is created, left alone, changed in place, and rebuilt into a new table", { timeout: 300_000 }, async () => {
  await admin.createTopics(["sales", "totals", "highest"].map((name) => ({ name, partitions: 1 })));
  const sums = (where = "") => scriptOf("sales", "totals", `SUM(CAST(amount AS INT)) FROM sales ${where}`);
  await send("sales", "Linz,1", "Linz,5", "Brno,2");
  expect(await planOf(sums(), "--dry-run")).toBe("create");
  expect(await liveJobs("sales")).toEqual([]);
  expect(readdirSync(folder, { recursive: true }).filter((name) => name.includes("totals"))).toEqual([]);
  expect(await planOf(sums())).toBe("create");
  await expect.poll(() => rowsOf("totals"), patiently).toEqual(["Brno,2", "Linz,6"]);
  expect(await planOf(sums())).toBe("unchanged");

  expect(await planOf(sums("WHERE amount <> '100'"))).toBe("replace");
  await gateway.close();
  gateway = await startGateway();
  expect(await planOf(sums("WHERE amount <> '100'"))).toBe("unchanged");
  await send("sales", "Linz,100", "Linz,3");
  await expect.poll(() => rowsOf("totals"), patiently).toEqual(["Brno,2", "Linz,9"]);

  expect(
    await planOf(sums("WHERE amount <> '100'").replace("GROUP BY city", "$& HAVING SUM(CAST(amount AS INT)) > 10")),
  ).toContain("another filter");

  const highest = (sink: string) => scriptOf("sales", sink, "MAX(CAST(amount AS INT)) FROM sales");
  expect(await planOf(highest("totals"))).toMatch(/cannot be changed in place.*new table in place of totals/s);
  await admin.deleteRecords([{ topic: "sales", partition: 0, beforeOffset: 1 }]);
  expect(await planOf(highest("highest"))).toMatch(/only from offset 1 of sales-0.*add --yes/s);
  expect(await planOf(highest("highest"), "--yes")).toBe("rebuild");
  expect(await rowsOf("highest")).toEqual(["Brno,2", "Linz,100"]);
  expect(await liveJobs("sales")).toMatchObject([{ restarts: 0, tables: [{ name: "sales" }, { name: "highest" }] }]);
});

test("a record at which a job fails is shown and skipped by a command, or by a setting", {
  timeout: 300_000,
}, async () => {
  await admin.createTopics(["tips", "sums"].map((name) => ({ name, partitions: 1 })));
  const script = scriptOf("tips", "sums", "SUM(CAST(amount AS INT)) FROM tips");
  await send("tips", "Linz,1", "Linz,much", "Linz,2");
  expect(await planOf(script)).toBe("create");
  await expect
    .poll(async () => (await blum("", "jobs")).out, patiently)
    .toMatch(/after this error: tips-0, offset 1: /);
  expect((await blum("", "skip", "tips")).out).toMatch(/value +Linz,much\n.*Nothing was changed/s);
  expect((await blum("", "skip", "tips", "--yes")).code).toBe(0);
  await expect.poll(() => rowsOf("sums"), patiently).toEqual(["Linz,3"]);
  expect(await liveJobs("tips")).toMatchObject([{ notices: [{ subject: "skipped:tips" }] }]);

  await send("tips", "Linz,little", "too,many,fields", "Linz,4");
  await expect.poll(async () => (await liveJobs("tips"))[0]?.error, patiently).toContain("offset 3");
  expect(await planOf(`SET 'blumfeld.skip-failing-records' = 'true'; ${script}`)).toBe("replace");
  await expect.poll(() => rowsOf("sums"), patiently).toEqual(["Linz,7"]);
});

test("the record that closes a window is not skipped for the window's error", { timeout: 300_000 }, async () => {
  await admin.createTopics([{ name: "readings", partitions: 1 }]);
  await send("readings", "0,2024-01-01 00:00:01", "5,2024-01-01 00:00:11", "5,2024-01-01 00:00:21");
  const script = `SET 'pipeline.name' = 'readings'; SET 'blumfeld.skip-failing-records' = 'true';
    CREATE TABLE readings (n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'kafka', 'topic' = 'readings',
      'properties.bootstrap.servers' = '${broker.bootstrap}', 'scan.startup.mode' = 'earliest-offset', 'format' = 'csv');
    CREATE TABLE shares (n INT) WITH ('connector' = 'blackhole');
    INSERT INTO shares SELECT 100 / SUM(n) FROM TABLE(TUMBLE(TABLE readings, DESCRIPTOR(ts), INTERVAL '10' SECOND))
      GROUP BY window_start, window_end;`;
  expect(await planOf(script)).toBe("create");
  const failing = [{ error: expect.stringMatching(/^the watermark after readings-0, offset 1/), notices: [] }];
  await expect.poll(() => liveJobs("readings"), patiently).toMatchObject(failing);
  expect((await blum("", "skip", "readings")).error).toContain("does not fail at a Kafka record");
});

// This test is the last, because its notice would make `blum sql jobs` exit with 1 in the others.
test("the gateway ends a rebuild without its client, even after a restart", { timeout: 300_000 }, async () => {
  await admin.createTopics(["fees", "lowest", "largest"].map((name) => ({ name, partitions: 1 })));
  // The bad record keeps the new job from catching up until it is skipped.
  await send("fees", "Linz,1", "Linz,much", "Linz,5");
  expect(await planOf(scriptOf("fees", "lowest", "MIN(TRY_CAST(amount AS INT)) FROM fees"))).toBe("create");
  const client = await GatewayClient.open({ url: gateway.url }, { "blumfeld.apply": "run" });
  for (const text of scriptOf("fees", "largest", "MAX(CAST(amount AS INT)) FROM fees").split(";").slice(0, -1))
    for await (const page of client.run(text)) void page;
  await client.close();
  await gateway.close();
  gateway = await startGateway();
  const rebuilding = async () => (await liveJobs("fees")).find((job) => job["is-rebuilding"]);
  await expect.poll(async () => (await rebuilding())?.error, patiently).toContain("offset 1");
  expect(await liveJobs("fees")).toHaveLength(2);
  expect((await blum("", "skip", (await rebuilding())!.jid, "--yes")).code).toBe(0);
  await expect.poll(() => liveJobs("fees"), patiently).toMatchObject([{ tables: [{}, { name: "largest" }] }]);
  await expect.poll(() => rowsOf("largest"), patiently).toEqual(["Linz,5"]);
  await gateway.close();
  gateway = await startGateway();
  expect(await liveJobs("fees")).toHaveLength(1);
});

test("a script's materialized table that can only be a view is named with its reason", async () => {
  const script = "CREATE MATERIALIZED TABLE mistyped WITH ('fromat' = 'json') AS SELECT 1 AS n;";
  const { code, error } = await blum(script, "apply", "-");
  expect([code, error]).toEqual([0, expect.stringMatching(/is a view.*the option 'fromat'/)]);
});
