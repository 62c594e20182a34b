// What the watch reports when the catalog changes, or when the log shows what the catalog does not.
import { describe, expect, test } from "vitest";
import type { CatalogTable } from "../catalog/shapes.ts";
import type { RelationMessage } from "../replication/pgoutput.ts";
import { column, table, WatchedDatabase, watched } from "../test-support/watched-database.ts";

const t = table(10, "t", { file: 110 });
const u = table(20, "u");
const root = table(30, "root", { kind: "p", file: 0 });
const part = table(31, "part", { parent: 30, attachedXid: 5 });
const sibling = table(32, "sibling", { parent: 30, attachedXid: 5 });
const allTables = { puballtables: true, pubviaroot: true };
const widened = (of: CatalogTable, more = {}): CatalogTable => ({
  ...of,
  columnCount: 3,
  columns: [...of.columns, column(3, "w", more)],
});

/** `columns`: their names, those of the identity with a star. */
const logged = ({ name, namespace, oid }: CatalogTable, columns = "id* v", identity = "d"): RelationMessage => ({
  kind: "relation",
  oid,
  name,
  namespace,
  identity,
  columns: columns
    .split(" ")
    .map((each) => ({ name: each.replace("*", ""), isIdentity: each.endsWith("*"), type: 23, modifier: -1 })),
});

async function announce(database: WatchedDatabase, relation: RelationMessage, previousOid: number | null = null) {
  await database.watch.onRelation(relation, 50, previousOid);
  return database.reports();
}

test.each([
  ["auto", t, "id* v", false],
  ["auto", widened(t), "id* v", true],
  ["manual", widened(t), "id* v", false],
  ["auto", t, "id* v w", true],
  ["auto", widened(t, { type: 20 }), "id* v w", true],
  ["auto", widened(t, { modifier: 8 }), "id* v w", true],
  ["auto", widened(t, { generated: "s" }), "id* v", false],
  ["auto", widened(t, { generated: "s" }), "id* v w", false],
  ["auto", table(11, "t"), "id* v", true],
  ["auto", u, "id* v", false],
])(
  "changes from before the snapshot cause a resync if they have former columns: %#",
  async (mode, now, columns, isRead) => {
    const database = await watched([now], { "blumfeld.resync.mode": mode });
    await database.watch.onEarlierRelation(logged(t, columns));
    expect(database.reports()).toEqual(isRead ? ["s.t earlier columns"] : []);
  },
);

test.each([
  ["manual", widened(t), "id* v", "id v w"],
  ["manual", widened(t), "id* former", "id former"],
  ["manual", widened(t, { generated: "s" }), "id* v", "id v"],
  ["manual", widened(table(11, "t")), "id* v", "id v"],
  ["manual", t, "id* v", "id v"],
  ["auto", widened(t), "id* v", "id v"],
])("changes from before the snapshot get its columns, and no later ones: %#", async (mode, read, columns, expected) => {
  const database = await watched([read], { "blumfeld.resync.mode": mode });
  await database.migrate(widened(t));
  const completed = database.watch.completedEarlier(logged(t, columns));
  expect(completed.columns.map(({ name }) => name).join(" ")).toBe(expected);
});

test.each([{ name: "x" }, { namespace: "x" }])("%o applies from the first check that finds it", async (change) => {
  const database = await watched([root, part]);
  const nameIn = (xid: number, announcedXid = 50) => database.watch.laterName(logged(root), announcedXid, xid);
  expect(nameIn(150)).toBeNull();
  for (const nextXid of [200, 300]) {
    database.nextXid = nextXid;
    await database.migrate({ ...root, ...change }, part);
  }
  expect(nameIn(150)).toBeNull();
  expect(nameIn(250)).toEqual({ namespace: "s", name: "root", ...change });
  expect(nameIn(350, 340)).toBeNull();
  await database.migrate();
  expect(nameIn(350)).toBeNull();
});

test("a name that came and went between two checks gives way to the present one", async () => {
  const database = await watched([root, part]);
  const nameNow = () => database.watch.laterName(logged({ ...root, name: "interim" }), 150, 250);
  expect(nameNow()).toBeNull();
  database.nextXid = 200;
  await database.migrate(root, part);
  expect(nameNow()).toEqual({ namespace: "s", name: "root" });
});

describe("a check", () => {
  test("remembers the chosen tables without the outbox, and reports nothing at first", async () => {
    const database = new WatchedDatabase([], { "table.exclude.list": "s.u", "blumfeld.outbox.table": " s.out " });
    expect(database.watch.exists(t)).toBe(false);
    expect(await database.migrate(t, u, table(15, "out"))).toEqual([]);
    expect([t, u, root].map((each) => database.watch.exists(each))).toEqual([true, true, false]);
    expect([t, u].map((each) => database.watch.isCaptured(each))).toEqual([true, false]);
    await database.watch.onLogLost("the slot is gone");
    expect(database.reports()).toEqual(["s.t log"]);
  });

  test.each([
    [[], [], ["s.t table"], "was dropped"],
    [[{ ...t, name: "x" }], [], ["s.t table", "x joined"], "renamed to s.x"],
    [[table(11, "t")], [], ["s.t table"], "was replaced"],
    [[table(11, "t")], [11], ["s.t table (blocked)"], "was replaced"],
    [[t], [10], ["s.t publication (blocked)"], 'Run ALTER PUBLICATION "own" ADD'],
    [[{ ...t, isLogged: false }], [10], ["s.t publication (blocked)"], "SET LOGGED"],
    [[{ ...t, columns: [column(1, "id")] }], [], ["s.t column v"], "was dropped"],
    [[{ ...t, file: 99 }], [], ["s.t unlogged"], "If it was UNLOGGED"],
    [[widened(t, { generated: "v" })], [], ["s.t new column w"], "was added"],
  ])("reports a migration once: %#", async (tables, unpublished, reports, text) => {
    const database = await watched([t, u]);
    database.unpublished = new Set(unpublished);
    expect(await database.migrate(u, ...tables)).toEqual(reports);
    expect(database.notices.text).toContain(text);
    expect(await database.migrate(u, ...tables)).toEqual([]);
  });

  test("says why a table has left, and has it read when it returns", async () => {
    const database = await watched([t, u, root], { "publication.autocreate.mode": "filtered" });
    database.unpublished = new Set([10, 20]);
    database.reasons.set(10, "identity");
    await database.migrate(t, u, root);
    expect(database.notices.text).toMatch(/s.t has no replica identity.*\ns.u has vanished.*adds it again/);
    database.unpublished.clear();
    expect(await database.migrate(t, u, root)).toEqual(["t joined", "u joined"]);
    database.publication = null;
    expect(await database.migrate(t, u, root)).toHaveLength(3);
  });

  test("after a change of the schemas, reads each new table", async () => {
    const database = new WatchedDatabase([], { "schema.exclude.list": "other" });
    database.known = (await watched([])).known;
    database.publication = allTables;
    expect(await database.migrate(u)).toEqual(["u joined"]);
  });

  test("after a change of the choice, misses no excluded table and reads each new one", async () => {
    const database = new WatchedDatabase([], { "table.exclude.list": "s.t" });
    database.known = (await watched([t])).known;
    database.publication = allTables;
    expect(await database.migrate(t, u)).toEqual(["u joined"]);
  });

  test.each([
    [[u], []],
    [[root, part], []],
    [[table(5, "older")], ["older joined"]],
    [[{ ...u, file: 21 }], ["u joined"]],
    [[widened(u, { hasMissing: true })], ["u joined"]],
    [[widened(u, { generated: "v", isFilled: true, xid: 2 })], ["u joined"]],
    [[root, { ...part, wasAttached: true }], ["s.root attached"]],
  ])("reads a new table only if neither the log nor a snapshot has its rows: %#", async (tables, reports) => {
    for (const isSnapshot of [false, true]) {
      const database = await watched([t]);
      database.publication = allTables;
      database.tables = [t, ...tables];
      await database.watch.check({ isSnapshot });
      expect(database.reports()).toEqual(isSnapshot ? [] : reports);
    }
  });

  test("judges each partition by its own facts, and none of a table that is read anyway", async () => {
    const attached = { ...part, wasAttached: true };
    expect(await (await watched([])).migrate(root, attached)).toEqual(["root joined"]);
    const database = await watched([t, root, sibling]);
    expect(await database.migrate({ ...t, file: 111, wasTruncated: true }, root, attached, sibling)).toEqual([
      "s.root attached",
    ]);
  });

  test("does not take a renamed table for a new one", async () => {
    const database = await watched([u, t], { "table.exclude.list": "s.u" });
    database.publication = allTables;
    expect(await database.migrate({ ...u, name: "x" }, t)).toContain("x joined");
  });

  test("notes from where on a table has no key", async () => {
    const database = await watched([t, u]);
    expect(await database.migrate({ ...t, key: [] }, u)).toEqual(["s.t key"]);
    await database.watch.check();
    expect(database.expectNone.mock.calls).toEqual([[77n, 10]]);
  });

  test("remembers only the columns that records have", async () => {
    const database = new WatchedDatabase([], { "column.exclude.list": "s.t.id,s.t.v", "message.key.columns": "s.t:v" });
    database.columnList = ["id", "v"];
    await database.migrate(widened(t));
    expect(database.known!.tables.get("s.t")!.shape).toMatchObject({ key: ["v"], columns: [{ name: "v" }] });
  });

  test("finds the new expression of a virtual column, but none that an earlier release did not store", async () => {
    const database = await watched([widened(t)]);
    for (const [expression, reports] of [
      [1, []],
      [1, []],
      [2, ["s.t column w"]],
    ])
      expect(await database.migrate(widened(t, { generated: "v", expression }))).toEqual(reports);
  });

  test("remembers each link between a partition and its table", async () => {
    const { known } = await watched([root, { ...part, kind: "p" }, table(33, "leaf", { parent: 31, attachedXid: 6 })]);
    expect(known!.tables.get("s.root")!.shape).toMatchObject({ parts: [[33, 33, "6,5"]] });
  });

  test("reads the catalog again if a table is dropped between its queries", async () => {
    const database = await watched([t]);
    let count = 0;
    database.onQuery = (sql) => {
      if (sql.includes("pg_publication_tables") && ++count === 2) database.tables = [];
    };
    expect(await database.migrate(t)).toEqual(["s.t table"]);
  });
});

describe("a table in the log", () => {
  test("causes a check only if it has changed", async () => {
    const database = await watched([t]);
    expect([await announce(database, logged(t)), database.checkCount, database.nowMs]).toEqual([[], 1, 0]);
    database.tables = [widened(t, { hasMissing: true }), u];
    expect(await announce(database, logged(t))).toEqual(["s.t new column w", "u joined"]);
  });

  test("is not judged by a catalog that does not show its transaction", async () => {
    const database = await watched([t]);
    database.nextXid = 40;
    expect([await announce(database, logged(t, "id* new")), database.nowMs]).toEqual([[], 180]);
  });

  test.each([
    ["id* v gone hidden", "d", ["s.t column gone"]],
    ["id v*", "d", ["s.t key"]],
    ["id* v*", "d", ["s.t key"]],
    ["id* v*", "f", []],
    ["id v", "d", []],
    ["v*", "d", []],
    ["v id*", "d", []],
  ])("shows once what was done and undone: %s, %s", async (columns, identity, reports) => {
    const database = await watched([t], { "column.exclude.list": "s.t.hidden" });
    expect(await announce(database, logged(t, columns, identity))).toEqual(reports);
    expect(await announce(database, logged(t, columns, identity))).toEqual([]);
  });

  test.each(["id* v w", "id* v w*"])("has another key if a part differs: %s", async (columns) => {
    const tables = [{ ...widened(t), key: ["id", "v"] }];
    expect(await announce(await watched(tables), logged(t, columns))).toEqual(["s.t key"]);
    expect(await announce(await watched(tables, { "message.key.columns": "s.t:v" }), logged(t, columns))).toEqual([]);
  });

  test("that is gone is reported, unless it was a partition or is not chosen", async () => {
    const database = await watched([t, root], { "table.exclude.list": "s.x" });
    expect(await announce(database, logged(part), 30)).toEqual([]);
    expect(await announce(database, logged(t, "id* gone"), 30)).toEqual(["s.t column gone"]);
    expect(await announce(database, logged(table(9, "x")))).toEqual([]);
    expect(await announce(database, logged(u), 10)).toEqual(["s.u table"]);
    expect(await announce(database, logged(u))).toEqual([]);
    expect(await announce(database, logged(table(9, "t")))).toEqual(["s.t table"]);
    expect(database.notices.text).toMatch(/s.u was dropped or renamed.*\ns.t was replaced/);
  });

  test("under another name has lost changes, unless it is not captured or is about to be read", async () => {
    const database = await watched([t, root, part], { "table.exclude.list": "s.x" });
    expect(await announce(database, logged(part))).toEqual([]);
    expect(await announce(database, logged({ ...part, name: "x" }))).toEqual([]);
    expect(await announce(database, logged({ ...t, name: "x" }))).toEqual(["s.t other name"]);
    database.planned = "t";
    expect(await announce(database, logged({ ...t, name: "x" }))).toEqual([]);
  });

  test.each([logged(root, "v id*"), logged({ ...root, name: "x" })])(
    "that is new is read if it was altered: %#",
    async (relation) => {
      const database = await watched([t], { "table.exclude.list": "s.x" });
      database.publication = allTables;
      await database.migrate(t, { ...root, columnCount: 2, columns: [column(4, "id"), column(5, "v")] });
      expect(await announce(database, logged(root))).toEqual([]);
      expect(await announce(database, relation)).toEqual(["root joined"]);
      expect(await announce(database, relation)).not.toContain("root joined");
    },
  );

  test("gets its generated columns in the automatic mode, if the log has its key", async () => {
    const columns = [
      column(1, "a", { generated: "s" }),
      column(2, "id"),
      column(3, "v"),
      column(4, "z", { generated: "v" }),
    ];
    const tables = [
      { ...t, columns },
      { ...u, columns, key: [] },
      { ...root, columns, key: ["id", "a"] },
    ];
    const { watch } = await watched(tables, { "blumfeld.resync.mode": "auto" });
    expect(watch.completed(logged(t))).toEqual({
      ...logged(t, "a id* v z"),
      generated: { places: [0, 3], identity: [1] },
    });
    for (const relation of [logged(t, "a id* z"), logged(u), logged(root), logged(part), logged({ ...t, name: "u" })])
      expect(watch.completed(relation)).toBe(relation);
    expect((await watched(tables)).watch.completed(logged(t))).toEqual(logged(t));
  });
});

describe("a partition", () => {
  test.each([
    [30, 39, 50, false, ["s.root detached"]],
    [30, 31, 50, false, []],
    [99, 39, 50, false, []],
    [30, 39, 150, false, []],
    [30, 39, 50, true, []],
  ])("is gone if a later check has not found it: %#", async (oid, partOid, xid, isPlanned, reports) => {
    const database = await watched([t, root, part, sibling]);
    database.planned = isPlanned ? "root" : null;
    await database.watch.onPartition(oid, partOid, xid);
    expect(database.reports()).toEqual(reports);
  });

  test.each([50, 51])("with a new file is in doubt unless the table's TRUNCATE has made it: %d", async (xid) => {
    const database = await watched([t, root, part, sibling]);
    expect([database.watch.onTruncate(t, 50), database.watch.onTruncate(u, 50)]).toEqual([null, null]);
    database.tables = [t, u, root, { ...part, file: 41, xid: 50 }, { ...sibling, file: 42, xid }];
    database.nextXid = 40;
    await database.watch.onTruncate(root, 50);
    expect([database.reports(), database.nowMs]).toEqual([["s.root partitions", "u joined"], 180]);
    expect(
      database.notices.has({ table: "s.root", about: "partitions", needs: "truncate", kind: "doubtful", text: "" }),
    ).toBe(xid !== 50);
  });
});
