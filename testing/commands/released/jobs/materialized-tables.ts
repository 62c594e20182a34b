// What materialized tables store: their definitions, their rows, and the state of their jobs. One table is
// continuous, one is suspended, and one is computed in full.
import { differencesOf } from "../differences.ts";
import { runSql, sqlRows, topicTable, untilListed } from "../platform/gateway.ts";
import { deleteAllRecords } from "../platform/offsets.ts";
import type { Site, Stored } from "../platform/site.ts";

const refreshModes = { running_totals: "CONTINUOUS", suspended_totals: "CONTINUOUS", full_totals: "FULL" };
const tables = Object.keys(refreshModes);
const inputOf = (table: string): string => `${table}-input`;

const sell = (site: Site, item: string, amount: number) =>
  site.producer.send(tables.map((table) => ({ topic: inputOf(table), value: JSON.stringify({ item, amount }) })));

async function rowsInTopic(site: Site, table: string): Promise<string[]> {
  const latest = new Map((await site.recordsOf(table)).map(({ key, value }) => [key, value]));
  return [...latest.values()].flatMap((value) =>
    value === null ? [] : [`${table} ${Object.values(JSON.parse(value)).join(" ")}`],
  );
}

/** Reads a table by its name, in a session that has not declared it. */
async function rowsOf(site: Site, table: string): Promise<string[]> {
  // A SELECT stops at the high watermark, which a full refresh can leave between its deletions and its new rows.
  if (table === "full_totals") return rowsInTopic(site, table);
  const rows = await sqlRows(site, { "execution.runtime-mode": "batch" }, [`SELECT item, total FROM ${table}`]);
  return rows.map((fields) => `${table} ${fields.join(" ")}`);
}

const untilRow = (site: Site, table: string, item: string) =>
  site.until(`${table} has a row for ${item}`, async () =>
    (await site.recordsOf(table)).some(({ key }) => key?.includes(item)),
  );

const allRows = async (site: Site): Promise<string[]> =>
  (await Promise.all(tables.map((table) => rowsOf(site, table)))).flat();

async function definitionsOf(site: Site): Promise<string[]> {
  const lines: string[] = [];
  for (const table of tables) {
    const { state } = await untilListed(site, table);
    const statement = await runSql(site, {}, [`SHOW CREATE MATERIALIZED TABLE ${table}`]);
    lines.push(`${state === "SUSPENDED" ? "suspended" : "on"}: ${statement}`);
  }
  return lines;
}

export const storedMaterializedTables: Stored = {
  name: "materialized tables",
  async fill(site) {
    await Promise.all([site.startService("sql"), site.createTopics(tables.map(inputOf))]);
    await sell(site, "pear", 3);
    await sell(site, "plum", 5);
    for (const [table, mode] of Object.entries(refreshModes)) {
      const end = mode === "FULL" ? "latest-offset" : "unbounded";
      const options = `'format' = 'json', 'scan.startup.mode' = 'earliest-offset', 'scan.bounded.mode' = '${end}'`;
      await runSql(site, {}, [
        topicTable(site, "sold (item STRING, amount INT)", "kafka", inputOf(table), options),
        `CREATE MATERIALIZED TABLE ${table} FRESHNESS = INTERVAL '2' SECOND REFRESH_MODE = ${mode}
         AS SELECT item, SUM(amount) AS total FROM sold GROUP BY item`,
      ]);
      await untilRow(site, table, "plum");
    }
    await runSql(site, {}, ["ALTER MATERIALIZED TABLE suspended_totals SUSPEND"]);
    await deleteAllRecords(site, ["running_totals", "suspended_totals"].map(inputOf));
    return [...(await allRows(site)), ...(await definitionsOf(site))];
  },
  async resume(site, before) {
    await site.startService("sql");
    const rows = await allRows(site);
    const lost = differencesOf(before.slice(0, -tables.length), rows);
    if (lost.length > 0) return lost;
    const wrong = differencesOf(before, [...rows, ...(await definitionsOf(site))]);
    if (wrong.length > 0) return wrong;
    await sell(site, "pear", 4);
    await sell(site, "fig", 1);
    await runSql(site, {}, ["ALTER MATERIALIZED TABLE suspended_totals RESUME"]);
    for (const table of tables) {
      await untilRow(site, table, "fig");
      const right = ["pear 7", "plum 5", "fig 1"].map((row) => `${table} ${row}`);
      wrong.push(...differencesOf(right, await rowsOf(site, table)));
    }
    return wrong;
  },
  async damage(site) {
    await site.erase("suspended_totals", /plum/);
    return [/before: suspended_totals plum 5/];
  },
};
