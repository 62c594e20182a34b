// Sends orders while a job copies and counts them, and kills and pauses the job and the broker meanwhile. The seed decides
// about the faults, but not what the processes do at that moment.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Admin, Consumer, Producer } from "@blumfeld/client";
import { seededRandom } from "@blumfeld/core/base";
import { freePort } from "../compat/runner/process.ts";
import type { BrokerPlan } from "../exactly-once/plan.ts";
import { Bundles, Restarting } from "../exactly-once/processes.ts";
import type { JobPlan } from "./job-process.ts";

export type Guarantee = "exactly-once" | "at-least-once";

export interface KillsOptions {
  readonly guarantee: Guarantee;
  readonly faults: number;
  readonly minutesMax: number;
  readonly seed: number;
}

export interface KillsOutcome {
  readonly orders: number;
  /** How many copies of orders came more than once. */
  readonly repeats: number;
  /** What is wrong with the results. */
  readonly findings: readonly string[];
}

const jobProgram = "sql-kills/job-process";
const brokerProgram = "exactly-once/broker-process";
const cityCount = 50;
const ordersAtOnce = 500;
const backlogMax = 10_000;
/** Some pauses are longer than this, so that the broker aborts the job's open transaction. */
const transactionTimeoutMs = 3000;
const pauseMsMax = 5000;

function statementsFor(bootstrap: string, guarantee: Guarantee): readonly string[] {
  const topic = (name: string): string => `'topic' = '${name}', 'properties.bootstrap.servers' = '${bootstrap}'`;
  const sink = `'sink.delivery-guarantee' = '${guarantee}', 'sink.transactional-id-prefix' = 'orders',
    'properties.transaction.timeout.ms' = '${transactionTimeoutMs}'`;
  return [
    "SET 'execution.checkpointing.interval' = '200 ms'",
    "SET 'restart-strategy.exponential-delay.max-backoff' = '1 s'",
    `CREATE TABLE orders (id INT, city INT) WITH ('connector' = 'kafka', ${topic("orders")},
      'scan.startup.mode' = 'earliest-offset', 'format' = 'csv')`,
    `CREATE TABLE copies (id INT) WITH ('connector' = 'kafka', ${topic("copies")}, 'format' = 'csv', ${sink})`,
    `CREATE TABLE totals (city INT, n BIGINT, PRIMARY KEY (city) NOT ENFORCED) WITH ('connector' = 'upsert-kafka',
      ${topic("totals")}, 'key.format' = 'csv', 'value.format' = 'csv', ${sink})`,
    // Each order is a record of the state, so that checkpoints have several blocks.
    `EXECUTE STATEMENT SET BEGIN
      INSERT INTO copies SELECT id FROM orders;
      INSERT INTO totals SELECT city, COUNT(note) FROM (
        SELECT city, MAX(REPEAT('x', 100) || CAST(id AS STRING)) AS note FROM orders GROUP BY id, city) GROUP BY city;
    END`,
  ];
}

/** What readers of the job's results have seen. */
class Results {
  readonly copies = new Set<number>();
  readonly totals = new Map<number, number>();
  repeats = 0;

  async read(consumer: Consumer, waitMs: number): Promise<void> {
    for (const { key, topic, value } of await consumer.poll(waitMs)) {
      if (topic === "totals") this.totals.set(Number(String(key)), Number(String(value).split(",")[1]));
      else if (this.copies.has(Number(String(value)))) this.repeats++;
      else this.copies.add(Number(String(value)));
    }
  }

  /** What is missing or wrong after this many orders. The order with the id n is of the city n modulo `cityCount`. */
  findings(orders: number): string[] {
    const wanted = orders / cityCount;
    const cities = [...Array(cityCount).keys()].filter((city) => this.totals.get(city) !== wanted);
    return [
      ...(this.copies.size === orders ? [] : [`${this.copies.size} of ${orders} orders were copied`]),
      ...cities.map((city) => `the city ${city} has ${this.totals.get(city)} orders, and not ${wanted}`),
    ];
  }
}

export async function runKills({ faults, guarantee, minutesMax, seed }: KillsOptions): Promise<KillsOutcome> {
  const random = seededRandom(seed);
  const deadline = AbortSignal.timeout(minutesMax * 60_000);
  const directory = mkdtempSync(join(tmpdir(), "blumfeld-sql-kills-"));
  const bundles = await Bundles.create([jobProgram, brokerProgram]);
  const brokerPlan: BrokerPlan = { dataDirectory: join(directory, "broker"), port: await freePort() };
  const bootstrapServers = `127.0.0.1:${brokerPlan.port}`;
  const plan: JobPlan = {
    stateDirectory: join(directory, "jobs"),
    statements: statementsFor(bootstrapServers, guarantee),
  };
  const broker = new Restarting(
    "broker",
    bundles.file(brokerProgram),
    () => brokerPlan,
    () => {},
  );
  const job = new Restarting(
    "job",
    bundles.file(jobProgram),
    () => plan,
    () => {},
  );
  try {
    broker.start();
    while (!broker.lines.includes("ready")) await sleep(20, null, { signal: deadline });
    await using admin = new Admin({ bootstrapServers });
    await admin.createTopics(["orders", "copies", "totals"].map((name) => ({ name, partitions: 3 })));
    await using producer = new Producer({ bootstrapServers });
    await using consumer = new Consumer({ bootstrapServers, isolationLevel: "read_committed" });
    await consumer.assignTopics(["copies", "totals"], "beginning");
    job.start();
    const results = new Results();
    let orders = 0;
    const sendAndRead = async (): Promise<void> => {
      const ids = Array.from({ length: orders - results.copies.size < backlogMax ? ordersAtOnce : 0 }, () => orders++);
      if (ids.length > 0)
        await producer.send(ids.map((id) => ({ topic: "orders", key: `${id}`, value: `${id},${id % cityCount}` })));
      await results.read(consumer, 50);
      await sleep(50);
    };
    for (let fault = 0; fault < faults && !deadline.aborted; fault++) {
      // The job has got over the last fault when it has copied an order that was sent after it.
      for (const first = orders; !results.copies.has(first) && !deadline.aborted;) await sendAndRead();
      for (let left = random.below(5); left >= 0; left--) await sendAndRead();
      const target = fault % 2 === 0 ? job : broker;
      if (fault % 4 >= 2) target.kill();
      else await pause(target, random.below(pauseMsMax));
    }
    while (results.findings(orders).length > 0 && !deadline.aborted) await results.read(consumer, 200);
    await results.read(consumer, 1000);
    const { repeats } = results;
    const findings = results.findings(orders);
    if (guarantee === "exactly-once" && repeats > 0) findings.push(`${repeats} orders were copied again`);
    if (deadline.aborted) findings.push(`the run has taken more than ${minutesMax} minutes`);
    return { orders, repeats, findings: findings.length === 0 ? [] : [...findings, ...job.lines.slice(-5)] };
  } finally {
    await Promise.all([job.stop(), broker.stop()]);
    bundles.remove();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function pause(target: Restarting, ms: number): Promise<void> {
  target.pause();
  await sleep(ms);
  target.resume();
}
