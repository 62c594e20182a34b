// The workloads of the SQL gateway: jobs from a topic with JSON to another.
import { equal } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { GatewayClient } from "@blumfeld/sql/client";
import { createTopics, ordersInStep, recordCountOf, sendOrders } from "./order-topics.ts";
import { bootstrapServers, runWorkload, serviceUrl, setMark } from "./workload.ts";

const jobs = [
  {
    verb: "filter",
    query: "SELECT id, UPPER(customer) AS customer, price * 2 AS price FROM orders WHERE MOD(id, 2) = 0",
    rowCountOf: (orderCount: number) => orderCount / 2,
  },
  {
    verb: "aggregate",
    query: `SELECT customer, COUNT(*) AS n, SUM(price) AS total
      FROM TUMBLE(TABLE orders, DESCRIPTOR(ts), INTERVAL '1' SECOND) GROUP BY customer, window_start, window_end`,
    // A window has 1,000 orders of 100 customers, and the last one stays open.
    rowCountOf: (orderCount: number) => 100 * (orderCount / 1000 - 1),
  },
  {
    verb: "join",
    query: "SELECT a.id, a.price, b.customer FROM orders AS a JOIN orders AS b ON a.id = b.id + 1",
    rowCountOf: (orderCount: number) => orderCount - 1,
  },
];

const columns = `id BIGINT, customer STRING, price DOUBLE, placed BIGINT, note STRING,
  ts AS TO_TIMESTAMP_LTZ(placed, 3), WATERMARK FOR ts AS ts - INTERVAL '0.1' SECOND`;
// The two builds must do the same work, and their default guarantees may differ.
const optionsOf = (topic: string): string => `'connector' = 'kafka', 'topic' = '${topic}', 'format' = 'json',
  'properties.bootstrap.servers' = '${bootstrapServers}', 'scan.startup.mode' = 'earliest-offset',
  'sink.delivery-guarantee' = 'at-least-once'`;

const session = await GatewayClient.open(
  { url: serviceUrl, fetch, sleep: () => sleep(100) },
  { "parallelism.default": "1", "execution.checkpointing.interval": "1 s", "table.local-time-zone": "UTC" },
);

/** Returns the id of the statement's job, if it has one. */
async function run(statement: string): Promise<string | null> {
  let jobId: string | null = null;
  for await (const page of session.run(statement)) jobId ??= page.jobId;
  return jobId;
}

for (const { query, rowCountOf, verb } of jobs) {
  await createTopics(`${verb}-in`, `${verb}-out`);
  const statements = [
    `CREATE DATABASE of_${verb}`,
    `USE of_${verb}`,
    `CREATE TABLE orders (${columns}) WITH (${optionsOf(`${verb}-in`)})`,
  ];
  for (const statement of statements) await run(statement);
  const jobId = await run(`CREATE TABLE results WITH (${optionsOf(`${verb}-out`)}) AS ${query}`);
  await sleep(2000);
  // The steps span two seconds, which is the period of the gateway's housekeeping.
  const workload = {
    name: `${verb} ${ordersInStep} rows`,
    processes: ["sql"],
    stepCount: 80,
    stepMs: 25,
    fetchRoundsMax: 0.5,
  };
  const stepCount = await runWorkload(workload, (step) => sendOrders(`${verb}-in`, step));
  await sleep(500);
  equal(await recordCountOf(`${verb}-out`), rowCountOf(stepCount * ordersInStep));
  await run(`STOP JOB '${jobId}'`);
}
await setMark("end");
