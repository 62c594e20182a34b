// What ksqlDB stores: its command topic, and the state folders and changelogs of its queries. The orders and payments of
// the first round are deleted, so no query can compute its state again.
import { readdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { differencesOf } from "../differences.ts";
import { deleteAllRecords, untilCommitted, untilStable } from "../platform/offsets.ts";
import type { Site, Stored } from "../platform/site.ts";
import { inputOf, pulls, statements } from "./ksql-data.ts";

export const ksqlStateFolder = "ksql";

interface Query {
  readonly id: string;
  readonly queryString: string;
  readonly sinks: readonly string[];
  readonly state: string;
}
interface Source {
  readonly name: string;
  readonly type: string;
  readonly topic: string;
  readonly valueFormat: string;
  readonly windowType: string | null;
  readonly statement: string;
  readonly fields: readonly { readonly name: string; readonly schema: { readonly type: string } }[];
}

/** Runs a statement, and returns its result. */
export async function runKsql<Entity>(site: Site, statement: string, user?: string): Promise<Entity> {
  const [entity] = await site.call<Entity[]>("ksql", "POST", "/ksql", { ksql: `${statement};` }, user);
  return entity!;
}

/** The names of this kind have no underscore, unlike those of the processing log and of the other kinds. */
const isOwn = (name: string): boolean => !name.includes("_");

async function queriesOf(site: Site): Promise<Query[]> {
  const { queries } = await runKsql<{ queries: Query[] }>(site, "SHOW QUERIES");
  return queries.filter(({ sinks }) => sinks.some(isOwn));
}

/** The folders of the queries' state, relative to the site. */
function stateFolders(site: Site, queries: readonly Query[]): string[] {
  return readdirSync(join(site.root, ksqlStateFolder), { recursive: true, encoding: "utf8" })
    .filter((path) => queries.some(({ id }) => new RegExp(`^${id}\\.\\d+$`).test(basename(path))))
    .map((path) => join(ksqlStateFolder, path).replaceAll("\\", "/"));
}

async function read(site: Site): Promise<string[]> {
  const lines: string[] = [];
  for (const kind of ["STREAMS", "TABLES"]) {
    const { sourceDescriptions } = await runKsql<{ sourceDescriptions: Source[] }>(site, `SHOW ${kind} EXTENDED`);
    for (const { fields, name, statement, topic, type, valueFormat, windowType } of sourceDescriptions) {
      const columns = fields.map((field) => `${field.name} ${field.schema.type}`);
      if (isOwn(name)) lines.push(`${type} ${name} (${columns}) ${topic} ${valueFormat} ${windowType}: ${statement}`);
    }
  }
  const queries = await queriesOf(site);
  const { types } = await runKsql<{ types: Record<string, unknown> }>(site, "SHOW TYPES");
  const { properties } = await runKsql<{ properties: { name: string; value: string }[] }>(site, "SHOW PROPERTIES");
  return [
    ...lines,
    ...queries.map(
      ({ id, queryString, state }) => `query ${id} ${state === "PAUSED" ? "paused" : "on"}: ${queryString}`,
    ),
    `type ADDRESS ${JSON.stringify(types.ADDRESS)}`,
    `setting ${properties.find(({ name }) => name === "ksql.functions.collect_set.limit")?.value}`,
  ];
}

/** Waits until each query has committed all records of its sources, and then of the topics that it repartitions by. */
async function caughtUp(site: Site, queries: readonly Query[]): Promise<void> {
  for (const { id } of queries) {
    const groupId = `_confluent-ksql-default_query_${id}`;
    const { queryDescription } = await runKsql<{ queryDescription: { sources: string[] } }>(site, `EXPLAIN ${id}`);
    for (const topic of queryDescription.sources) await untilCommitted(site, groupId, topic.toLowerCase());
    for (const { name } of await site.admin.listTopics())
      if (name.startsWith(`${groupId}-`) && name.endsWith("-repartition")) await untilCommitted(site, groupId, name);
  }
}

/** How the results of the pull queries differ from the right ones after this round. */
async function compare(site: Site, round: number): Promise<string[]> {
  const wrong: string[] = [];
  for (const [name, { query, rows }] of Object.entries(pulls)) {
    const parts = await site.call<{ row?: { columns: unknown } }[]>("ksql", "POST", "/query", { ksql: `${query};` });
    const found = parts.flatMap(({ row }) => (row === undefined ? [] : [JSON.stringify(row.columns)]));
    wrong.push(...differencesOf(rows[round]!, found).map((text) => `${name}: ${text}`));
  }
  return wrong;
}

async function feed(site: Site, round: number): Promise<void> {
  await site.producer.send(inputOf(round));
  await caughtUp(site, await queriesOf(site));
  // A commit reaches the offsets and the results separately, and a pull query on a stream reads only committed records.
  await untilStable(site, ["PAID", "PAUSED"]);
}

const pausedId = async (site: Site): Promise<string> =>
  (await queriesOf(site)).find(({ sinks }) => sinks.includes("PAUSED"))!.id;

export const storedQueries: Stored = {
  name: "ksqlDB",
  async fill(site) {
    await site.startService("ksql");
    for (const statement of statements) await runKsql(site, statement);
    await feed(site, 0);
    const wrong = await compare(site, 0);
    if (wrong.length > 0) throw new Error(`the release itself is wrong: ${wrong.join("; ")}`);
    await runKsql(site, `PAUSE ${await pausedId(site)}`);
    await deleteAllRecords(site, ["orders", "payments"]);
    const folders = stateFolders(site, await queriesOf(site));
    return [...(await read(site)), ...folders.map((path) => `folder ${path}`)];
  },
  prepare(site, before) {
    // This query has to read the release's changelog, and the others their folders.
    const folder = before.find((line) => /^folder .*RESTORED/.test(line))!.slice("folder ".length);
    rmSync(join(site.root, folder), { recursive: true });
  },
  async resume(site, before) {
    await site.startService("ksql");
    const isFolder = (line: string): boolean => line.startsWith("folder ");
    const lost = differencesOf(
      before.filter((line) => !isFolder(line)),
      await read(site),
    );
    if (lost.length > 0) return lost;
    await runKsql(site, `RESUME ${await pausedId(site)}`);
    await feed(site, 1);
    const folders = stateFolders(site, await queriesOf(site)).map((path) => `folder ${path}`);
    return [...(await compare(site, 1)), ...differencesOf(before.filter(isFolder), folders)];
  },
  async damage(site) {
    const topics = await site.admin.listTopics();
    await site.erase(topics.find(({ name }) => /RESTORED.*(?<!-blumfeld-offsets)-changelog$/.test(name))!.name, /^b$/);
    return [/restored: before: \["b",2,300,/];
  },
};
