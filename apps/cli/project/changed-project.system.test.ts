// A team's member changes a project again and again: its schema, its queries, its partitions, and what it declares.
import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { calledServices, type ServiceName } from "@blumfeld/terminal/connection/service-address";
import { runBlumWith } from "@blumfeld/testing/support/run-blum.ts";
import { SecureStart } from "@blumfeld/testing/support/service/secure-start.ts";
import { afterAll, beforeAll, expect, test } from "vitest";
import { writeFiles } from "./test-support/shop-files.ts";

const slow = { timeout: 180_000 };
const patiently = { timeout: 30_000, interval: 500 };
const urlOf = (path: string): string => JSON.stringify(pathToFileURL(path).href);
const files = {
  "blum.yaml": `name: parcels
topics: { shop_scans: { partitions: 1 }, shop_alerts: {}, shop_heavy: { configs: { cleanup.policy: compact } } }
schemas: [topics.mjs]
ksql: [counts.ksql]
sql: [tables.sql]
lake: { shop_scans: { table: shop.scans, key: id, interval: 1 } }
connectors: { shop-copy: { connector.class: IcebergSink, topics: shop_alerts, iceberg.tables: shop.alerts, iceberg.tables.auto-create-enabled: true } }`,
  "topics.mjs": `import { z } from ${urlOf(createRequire(import.meta.url).resolve("zod"))};
const schema = z.object({ id: z.string(), grams: z.int(), depot: z.string(), at: z.coerce.date().optional() });
export const alerts = { name: "shop_alerts", value: { schema: z.object({ text: z.string() }) } };
export const topics = { scans: { name: "shop_scans", value: { schema } } };`,
  "counts.ksql": `SET 'auto.offset.reset' = 'earliest';
CREATE STREAM shop_scans (depot STRING, grams INT) WITH (KAFKA_TOPIC = 'shop_scans', VALUE_FORMAT = 'JSON');
CREATE TABLE shop_counts WITH (KAFKA_TOPIC = 'shop_counts') AS SELECT depot, COUNT(*) AS n FROM shop_scans GROUP BY depot;`,
  "tables.sql": `CREATE MATERIALIZED TABLE shop_last AS SELECT id, LAST_VALUE(grams) AS grams FROM shop_scans GROUP BY id;
SET 'pipeline.name' = 'shop_heavy';
CREATE TABLE heavy (PRIMARY KEY (id) NOT ENFORCED)
  WITH ('connector' = 'upsert-kafka', 'topic' = 'shop_heavy', 'key.format' = 'json', 'value.format' = 'json')
  AS SELECT id, COUNT(*) AS n FROM shop_scans WHERE grams > 0 GROUP BY id;`,
};
let start: SecureStart;

async function blumWith(input: string, ...args: string[]) {
  const result = await runBlumWith({ environment: { HOME: start.folder }, input }, ...args);
  process.exitCode = undefined;
  return result;
}

const blum = (...args: string[]) => blumWith("", ...args);
const sql = async (query: string) => (await blum("sql", "--json", query)).out.trim();
const ksqlCount = async () => (await blum("ksql", "--json", "SELECT n FROM shop_counts")).out.trim();

/** Applies the project with edits, which last only if they are accepted. */
async function apply(...edits: readonly (readonly [keyof typeof files, string | RegExp, string])[]) {
  const edited = { ...files };
  for (const [name, old, wanted] of edits) edited[name] = edited[name].replace(old, wanted);
  writeFiles(join(start.folder, "project"), edited);
  const result = await blum("apply", join(start.folder, "project"));
  if (result.code === 0) Object.assign(files, edited);
  return result;
}

async function scan(grams: number): Promise<void> {
  const lines = Array.from({ length: 10 }, (_, id) => `${id}\t${JSON.stringify({ id: `${id}`, grams, depot: "a" })}\n`);
  expect(await blumWith(lines.join(""), "produce", "shop_scans", "-K", "\t")).toMatchObject({ code: 0 });
}

/** A job is stopped before the table that it reads is dropped. */
const byStatement = (one: RegExpExecArray, other: RegExpExecArray): number =>
  Number(one[0].includes("DROP")) - Number(other[0].includes("DROP"));

beforeAll(async () => {
  const services = Object.keys(calledServices) as ServiceName[];
  start = await SecureStart.begin({ services });
  await start.addUser("ana");
  writeFiles(start.folder, {
    "teams.yaml": `teams: { shop: { members: [ana], hosts: ['${new URL(start.urls.get("catalog")!).host}'] } }`,
  });
  await start.must("admin", ["apply", "teams.yaml"]);
  const urls = services.flatMap((name) => [`--${calledServices[name].flag}`, start.urls.get(name)!]);
  const login = ["-b", start.bootstrap, "--properties", start.configOf("ana")];
  await blum("profile", "create", "prod", "--use", ...login, ...urls);
});
afterAll(() => start[Symbol.asyncDispose]());

test("SQL has a typed topic's columns before its first record, and no table needs an address", slow, async () => {
  expect(await apply()).toMatchObject({ code: 0, error: "" });
  expect((await apply()).out).toBe("the cluster matches the file\n");
  for (const grams of [1, 2, 3]) await scan(grams);
  await expect.poll(() => sql("SELECT SUM(n) AS n FROM shop_heavy"), patiently).toBe('{"n":30}');
});

test("a schema cannot take a field from its readers", slow, async () => {
  const { error } = await apply(["topics.mjs", "depot: z.string(), ", ""]);
  expect(error).toMatch(/lacks depot, which ksqlDB's table SHOP_COUNTS reads.*nothing was changed/s);
});

test("both engines compute a changed table again, in each key's order across a growth", slow, async () => {
  expect((await apply(["blum.yaml", "partitions: 1", "partitions: 4"])).code).toBe(0);
  await scan(4);
  const { error, out } = await apply(
    ["tables.sql", "grams > 0", "grams > 2"],
    ["tables.sql", "AS grams FROM", "AS grams, COUNT(*) AS n FROM"],
    ["counts.ksql", "GROUP BY", "WHERE grams > 1 GROUP BY"],
  );
  expect(out.match(/recompute from the retained input, because its query has changed/g), error).toHaveLength(3);
  expect(await sql("SELECT SUM(n) AS n FROM shop_heavy")).toBe('{"n":20}');
  expect(await sql("SELECT MIN(grams) AS grams, SUM(n) AS n FROM shop_last")).toBe('{"grams":4,"n":40}');
  await expect.poll(ksqlCount, patiently).toBe('{"N":30}');
  const stored = await blum("consume", "shop_scans", "--raw", "--from", "beginning", "-c", "1");
  expect(JSON.parse(stored.out)).toMatchObject({ depot: "a" });
});

test("a changed table may read one that the same run creates, and is warned of a renamed field", slow, async () => {
  const upstream = "CREATE MATERIALIZED TABLE shop_most AS SELECT id, MAX(grams) AS grams FROM shop_scans GROUP BY id;";
  const { code, error } = await apply(
    ["tables.sql", /^/, upstream],
    ["tables.sql", "shop_scans WHERE", "shop_most WHERE"],
  );
  expect(code, error).toBe(0);
  expect(await sql("SELECT SUM(n) AS n FROM shop_heavy")).toBe('{"n":10}');
  const { out } = await apply(
    ["topics.mjs", "grams: z.int(),", "grams: z.int(), weight: z.int().optional(),"],
    ["tables.sql", "MAX(grams)", "MAX(weight)"],
  );
  expect(out).toContain("COALESCE(weight, grams)");
});

test("a new lake table keeps each key's order, and one that a query defines is computed again", slow, async () => {
  const lake = `CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'rest', 'uri' = '${start.urls.get("catalog")}');`;
  const ofLake = async (query: string) => {
    const { error, out } = await blum(
      "sql",
      "--gateway",
      start.urls.get("sql")!,
      "--json",
      "--set",
      "execution.runtime-mode=batch",
      `${lake} ${query}`,
    );
    return out.replace('"op":"+I",', "").trim() || error;
  };
  const flags = ["--table", "shop.later", "--key", "id", "--interval", "1"];
  expect(await blum("lake", "add", "shop_scans", ...flags)).toMatchObject({ code: 0 });
  await expect.poll(() => ofLake("SELECT SUM(grams) AS n FROM lake.shop.later"), patiently).toBe('{"n":40}');

  const table = `${lake} SET 'pipeline.name' = 'shop_sums'; SET 'execution.checkpointing.interval' = '1 s';
    CREATE TABLE lake.shop.sums (PRIMARY KEY (id) NOT ENFORCED) AS
    SELECT id, COUNT(*) AS n FROM shop_scans WHERE id >= '0' GROUP BY id;`;
  expect(await apply(["tables.sql", /$/, table])).toMatchObject({ code: 0 });
  const total = () => ofLake("SELECT SUM(n) AS n FROM lake.shop.sums");
  await expect.poll(total, patiently).toBe('{"n":40}');
  expect((await apply(["tables.sql", "id >= '0'", "id >= '7'"])).out).toContain("shop_sums (recompute");
  expect(await total()).toBe('{"n":12}');
});

test("the plan names what is no longer declared, until its advice is followed", slow, async () => {
  const { out } = await apply(
    ["blum.yaml", /\n(ksql|sql|connectors): .*/g, ""],
    ["blum.yaml", " shop_alerts: {},", ""],
  );
  expect(out.match(/^\? [^:]*/gm)?.sort()).toEqual([
    "? connector shop-copy",
    "? job shop_heavy",
    "? job shop_sums",
    "? materialized table shop_last",
    "? materialized table shop_most",
    expect.stringMatching(/^\? query CTAS_SHOP_COUNTS/),
    "? topic shop_alerts",
  ]);
  for (const [, service, flag, url, statement] of [...out.matchAll(/run blum (k?sql) (\S+) (\S+) (.*)/g)].sort(
    byStatement,
  )) {
    const text = statement!.slice(1, -1).replaceAll("'\\''", "'");
    expect(await blum(service!, flag!, url!, text)).toMatchObject({ code: 0 });
  }
  await apply(["blum.yaml", "topics: {", "connectors: { shop-copy: absent }\ntopics: { shop_alerts: absent,"]);
  expect((await apply()).out).not.toContain("?");
});
