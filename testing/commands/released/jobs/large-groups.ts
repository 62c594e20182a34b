// SQL jobs whose state has thousands of rows under one key, in both backends. The input of the first round is deleted,
// so no job can compute its state again.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { differencesOf } from "../differences.ts";
import { failureOf, runSql, topicTable, untilListed } from "../platform/gateway.ts";
import { deleteAllRecords, hasCommitted, untilStable } from "../platform/offsets.ts";
import type { Site, Stored } from "../platform/site.ts";
import { type InputTopic, inputOf, inputTopics, type Query, queries } from "./large-groups-data.ts";

interface Job {
  /** The name of the job, of its group, and of the topic with its result. */
  readonly name: string;
  readonly query: Query;
  readonly backend: string;
  /** Whether the release stops it with a savepoint. */
  readonly isSaved: boolean;
}

const runningJobs = Object.entries(queries).flatMap(([name, query]) =>
  ["hashmap", "rocksdb"].map((backend): Job => ({ name: `${name}-${backend}`, query, backend, isSaved: false })),
);
const savedJobs = runningJobs.map((job): Job => ({ ...job, name: `${job.name}-saved`, isSaved: true }));

const upserts = ["upsert-kafka", "'key.format' = 'json', 'value.format' = 'json'"] as const;
const inputTables: Readonly<Record<InputTopic, readonly [columns: string, connector: string, options: string]>> = {
  items: ["id INT, shop STRING, cents BIGINT, PRIMARY KEY (id) NOT ENFORCED", ...upserts],
  shops: ["name STRING, city STRING, PRIMARY KEY (name) NOT ENFORCED", ...upserts],
  sales: [
    "id INT, shop STRING, cents BIGINT, sold AS TO_TIMESTAMP_LTZ(id, 3), WATERMARK FOR sold AS sold",
    "kafka",
    "'format' = 'json', 'scan.startup.mode' = 'earliest-offset'",
  ],
};

function submit(site: Site, { backend, name, query }: Job, savepoint?: string): Promise<string> {
  const settings = {
    "pipeline.name": name,
    "execution.checkpointing.interval": "1 s",
    "state.backend.type": backend,
    ...(savepoint !== undefined && { "execution.state-recovery.path": savepoint }),
  };
  const raw = "'key.format' = 'raw', 'value.format' = 'raw', 'value.fields-include' = 'EXCEPT_KEY'";
  return runSql(site, settings, [
    ...query.inputs.map((topic) => {
      const [columns, connector, options] = inputTables[topic];
      return topicTable(
        site,
        `${topic} (${columns})`,
        connector,
        topic,
        `${options}, 'properties.group.id' = '${name}'`,
      );
    }),
    topicTable(site, "results (k STRING, v STRING, PRIMARY KEY (k) NOT ENFORCED)", "upsert-kafka", name, raw),
    `INSERT INTO results ${query.text}`,
  ]);
}

/** Waits for a checkpoint that has all input, and returns how the job's result differs from the right one. */
async function compare(site: Site, { name, query }: Job, id: string, round: number): Promise<string[]> {
  for (const topic of query.inputs) {
    const outcome = await site.until(
      `the job ${name} has committed all of ${topic}`,
      async () => (await failureOf(site, id)) ?? (await hasCommitted(site, name, topic)),
    );
    if (typeof outcome === "string") return [`${name}: the job fails: ${outcome}`];
  }
  await untilStable(site, [name]);
  const rows = new Map((await site.recordsOf(name)).map(({ key, value }) => [key, value]));
  const lines = (all: readonly (readonly unknown[])[]): string[] =>
    all.filter(([, value]) => value !== null).map(([key, value]) => `${name} ${key}: ${value}`);
  return differencesOf(lines(query.result(round)), lines([...rows]));
}

const deleteFolder = (site: Site): void => rmSync(join(site.root, "jobs"), { recursive: true });

/** The lines that describe these jobs have the id or the savepoint of each. */
const largeGroups = (jobs: readonly Job[]): Stored => ({
  name: "large groups",
  async fill(site) {
    await Promise.all([site.startService("sql"), site.createTopics([...inputTopics, ...jobs.map(({ name }) => name)])]);
    await site.producer.send(inputOf(0));
    const ids = await Promise.all(jobs.map((job) => submit(site, job)));
    const lines: string[] = [];
    for (const [at, job] of jobs.entries()) {
      const id = ids[at]!;
      const wrong = await compare(site, job, id, 0);
      if (wrong.length > 0) throw new Error(`the release itself is wrong: ${wrong.join("; ")}`);
      const settings = { "execution.checkpointing.savepoint-dir": "savepoints" };
      lines.push(job.isSaved ? await runSql(site, settings, [`STOP JOB '${id}' WITH SAVEPOINT`]) : id);
    }
    await deleteAllRecords(site, inputTopics);
    return lines;
  },
  async resume(site, before) {
    await site.startService("sql");
    for (const { name } of runningJobs) await untilListed(site, name);
    await site.producer.send(inputOf(1));
    const ids = await Promise.all(jobs.map((job, at) => (job.isSaved ? submit(site, job, before[at]) : before[at])));
    const wrong: string[] = [];
    for (const [at, job] of jobs.entries()) wrong.push(...(await compare(site, job, ids[at]!, 1)));
    return wrong;
  },
  async damage(site) {
    // A job that had forgotten a row would leave one like this behind.
    await site.producer.send({ topic: "join-rocksdb", key: "Rome", value: "1 1" });
    return [/now: +join-rocksdb Rome/];
  },
});

export const groupsInFolders = largeGroups([...runningJobs, ...savedJobs]);

/** A gateway that has met an error runs its jobs from its disk alone, and tries the cluster again a minute later. */
async function untilCopied(site: Site, ids: readonly string[]): Promise<void> {
  await site.until("the release has copied a checkpoint of each job to the cluster", async () => {
    const values = new Map((await site.recordsOf("_sql_jobs")).map(({ key, value }) => [key, value]));
    return ids.every((id) => JSON.parse(values.get(`job/default/${id}`) ?? "{}").chain);
  });
}

const runningGroups = largeGroups(runningJobs);

/** The gateway loses its folder, so all jobs of the site have to come from `_sql_jobs` and `_sql_checkpoints`. */
export const groupsInTopics: Stored = {
  ...runningGroups,
  async fill(site) {
    const ids = await runningGroups.fill(site);
    await untilCopied(site, ids);
    return ids;
  },
  prepare: deleteFolder,
  async damage(site) {
    await site.admin.deleteTopic("_sql_checkpoints");
    return runningJobs.map(({ name }) => new RegExp(`: ${name}: the job fails`));
  },
};
