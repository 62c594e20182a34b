// Runs a job in real worker threads, on topics of a real broker.
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { MemoryDisk } from "@blumfeld/host/disk";
import { startSubject } from "@blumfeld/testing/suites/client/subject.ts";
import { expect, test } from "vitest";
import { countAll, declareTable, TableEnvironment } from "./api/table/index.ts";
import { sql } from "./functions/user/index.ts";
import { SqlEngine } from "./session/engine.ts";
import { workerThreads } from "./session/subtask-threads.ts";

const cityCount = 11;
const ordersPerRun = 1100;
/** Real threads, however few cores the machine has. */
const threads = { start: workerThreads.start, countMax: 8 };

test("a job from topic to topic is stopped with a savepoint, and goes on exactly once with another parallelism", async () => {
  const broker = await startSubject({});
  const engine = new SqlEngine({ disk: new MemoryDisk(), threads });
  try {
    const bootstrapServers = broker.bootstrap;
    await using admin = new Admin({ bootstrapServers });
    await using producer = new Producer({ bootstrapServers, compression: "lz4" });
    await admin.createTopics([{ name: "orders", partitions: 2 }, { name: "counts" }]);
    const runner = engine.openRunner(new Map([["execution.checkpointing.savepoint-dir", "savepoints"]]));
    const kafka = `'properties.bootstrap.servers' = '${bootstrapServers}'`;
    await runner.execute(
      `CREATE TABLE orders (city STRING) WITH ('connector' = 'kafka', 'topic' = 'orders', 'format' = 'json', 'json.ignore-parse-errors' = 'true', 'scan.startup.mode' = 'earliest-offset', 'properties.group.id' = 'job', ${kafka})`,
    );
    await runner.execute(
      `CREATE TABLE counts (city STRING PRIMARY KEY NOT ENFORCED, n BIGINT) WITH ('connector' = 'upsert-kafka', 'topic' = 'counts', 'key.format' = 'raw', 'value.format' = 'json', 'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = 'job', ${kafka})`,
    );
    const parallelisms = [3, 1, 2];
    for (const [run, parallelism] of parallelisms.entries()) {
      const values = Array.from({ length: ordersPerRun }, (_, at) =>
        JSON.stringify({ city: `city ${at % cityCount}` }),
      );
      await producer.send(["{", "{", ...values].map((value, at) => ({ topic: "orders", partition: at % 2, value })));
      await runner.execute(`SET 'parallelism.default' = '${parallelism}'`);
      const { jobId } = await runner.execute("INSERT INTO counts SELECT city, COUNT(*) FROM orders GROUP BY city");
      const job = engine.jobs.find(jobId!)!;
      await expect
        .poll(() => job.status)
        .toMatchObject({ parallelism, error: null, sources: [{ rows: ordersPerRun, pendingRecords: 0 }] });
      await job.savepoint("savepoints");
      const end = (ordersPerRun / 2 + 1) * (run + 1);
      await expect.poll(() => admin.listGroupOffsets("job")).toMatchObject([{ offset: end }, { offset: end }]);
      await runner.execute(`SET 'execution.state-recovery.path' = '${await job.stop("savepoints")}'`);
      expect(job.status).toMatchObject({ restarts: 0, dropped: [{ count: 2 }] });
    }
    await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
    consumer.assign([{ topic: "counts", partition: 0, startAt: "beginning" }]);
    const counts = new Map<string, number[]>();
    for await (const { value } of consumer.messages({ until: "end" })) {
      const { city, n } = JSON.parse(String(value)) as { city: string; n: number };
      counts.set(city, [...(counts.get(city) ?? []), n]);
    }
    const rising = Array.from({ length: (ordersPerRun / cityCount) * parallelisms.length }, (_, at) => at + 1);
    expect([...counts.values()]).toEqual(Array(cityCount).fill(rising));
  } finally {
    await engine.close();
    await broker.close();
  }
}, 180_000);

test("a query of the Table API runs in several threads", async () => {
  const started: number[] = [];
  const start: typeof threads.start = (count, onFailure) => {
    started.push(count);
    return threads.start(count, onFailure);
  };
  const settings = { "parallelism.default": "2" };
  await using env = TableEnvironment.create({ mode: "batch", settings, threads: { ...threads, start } });
  const sequence = { "fields.id.kind": "sequence", "fields.id.start": 1, "fields.id.end": 300 };
  const numbers = declareTable("numbers", { id: sql.int }, { with: { connector: "datagen", ...sequence } });
  env.createTable(numbers);
  const counts = env
    .from(numbers)
    .select((n) => ({ rest: n.id.mod(10) }))
    .groupBy("rest")
    .select((n) => ({ rest: n.rest, count: countAll() }));
  const rows: unknown[] = [];
  for await (const row of counts.orderBy("rest").execute().collect()) rows.push(row);
  expect(rows).toEqual(Array.from({ length: 10 }, (_, rest) => ({ rest, count: 30 })));
  expect(started).toEqual([2]);
});
