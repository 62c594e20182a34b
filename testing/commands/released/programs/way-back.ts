// Follows "Back to an earlier release" of docs/reference/releases.md with SQL jobs, and then upgrades again. Each job counts its
// rows, so a repeated result shows, and so does a state that has gone back.
import { projectDir } from "../../compat/runner/cache.ts";
import type { Outcome } from "../broker.ts";
import { differencesOf } from "../differences.ts";
import type { Ending } from "../nodes.ts";
import { Site } from "../platform/site.ts";
import { emptyPlan, valuesOf } from "./plan.ts";

interface Job {
  readonly jid: string;
  readonly name: string;
  readonly state: string;
}

/** The settings that the manual says to remove. */
const newerSettings = ["ancestors", "growth", "project", "table", "table.read.as"].map((name) => `blumfeld.${name}`);
/** How many results each job has in the end. Each of the four starts adds a record to the input. */
const resultCounts = { lasting: 4, cancelled: 3, newer: 4, meanwhile: 4 };

const resultOf = (count: number): string => JSON.stringify({ visits: count });

async function jobsOf(site: Site): Promise<Job[]> {
  return (await site.call<{ jobs: Job[] }>("sql", "GET", "/jobs/overview")).jobs;
}

async function submit(site: Site, name: keyof typeof resultCounts): Promise<void> {
  const brokers = `'properties.bootstrap.servers' = '${site.nodes.bootstrapServers}'`;
  const script = `SET 'execution.checkpointing.interval' = '200 ms';
    SET 'pipeline.name' = '${name}';
    CREATE TEMPORARY TABLE visits (page STRING) WITH ('connector' = 'kafka', 'topic' = 'visits', 'format' = 'json',
      ${brokers}, 'scan.startup.mode' = 'earliest-offset');
    CREATE TEMPORARY TABLE counts (page STRING, visits BIGINT, PRIMARY KEY (page) NOT ENFORCED) WITH (
      'connector' = 'upsert-kafka', 'topic' = '${name}', 'key.format' = 'json', 'value.format' = 'json', ${brokers},
      'value.fields-include' = 'EXCEPT_KEY', 'sink.delivery-guarantee' = 'exactly-once',
      'sink.transactional-id-prefix' = '${name}');
    INSERT INTO counts SELECT page, COUNT(*) FROM visits GROUP BY page`;
  await site.blum("sql", "--detach", "--gateway", site.urlOf("sql"), script);
}

/** Sends a record, and waits until these jobs have counted it. */
async function visit(site: Site, ...names: string[]): Promise<void> {
  const { offset } = await site.producer.send({ topic: "visits", value: '{"page":"home"}' });
  const result = resultOf(offset + 1);
  for (const name of names)
    await site.until(`${name} has written ${result}`, async () => (await valuesOf(site, name)).includes(result));
}

async function cancel(site: Site, name: string): Promise<void> {
  const find = async (): Promise<Job> => (await jobsOf(site)).find((job) => job.name === name)!;
  await site.call("sql", "PATCH", `/jobs/${(await find()).jid}`);
  await site.until(`${name} has ended`, async () => (await find()).state === "CANCELED");
}

/** `how`: how the current build ends before the release returns. */
export async function goBackAndForward(how: Ending, release: string, root: string): Promise<Outcome> {
  await using site = await Site.prepare(root, emptyPlan);
  const names = Object.keys(resultCounts);
  const wrong: string[] = [];
  const doctor = () => site.blum("doctor", "--gateway", site.urlOf("sql"));
  async function runWith(build: string, ending: Ending, work: () => Promise<void>): Promise<void> {
    try {
      await site.startBroker(build);
      await site.startService("sql");
      await work();
    } finally {
      wrong.push(...(await site.stop(ending)));
    }
  }
  await site.nodes.format(release);
  await runWith(release, "cleanly", async () => {
    await site.createTopics(["visits", ...names]);
    await submit(site, "lasting");
    await submit(site, "cancelled");
    await visit(site, "lasting", "cancelled");
  });
  await runWith(projectDir, how, async () => {
    await submit(site, "newer");
    await visit(site, "lasting", "cancelled", "newer");
    await doctor();
    await site.blum("topic", "alter", "newer", ...newerSettings.flatMap((name) => ["--unset", name]));
  });
  await runWith(release, "cleanly", async () => {
    await submit(site, "meanwhile");
    await visit(site, ...names);
    await cancel(site, "cancelled");
  });
  const running = names.filter((name) => name !== "cancelled");
  const wanted = running.map((name) => `${name} is RUNNING`);
  for (const [name, length] of Object.entries(resultCounts))
    wanted.push(...Array.from({ length }, (_, at) => `${name}: ${resultOf(at + 1)}`));
  await runWith(projectDir, "cleanly", async () => {
    await visit(site, ...running);
    const found = (await jobsOf(site)).map(({ name, state }) => `${name} is ${state}`);
    for (const name of names) found.push(...(await valuesOf(site, name)).map((value) => `${name}: ${value}`));
    wrong.push(...differencesOf(wanted, found));
    await doctor();
  });
  return { lineCount: wanted.length, wrong };
}
