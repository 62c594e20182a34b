// SQL's workloads. Each checks its result.
import { join } from "node:path";
import { Admin, Producer } from "@blumfeld/client";
import { GatewayClient } from "@blumfeld/sql/client";
import { startBroker } from "blumfeld";
import { type ServiceProcess, startServiceProcess } from "../service-process.ts";
import { type Cost, type SmallHeaps, until } from "./cost.ts";

/** Reads the table `t`, whose column `n` has the numbers from 1 on, and in which two rows have the same `k`. Its one result row has the column `v`. */
export interface SqlWorkload {
  readonly title: string;
  readonly isBatch?: boolean;
  /** `half` is half the number of rows. */
  query(half: number): string;
  result(half: number): number;
}

const count = (query: string): string => `SELECT COUNT(*) AS v FROM (${query})`;
/** Each row of the second half replaces the lowest value of this table. */
const latest = (half: number): string => `(SELECT MAX(n) AS m FROM t GROUP BY MOD(n, ${half}))`;

export const sqlWorkloads: Readonly<Record<string, SqlWorkload>> = {
  distinct: {
    title: "`COUNT(DISTINCT)` in one group",
    query: () => "SELECT COUNT(DISTINCT n) AS v FROM t",
    result: (half) => 2 * half,
  },
  min: {
    title: "`MIN` of one group whose oldest rows change",
    query: (half) => `SELECT MIN(m) AS v FROM ${latest(half)}`,
    result: (half) => half + 1,
  },
  "top-n": {
    title: "Top-10 of one partition whose first rows change",
    query: (half) => `SELECT SUM(m) AS v FROM (SELECT m FROM ${latest(half)} ORDER BY m LIMIT 10)`,
    result: (half) => 10 * half + 55,
  },
  join: {
    title: "a regular join",
    query: () => count("SELECT a.n FROM t a JOIN t b ON a.n = b.n + 1"),
    result: (half) => 2 * half - 1,
  },
  "interval-join": {
    title: "an interval join",
    query: () =>
      count("SELECT a.n FROM t a JOIN t b ON a.n = b.n + 1 AND a.ts BETWEEN b.ts AND b.ts + INTERVAL '1' HOUR"),
    result: (half) => 2 * half - 1,
  },
  hop: {
    title: "`HOP` with a group for each row",
    query: () =>
      count(`SELECT n FROM HOP(TABLE t, DESCRIPTOR(ts), INTERVAL '10' MINUTE, INTERVAL '20' MINUTE)
        GROUP BY n, window_start, window_end`),
    result: (half) => 4 * half,
  },
  session: {
    title: "`SESSION` with two rows in each",
    query: () =>
      count(`SELECT k FROM SESSION(TABLE t PARTITION BY k, DESCRIPTOR(ts), INTERVAL '1' DAY)
        GROUP BY k, window_start, window_end`),
    result: (half) => half,
  },
  over: {
    title: "`OVER` by time, in 1,000 partitions",
    query: () =>
      `SELECT MAX(m) AS v FROM (SELECT MIN(n) OVER (PARTITION BY MOD(n, 1000) ORDER BY ts ROWS 10 PRECEDING) AS m FROM t)`,
    result: (half) => 2 * half - 10_000,
  },
  pattern: {
    title: "`MATCH_RECOGNIZE` with two rows in each partition",
    query: () =>
      count(`SELECT * FROM t MATCH_RECOGNIZE (
        PARTITION BY k ORDER BY ts MEASURES B.n AS m PATTERN (A B) DEFINE B AS B.n > A.n)`),
    result: (half) => half,
  },
  "batch-sort": {
    title: "`ROW_NUMBER` over all rows in batch mode",
    isBatch: true,
    query: (half) =>
      count(`SELECT * FROM (SELECT n, ROW_NUMBER() OVER (ORDER BY n DESC) AS r FROM t) WHERE n + r = ${2 * half + 1}`),
    result: (half) => 2 * half,
  },
};

/** Returns the last row of the last statement. */
async function run(gateway: ServiceProcess, statements: readonly string[], isBatch = false): Promise<string> {
  const settings = { "execution.runtime-mode": isBatch ? "batch" : "streaming" };
  const session = await GatewayClient.open({ url: gateway.url }, settings);
  let row = "";
  for (const statement of statements)
    for await (const { rows } of session.run(statement)) row = rows.at(-1)?.fields.join() ?? row;
  await session.close();
  return row;
}

const startGateway = (bootstrap: string, folder: string): Promise<ServiceProcess> =>
  startServiceProcess("sql", bootstrap, [
    "--set",
    `state.dir=${folder}`,
    "--set",
    "sql-gateway.group.id=sizes",
    "--log-level",
    "error",
  ]);

/** The watermark is a day behind, so all rows are in the job's state before the first one leaves it. */
export async function measureSql(workload: SqlWorkload, rowCount: number, heaps: SmallHeaps): Promise<Cost[]> {
  await using broker = await startBroker({ port: 0, dataDirectory: join(heaps.folder, "data") });
  await using gateway = await startGateway(broker.bootstrap, join(heaps.folder, "jobs"));
  const wanted = workload.result(rowCount / 2);
  const statements = [
    "SET 'table.dml-sync' = 'true'",
    `CREATE TEMPORARY TABLE t (n BIGINT, k AS MOD(n, ${rowCount / 2}),
      ts AS TO_TIMESTAMP_LTZ(n, 3), WATERMARK FOR ts AS ts - INTERVAL '1' DAY)
      WITH ('connector' = 'datagen', 'rows-per-second' = '100000000',
      'fields.n.kind' = 'sequence', 'fields.n.start' = '1', 'fields.n.end' = '${rowCount}')`,
    `CREATE TEMPORARY TABLE results (id INT, v BIGINT, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'upsert-kafka',
      'topic' = 'results', 'properties.bootstrap.servers' = '${broker.bootstrap}', 'key.format' = 'json', 'value.format' = 'json')`,
    `INSERT INTO results SELECT 1, v FROM (${workload.query(rowCount / 2)}) WHERE v = ${wanted}`,
  ];
  const cost = await heaps.costOf(gateway.pid, rowCount, () => run(gateway, statements, workload.isBatch));
  const found = await run(gateway, ["SELECT v FROM results"], true);
  if (found !== String(wanted)) throw new Error(`the result of ${rowCount} rows is not ${wanted}`);
  return [cost];
}

interface ListedJob {
  readonly name: string;
  readonly state: string;
  readonly error?: string;
  readonly "pending-records"?: number;
  readonly "checkpoint-time"?: number;
}

/** Resolves when the only job has read all records, and has stored a checkpoint afterwards. */
async function untilStored({ url }: ServiceProcess): Promise<void> {
  let caughtUpMs = Number.POSITIVE_INFINITY;
  await until("the job has caught up", async () => {
    const { jobs = [] } = (await (await fetch(`${url}/jobs/overview`)).json()) as { jobs?: ListedJob[] };
    const job = jobs.find(({ name }) => name.includes("totals"));
    if (job?.state === "FAILED") throw new Error(job.error);
    if (job?.["pending-records"] === 0) caughtUpMs = Math.min(caughtUpMs, Date.now());
    return (job?.["checkpoint-time"] ?? 0) > caughtUpMs;
  });
}

async function sendOrders(bootstrapServers: string, first: number, end: number): Promise<void> {
  await using producer = new Producer({ bootstrapServers });
  for (let from = first; from < end; from += 10_000) {
    const orders = Array.from({ length: Math.min(10_000, end - from) }, (_, at) => ({
      topic: "orders",
      value: `{"customer":"customer-${String(from + at).padStart(8, "0")}","amount":3}`,
    }));
    await producer.send(orders);
  }
}

export const tableStages = [
  "a materialized table with a key for each row",
  "– another gateway takes it over after `kill -9`",
  "– a query sums it by its name",
];

export async function measureTable(keyCount: number, heaps: SmallHeaps): Promise<Cost[]> {
  await using broker = await startBroker({ port: 0, dataDirectory: join(heaps.folder, "data") });
  const { bootstrap } = broker;
  await using admin = new Admin({ bootstrapServers: bootstrap });
  await admin.createTopic({ name: "orders", partitions: 1 });
  await sendOrders(bootstrap, 0, keyCount);
  await using first = await startGateway(bootstrap, join(heaps.folder, "first"));
  const built = await heaps.costOf(first.pid, keyCount, async () => {
    await run(first, [
      "CREATE MATERIALIZED TABLE totals AS SELECT customer, COUNT(*) AS n, SUM(amount) AS total FROM orders GROUP BY customer",
    ]);
    await untilStored(first);
  });
  await using second = await startGateway(bootstrap, join(heaps.folder, "second"));
  process.kill(first.pid, "SIGKILL");
  await sendOrders(bootstrap, 0, 1);
  const takenOver = await heaps.costOf(second.pid, keyCount, () => untilStored(second));
  const summed = await heaps.costOf(second.pid, keyCount, async () => {
    const row = await run(second, ["SELECT COUNT(*), SUM(total) FROM totals"], true);
    if (row !== `${keyCount},${3 * (keyCount + 1)}`) throw new Error(`the table's count and sum are ${row}`);
  });
  return [built, takenOver, summed];
}
