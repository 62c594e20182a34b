import type { Config } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { type KnownTables, type Loss, NamePatterns, type Resyncs, TableChoice } from "../../cdc/index.ts";
import { rowSettingsText } from "../../cdc/settings/row-settings-text.ts";
import type { TableChange } from "../ddl/statements.ts";
import { Catalog } from "../tables/catalog.ts";
import type { TableDefinition } from "../tables/definitions.ts";
import { effectsIn } from "../test-support/statements.ts";
import { TableWatch } from "./table-watch.ts";

const table = (name: string): TableDefinition => ({
  database: "shop",
  name,
  charsetName: null,
  keyColumns: [],
  columns: [],
  comment: null,
});
const renamed = (from: string, to: string): TableChange => ({ type: "ALTER", table: table(to), previous: table(from) });

/** A connector whose runs all begin at the same place in the binlog, as after a crash, and keep what they knew. */
function crashingConnector() {
  let known: KnownTables | null = null;
  const losses: Loss[] = [];
  const resyncs: Pick<Resyncs, "known" | "report" | "rowSettings"> = {
    rowSettings: "",
    known: <Shape>() => known as KnownTables<Shape> | null,
    async report(findings) {
      known = findings.known ?? known;
      losses.push(...(findings.losses ?? []));
    },
  };
  const choice = new TableChoice({ config: {}, isBuiltIn: () => false, namespaceWord: "database" });
  return {
    lossesOf: (name: string) => losses.filter((loss) => loss.table === `shop.${name}`).map(({ text }) => text),
    async run(tables: readonly string[], changes: readonly TableChange[]): Promise<void> {
      const watch = new TableWatch(resyncs as Resyncs, choice, {}, "mysql");
      await watch.begin(tables.map(table));
      for (const change of changes) {
        const statement = { kind: "schema", ddl: "", database: "shop", changes: [change] } as const;
        await watch.onStatement([statement], { moves: undefined, isStrict: true });
      }
    },
  };
}

test("a RENAME that is read again after a crash has not replaced a table", async () => {
  const connector = crashingConnector();
  await connector.run(["old"], [renamed("old", "new")]);
  await connector.run(["old"], [renamed("old", "new")]);
  expect(connector.lossesOf("new")).toEqual([]);
});

test("a RENAME replaces a captured table that the schema history has lost, if the binlog drops that first", async () => {
  const connector = crashingConnector();
  await connector.run(["old", "new"], []);
  await connector.run(["old"], [{ type: "DROP", table: table("new") }, renamed("old", "new")]);
  expect(connector.lossesOf("new")).toEqual([expect.stringContaining("was replaced")]);
});

/** A database with the captured table `a` and the other table `x`. `found` returns what was reported since its last call. */
function shop() {
  const catalog = new Catalog();
  for (const name of "ax")
    effectsIn(catalog, `CREATE TABLE ${name} (id int PRIMARY KEY, n int NOT NULL, d decimal(5))`);
  let known: KnownTables | null = null;
  const reported: string[] = [];
  /** The kinds and texts of each report's losses. */
  const reports: string[] = [];
  const watchWith = (settings: Config = {}): TableWatch => {
    const config = { "topic.prefix": "p", "table.include.list": "shop.[abc]", ...settings };
    const resyncs: Pick<Resyncs, "known" | "report" | "rowSettings" | "isAutomatic"> = {
      isAutomatic: "blumfeld.resync.mode" in settings,
      rowSettings: rowSettingsText(config),
      known: <Shape>() => known as KnownTables<Shape> | null,
      async report({ joined = [], known: present, losses = [] }) {
        known = present ?? known;
        reports.push(losses.map(({ kind, text }) => `${kind}: ${text}`).join());
        reported.push(
          ...losses.map((loss) => `${loss.table.slice(5)}: ${loss.about}, ${loss.needs}`),
          ...joined.map(({ name }) => `${name}: joined`),
        );
      },
    };
    return new TableWatch(
      resyncs as Resyncs,
      new TableChoice({ config, isBuiltIn: () => false, namespaceWord: "database" }),
      config,
      "mariadb",
    );
  };
  return {
    catalog,
    watchWith,
    reports,
    async start(settings: Config = {}, options = {}): Promise<TableWatch> {
      const watch = watchWith(settings);
      await watch.begin(catalog.tables, options);
      return watch;
    },
    async run(watch: TableWatch, script: string): Promise<void> {
      for (const sql of script.split(";"))
        await watch.onStatement(effectsIn(catalog, sql), { moves: undefined, isStrict: true });
    },
    found: () => reported.splice(0),
    /** The known tables. Those that are no longer captured have a minus. */
    known: () => [...known!.tables.values()].map(({ id, shape }) => (shape === null ? "-" : "") + id.name).join(" "),
  };
}

const gone = "a: table, truncate";
test.each<[string, string[], string, Config?]>([
  ["CREATE TABLE b (id int)", [], "a b"],
  ["ALTER TABLE a ADD m int", [], "a"],
  ["CREATE TABLE b (m int, n int, PRIMARY KEY (m, n)); ALTER TABLE b ADD k int", [], "a b"],
  ["ALTER IGNORE TABLE x RENAME TO b", ["b: ignore, truncate", "b: joined"], "a b"],
  ["ALTER TABLE x DROP n; ALTER TABLE x DROP PARTITION p; TRUNCATE a; DROP TABLE IF EXISTS b, x", [], "a"],
  ["DROP TABLE a; DROP TABLE IF EXISTS a", [gone], "-a"],
  ["DROP TABLE a; CREATE TABLE a (m int)", [gone], "a"],
  ["CREATE OR REPLACE TABLE a (id int)", [gone], "a"],
  ["RENAME TABLE a TO b", [gone, "b: joined"], "-a b"],
  ["RENAME TABLE a TO y", [gone], "-a"],
  ["RENAME TABLE x TO b", ["b: joined"], "a b"],
  ["RENAME TABLE a TO y, x TO a", [gone, gone], "a"],
  ["ALTER TABLE a DROP PARTITION p", ["a: partitions, truncate"], "a"],
  ["ALTER IGNORE TABLE a ADD UNIQUE (n)", ["a: ignore, truncate"], "a"],
  ["ALTER TABLE a DROP n; ALTER TABLE a ADD m int", ["a: column n, rows"], "a"],
  ["ALTER TABLE a DROP n", [], "a", { "column.exclude.list": "shop.a.n" }],
  ["ALTER TABLE a MODIFY id char(9)", ["a: column id, truncate"], "a", { "column.exclude.list": "shop.a.id" }],
  [
    "ALTER TABLE a DROP PRIMARY KEY, ADD PRIMARY KEY (n), MODIFY n char(9)",
    ["a: key, truncate", "a: column n, truncate"],
    "a",
    { "column.exclude.list": "shop.a.n" },
  ],
  ["ALTER TABLE a DROP PRIMARY KEY", [], "a", { "message.key.columns": "shop.a:n" }],
])("%s reports %j", async (script, findings, tables, settings = {}) => {
  const { found, known, run, start } = shop();
  await run(await start(settings), script);
  expect([found(), known()]).toEqual([findings, tables]);
});

test.each([
  ["DROP TABLE a", "missing: shop.a was dropped, but"],
  ["ALTER TABLE a DROP PARTITION p", "has removed or added rows of shop.a"],
  ["ALTER IGNORE TABLE a RENAME TO b", "doubtful: ALTER IGNORE TABLE may have deleted rows of shop.b"],
  ["ALTER TABLE a DROP PRIMARY KEY, ADD PRIMARY KEY (n, id)", "from (id) to (n, id)"],
])("%s says: %s", async (sql, text) => {
  const { reports, run, start } = shop();
  await run(await start(), `${sql}; ALTER TABLE x DROP n`);
  expect(reports).toEqual(["", expect.stringContaining(text)]);
});

test("a rename names the new table in the loss of the old one", async () => {
  const connector = crashingConnector();
  await connector.run(["old"], [renamed("old", "new")]);
  expect(connector.lossesOf("old")).toEqual([expect.stringContaining("shop.old was renamed to shop.new")]);
});

test("tables join and leave with the settings, but need no reading before a snapshot", async () => {
  const { found, known, start, watchWith } = shop();
  const onlyX = { "table.include.list": "shop.x" };
  expect(watchWith().hasOtherChoice).toBe(false);
  await start();
  expect([watchWith().hasOtherChoice, watchWith(onlyX).hasOtherChoice]).toEqual([false, true]);
  expect(watchWith({ "database.include.list": "shop" }).hasOtherChoice).toBe(true);
  await start(onlyX);
  expect([found(), known()]).toEqual([["x: joined"], "-a x"]);
  await start({}, { undefinedTables: [{ namespace: "shop", name: "b" }] });
  expect([found(), known()]).toEqual([["a: joined", "b: joined"], "a -x b"]);
  await start(onlyX, { isSnapshot: true });
  expect([found(), known()]).toEqual([[], "-a x -b"]);
});

test("a changed setting outdates only the tables that were captured before", async () => {
  const { found, start } = shop();
  await start();
  await start({ "table.include.list": "shop.[ax]", "decimal.handling.mode": "string" });
  expect(found()).toEqual(["a: column d, rows", "x: joined"]);
});

test("the snapshot after a lost binlog finds the tables that were created and dropped in it", async () => {
  const { catalog, found, known, run, start } = shop();
  const watch = await start();
  await run(watch, "CREATE TABLE c (id int)");
  await watch.onLogLost("it was reset");
  expect(found()).toEqual(["a: log, truncate", "c: log, truncate"]);
  effectsIn(catalog, "RENAME TABLE a TO b");
  await watch.begin(catalog.tables, { isSnapshot: true });
  expect([found(), known()]).toEqual([[gone, "b: log, truncate"], "-a c b"]);
  await run(watch, "RENAME TABLE x TO a; DROP TABLE a");
  expect(found()).toEqual([gone, gone]);
  effectsIn(catalog, "CREATE TABLE a (id int)");
  await watch.begin(catalog.tables, { isSnapshot: true });
  expect(found()).toEqual([]);
});

test("after a repeated snapshot, the automatic mode reads its tables without a key again", async () => {
  const { catalog, found, reports, start } = shop();
  for (const name of "bc") effectsIn(catalog, `CREATE TABLE ${name} (n int)`);
  const keyed = { "message.key.columns": "shop.c:n" };
  await (await start(keyed)).onSnapshotRepeated(NamePatterns.of(""));
  const watch = await start({ ...keyed, "blumfeld.resync.mode": "auto" });
  await watch.onSnapshotRepeated(NamePatterns.of("shop.a"));
  expect(found()).toEqual([]);
  for (const read of ["", "shop.b"]) {
    await watch.onSnapshotRepeated(NamePatterns.of(read));
    expect(found()).toEqual(["b: snapshot, truncate"]);
    expect(reports.at(-1)).toContain("doubtful: shop.b has no key");
  }
});

test("the end of a cascading key is a loss, also over a restart", async () => {
  const { found, reports, start, watchWith } = shop();
  await watchWith().onCascades([], ["shop.a"]);
  await (await start()).onCascades(["shop.a"], ["shop.a"]);
  const watch = await start();
  expect(found()).toEqual([]);
  await watch.onCascades([], []);
  await watch.onCascades([], ["shop.x"]);
  expect(found()).toEqual(["a: foreign key, truncate"]);
  await watch.onCascades([], ["shop.a"]);
  expect(reports.at(-1)).toContain("doubtful: shop.a had a foreign key");
  await watch.onCascades([], []);
  expect(found()).toEqual(["a: foreign key, truncate"]);
});
