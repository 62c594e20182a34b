// What SQL jobs store: checkpoints with the job's script, and savepoints. Each query runs with its state in memory,
// with its state on disk, and up to a savepoint. The input of the first round is deleted, so no job can compute it
// again.
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { GatewayFailure } from "@blumfeld/sql/client";
import avro from "avsc";
import { differencesOf } from "../differences.ts";
import { failureOf, jobsOf, runSql, topicTable } from "./gateway.ts";
import type { Site, Stored } from "./site.ts";
import { changesOf, customersOf, orderGapMs, ordersOf, type Query, queries } from "./sql-data.ts";

interface Job {
  /** The name of the job and of the topic with its result. */
  readonly name: string;
  readonly query: Query;
  readonly way: "memory" | "disk" | "savepoint";
}

const jobs = Object.entries(queries).flatMap(([name, query]) =>
  (["memory", "disk", "savepoint"] as const).map((way): Job => ({ name: `${name}-${way}`, query, way })),
);
const inputs = ["order-events", "customer-rows", "json-changes", "avro-changes"];
/** A file in the site with the folder of each job's state or savepoint, by the job's name. */
const foldersFile = "job-folders.json";
const foldersOf = (site: Site): Record<string, string> =>
  JSON.parse(readFileSync(join(site.root, foldersFile), "utf8"));

const orderFields = Object.entries({ id: "int", customer: "string", cents: "long" }).map(([name, type]) => ({
  name,
  type,
}));
const envelope = JSON.stringify({
  type: "record",
  name: "Envelope",
  fields: [
    { name: "before", type: ["null", { type: "record", name: "Value", fields: orderFields }], default: null },
    { name: "after", type: ["null", "Value"], default: null },
    { name: "op", type: "string" },
  ],
});

function tablesOf(site: Site, { name, query }: Job): string[] {
  const table = topicTable.bind(null, site);
  const source = (name: string, columns: string, topic: string, format: string, more = ""): string =>
    table(
      `${name} (id INT, customer STRING, cents BIGINT${columns})`,
      "kafka",
      topic,
      `'scan.startup.mode' = 'earliest-offset', 'format' = '${format}'${more}`,
    );
  const key = ", PRIMARY KEY (id) NOT ENFORCED";
  const time = `, placed AS TO_TIMESTAMP_LTZ(id * ${orderGapMs}, 3), WATERMARK FOR placed AS placed - INTERVAL '1' SECOND`;
  const raw = "'key.format' = 'raw', 'value.format' = 'raw', 'value.fields-include' = 'EXCEPT_KEY'";
  const once = `'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = '${name}'`;
  return [
    source("orders", time, "order-events", "json"),
    source("json_changes", key, "json-changes", "debezium-json"),
    source("keyless_changes", "", "json-changes", "debezium-json"),
    source(
      "avro_changes",
      key,
      "avro-changes",
      "debezium-avro-confluent",
      `, 'debezium-avro-confluent.url' = '${site.urlOf("registry")}'`,
    ),
    table(
      "customers (name STRING, city STRING, PRIMARY KEY (name) NOT ENFORCED)",
      "upsert-kafka",
      "customer-rows",
      raw,
    ),
    query.isAppended === true
      ? table("results (k STRING, v STRING)", "kafka", name, `${raw}, 'key.fields' = 'k', ${once}`)
      : table("results (k STRING, v STRING, PRIMARY KEY (k) NOT ENFORCED)", "upsert-kafka", name, raw),
  ];
}

function submit(site: Site, job: Job, from?: string): Promise<string> {
  const settings = {
    "pipeline.name": job.name,
    "execution.checkpointing.interval": "500 ms",
    "state.backend.type": job.way === "disk" ? "rocksdb" : "hashmap",
    ...(from === undefined ? {} : { "execution.state-recovery.path": from }),
  };
  const used = tablesOf(site, job).filter((text) => `results ${job.query.text}`.includes(text.split(" ")[2]!));
  return runSql(site, settings, [...used, `INSERT INTO results ${job.query.text}`]);
}

/** Writes a round's input. Returns the end offset of each topic. */
async function write(site: Site, round: number): Promise<Map<string, number>> {
  const { id } = await site.call<{ id: number }>("registry", "POST", "/subjects/avro-changes-value/versions", {
    schema: envelope,
  });
  const head = Buffer.alloc(5);
  head.writeInt32BE(id, 1);
  const type = avro.Type.forSchema(JSON.parse(envelope));
  const records = [
    ...customersOf(round).map(({ city, name }) => ({ topic: "customer-rows", key: name, value: city })),
    ...ordersOf(round).map((order) => ({ topic: "order-events", value: JSON.stringify(order) })),
    ...changesOf(round).flatMap((change) => [
      { topic: "json-changes", value: JSON.stringify(change) },
      { topic: "avro-changes", value: Buffer.concat([head, type.toBuffer(change)]) },
    ]),
  ];
  const sent = await Promise.all(records.map((record) => site.producer.send(record)));
  return new Map(sent.map(({ offset, topic }) => [topic, offset + 1]));
}

/** Waits until a job has written its last row of this round, and returns how its result differs from the right one. */
async function compare(site: Site, { name, query }: Job, id: string, round: number): Promise<string[]> {
  const right = query.result(round);
  const outcome = await site.until(`the job ${name} has written its last row`, async () => {
    const records = await site.recordsOf(name);
    if (records.some(({ key }) => key === right.at(-1)![0])) return records;
    return failureOf(site, id);
  });
  if (typeof outcome === "string") return [`${name}: the job fails: ${outcome}`];
  const rows = outcome.map(({ key, value }) => [key, value] as const);
  const result = query.isAppended === true ? rows : [...new Map(rows)].filter(([, value]) => value !== null);
  const lines = (all: readonly (readonly unknown[])[]): string[] =>
    all.map(([key, value]) => `${name} ${key}: ${value}`);
  return differencesOf(lines(right), lines(result));
}

/** Waits for a checkpoint that has begun after this call. */
async function checkpointed(site: Site, id: string): Promise<void> {
  const count = async (): Promise<number> =>
    (await site.call<{ counts: { completed: number } }>("sql", "GET", `/jobs/${id}/checkpoints`)).counts.completed;
  const before = await count();
  await site.until(`the job ${id} has taken a checkpoint`, async () => (await count()) > before + 1);
}

export const storedJobs: Stored = {
  name: "SQL jobs and savepoints",
  async fill(site) {
    await Promise.all([site.startService("sql"), site.startService("registry")]);
    await site.createTopics([...inputs, ...jobs.map(({ name }) => name)]);
    const ends = await write(site, 0);
    const folders = await Promise.all(
      jobs.map(async (job) => {
        const id = await submit(site, job);
        const wrong = await compare(site, job, id, 0);
        if (wrong.length > 0) throw new Error(`the release itself is wrong: ${wrong.join("; ")}`);
        if (job.way === "savepoint")
          return runSql(site, { "execution.checkpointing.savepoint-dir": "savepoints" }, [
            `STOP JOB '${id}' WITH SAVEPOINT`,
          ]);
        await checkpointed(site, id);
        return `jobs/${id}`;
      }),
    );
    writeFileSync(
      join(site.root, foldersFile),
      JSON.stringify(Object.fromEntries(jobs.map(({ name }, i) => [name, folders[i]]))),
    );
    // The newest order stays, because the columns of a topic without CREATE TABLE are found in its records.
    await site.admin.deleteRecords(
      inputs.map((topic) => ({ topic, partition: 0, beforeOffset: ends.get(topic)! - 1 })),
    );
    return jobs.flatMap(({ name, query }) => query.result(1).map(([key, value]) => `${name} ${key}: ${value}`));
  },
  async resume(site) {
    // A stored script has the broker's address. In a moved directory, each job is submitted again, from its old folder.
    if (site.isMoved) renameSync(join(site.root, "jobs"), join(site.root, "old-jobs"));
    await site.startService("registry");
    await site.startService("sql");
    const folders = foldersOf(site);
    const resumed = await jobsOf(site);
    await write(site, 1);
    const wrong = jobs.map(async (job) => {
      const { name, way } = job;
      const folder = folders[name]!;
      try {
        const id =
          way === "savepoint" || site.isMoved
            ? await submit(site, job, folder.replace(/^jobs\//, "old-jobs/"))
            : resumed.find((each) => each.name === name && folder.endsWith(each.jid))?.jid;
        return id === undefined ? [`${name}: the job is gone`] : await compare(site, job, id, 1);
      } catch (error) {
        if (error instanceof GatewayFailure) return [`${name}: the job is refused: ${error.message}`];
        throw error;
      }
    });
    return (await Promise.all(wrong)).flat();
  },
  async damage(site) {
    const folders = foldersOf(site);
    for (const name of ["join-disk", "window-savepoint"]) rmSync(join(site.root, folders[name]!), { recursive: true });
    await site.erase("aggregate-memory", /^last0$/);
    return [
      // Only a release that stores its list of jobs lets the gateway name the lost one.
      /join-disk: the job (is gone|fails: .*has not resumed)/,
      /window-savepoint: the job (is refused|fails)/,
      /before: aggregate-memory last0/,
    ];
  },
};
