// Kills the process of an SQL job again and again while it reads and writes topics. Readers of the result must see each order counted exactly once.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { startBroker } from "blumfeld";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Bundles, Restarting } from "../../commands/exactly-once/processes.ts";
import type { JobPlan } from "../../commands/sql-kills/job-process.ts";

const program = "sql-kills/job-process";
const fullHeap = "sql-kills/full-heap-process";
const cityCount = 7;
const killsMax = 6;
const ordersInTurn = 20;

let bundles: Bundles;
beforeAll(async () => {
  bundles = await Bundles.create([program, fullHeap]);
}, 60_000);
afterAll(() => bundles.remove());

const statementsFor = (bootstrap: string, settings: readonly string[]): readonly string[] => [
  "SET 'execution.checkpointing.interval' = '100 ms'",
  ...settings,
  `CREATE TABLE orders (city INT, total INT) WITH ('connector' = 'kafka', 'topic' = 'orders', 'properties.bootstrap.servers' = '${bootstrap}',
    'scan.startup.mode' = 'earliest-offset', 'format' = 'csv')`,
  `CREATE TABLE totals (city INT, n BIGINT, PRIMARY KEY (city) NOT ENFORCED) WITH ('connector' = 'upsert-kafka', 'topic' = 'totals',
    'properties.bootstrap.servers' = '${bootstrap}', 'key.format' = 'csv', 'value.format' = 'csv',
    'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = 'totals')`,
  "INSERT INTO totals SELECT city, COUNT(*) FROM orders GROUP BY city",
];

test("jobs whose states outgrow the heap use the disk or fail, and another job goes on", {
  timeout: 360_000,
}, async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ["--max-old-space-size=96", bundles.file(fullHeap)]);
  const failed = {
    state: "FAILED",
    restarts: 0,
    error: expect.stringMatching(/heap of 96 MB.*cannot be written.*io\.tmp\.dirs/),
  };
  expect(JSON.parse(stdout)).toEqual([
    { state: "RUNNING", restarts: 0, error: null },
    { state: "FINISHED", restarts: 0, error: null },
    failed,
    failed,
    failed,
    { ...failed, error: expect.stringMatching(/more result rows.*heap of 96 MB/) },
  ]);
});

test.each([
  ["in memory", []],
  ["on disk", ["SET 'state.backend.type' = 'rocksdb'", "SET 'blumfeld.state.records.max' = '10'"]],
])(
  "a job with its state %s counts each order once, although its process is killed",
  {
    timeout: 180_000,
  },
  async (_name, settings) => {
    const random = seededRandom(1);
    const stateDirectory = mkdtempSync(join(tmpdir(), "blumfeld-sql-kills-"));
    const broker = await startBroker({ storage: "memory", port: 0 });
    const bootstrapServers = broker.bootstrap;
    const plan: JobPlan = { stateDirectory, statements: statementsFor(bootstrapServers, settings) };
    const lines: string[] = [];
    const job = new Restarting(
      "job",
      bundles.file(program),
      () => plan,
      (line) => lines.push(line),
    );
    try {
      await using admin = new Admin({ bootstrapServers });
      await admin.createTopics(["orders", "totals"].map((name) => ({ name, partitions: 2 })));
      await using producer = new Producer({ bootstrapServers });
      await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
      await consumer.assignTopics(["totals"], "beginning");
      job.start();
      const sent = new Map<string, number>();
      const counted = new Map<string, number>();
      const sum = (counts: ReadonlyMap<string, number>): number =>
        [...counts.values()].reduce((all, one) => all + one, 0);
      let kills = 0;
      let killedAt = 0;
      while (kills < killsMax || sum(counted) < sum(sent)) {
        if (kills < killsMax) {
          const cities = Array.from({ length: ordersInTurn }, () => String(random.below(cityCount)));
          for (const city of cities) sent.set(city, (sent.get(city) ?? 0) + 1);
          await producer.send(cities.map((city) => ({ topic: "orders", key: city, value: `${city},1` })));
        }
        for (const { key, value } of await consumer.poll(50)) {
          const city = String(key);
          const count = Number(String(value).split(",")[1]);
          expect(count, `${city}, after ${kills} kills: ${lines.join("\n")}`).toBe((counted.get(city) ?? 0) + 1);
          counted.set(city, count);
        }
        // Each process gets some work done before it is killed.
        if (kills === killsMax || sum(counted) < killedAt + 100 + random.below(200)) continue;
        job.kill();
        kills++;
        killedAt = sum(counted);
      }
      expect(await consumer.poll(500)).toEqual([]);
      expect(counted).toEqual(sent);
    } finally {
      await job.stop();
      await broker.close();
      rmSync(stateDirectory, { recursive: true, force: true });
    }
  },
);
