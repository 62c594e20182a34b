// Tests real jobs that move between gateways.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { freshnessPath } from "@blumfeld/core/freshness";
import { roleSetting } from "@blumfeld/core/model";
import { type RunningService, startService } from "@blumfeld/service";
import { readTable } from "@blumfeld/service/read-table";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { BucketDouble } from "@blumfeld/testing/support/connect/bucket-double.ts";
import { expect, onTestFinished, test } from "vitest";
import { listJobs } from "./gateway-client.ts";
import { GatewayClient, sqlServiceOf } from "./index.ts";

const soon = <Value>(look: () => Promise<Value>) => expect.poll(look, { timeout: 60_000 });
const jobsOf = ({ url }: RunningService) => listJobs({ url, fetch });

async function run({ url }: RunningService, statements: readonly string[]): Promise<void> {
  const client = await GatewayClient.open({ url, fetch });
  for (const statement of statements) for await (const _ of client.run(statement));
}

async function openShop() {
  const broker = await startSubject({ "group.initial.rebalance.delay.ms": 0 });
  const bootstrapServers = broker.bootstrap;
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-failover-"));
  const admin = new Admin({ bootstrapServers });
  const producer = new Producer({ bootstrapServers });
  onTestFinished(async () => {
    await Promise.all([admin.close(), producer.close()]);
    await broker.close();
    rmSync(folder, { recursive: true, force: true });
  });
  await admin.createTopics(["sales", "totals"].map((name) => ({ name, partitions: 1, replicationFactor: 1 })));
  const cluster = `'properties.bootstrap.servers' = '${bootstrapServers}'`;
  const totals = async (): Promise<number[]> => {
    const found: number[] = [];
    await readTable(admin, "totals", (_, value) => found.push(JSON.parse(value!).cents));
    return found;
  };
  let soldCount = 0;
  return {
    admin,
    folder,
    script: [
      "SET 'execution.checkpointing.interval' = '200 ms'",
      `CREATE TABLE sold (shop STRING, cents INT) WITH ('connector' = 'kafka', 'topic' = 'sales', 'format' = 'json', ${cluster},
        'properties.group.id' = 'revenue', 'properties.auto.offset.reset' = 'earliest')`,
      `CREATE TABLE sums (shop STRING, cents INT, PRIMARY KEY (shop) NOT ENFORCED) WITH ('connector' = 'upsert-kafka', ${cluster},
        'topic' = 'totals', 'key.format' = 'json', 'value.format' = 'json',
        'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = 'revenue')`,
      "INSERT INTO sums SELECT shop, SUM(cents) FROM sold GROUP BY shop",
    ],
    start: (settings: Record<string, string> = {}) =>
      startService(sqlServiceOf([]), {
        bootstrapServers,
        port: 0,
        properties: { "state.dir": mkdtempSync(join(folder, "jobs-")), ...settings },
      }),
    /** Resolves when the results have each total exactly once. */
    async sell(): Promise<void> {
      await producer.send({ topic: "sales", value: '{"shop":"a","cents":1}' });
      await soon(totals).toEqual(Array.from({ length: ++soldCount }, (_, index) => index + 1));
      await soon(() => admin.listGroupOffsets("revenue")).toMatchObject([{ offset: soldCount }]);
    },
  };
}

test("a follower forwards statements, and continues from the checkpoints in a bucket", async () => {
  const shop = await openShop();
  await using bucket = await BucketDouble.start();
  const settings = {
    "sql-gateway.group.id": "shop",
    "state.checkpoints.dir": "s3://lake/checkpoints",
    "s3.endpoint": bucket.settings["store.url"]!,
    "s3.access-key": "who",
    "s3.secret-key": "what",
  };
  await using first = await shop.start(settings);
  await using second = await shop.start(settings);
  await run(second, shop.script);
  await shop.sell();
  const [job] = await jobsOf(first);
  expect([...bucket.objects.keys()][0]).toContain(`checkpoints/${job!.jid}/shared/`);
  await first.close();
  await shop.sell();
  expect(await jobsOf(second)).toMatchObject([{ jid: job!.jid, state: "RUNNING", notices: [] }]);
});

test("a job without the state does not begin at the group's offsets", async () => {
  const shop = await openShop();
  await using first = await shop.start();
  await run(first, shop.script);
  await shop.sell();
  await first.close();
  await using temporary = await shop.start({ "state.dir": "" });
  await run(temporary, shop.script);
  const error = expect.stringContaining("The group revenue is at offset 1");
  await soon(() => jobsOf(temporary)).toMatchObject([{ state: "FAILED", error }]);
});

test("in a rehearsal, a job that writes files waits, and one on topics runs", async () => {
  const shop = await openShop();
  const toFiles = [
    "CREATE TABLE numbers (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1')",
    `CREATE TABLE files (n INT) WITH ('connector' = 'filesystem', 'format' = 'json', 'path' = '${shop.folder}/files')`,
    "INSERT INTO files SELECT * FROM numbers",
  ];
  const becomes = async (value: string): Promise<void> => {
    await shop.admin.alterConfigs([
      { type: "broker", name: "", changes: [{ name: roleSetting, operation: "set", value }] },
    ]);
    await soon(async () => (await shop.admin.describeCluster()).role ?? "primary").toBe(value);
  };
  await using first = await shop.start();
  await run(first, [...shop.script, ...toFiles]);
  await shop.sell();
  await first.close();
  await becomes("rehearsal");
  await using second = await shop.start();
  await shop.sell();
  await soon(() => jobsOf(second)).toMatchObject([{ state: "SUSPENDED", error: null }, { state: "RUNNING" }]);
  expect(await (await fetch(second.url + freshnessPath)).text()).toContain("would write the filesystem table files");
  await expect(run(second, toFiles)).rejects.toThrow("is a rehearsal");
  await second.close();
  await becomes("primary");
  await using third = await shop.start();
  await soon(() => jobsOf(third)).toMatchObject([{ state: "RUNNING" }, { state: "RUNNING" }]);
});
