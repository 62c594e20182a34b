// Tests with SQLite that a table follows the changes of its source, or that a notice says why not.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Config, runSink, type Schema, type SinkConnector, schemaOf, struct } from "@blumfeld/connect";
import { MemoryNoticeBoard } from "@blumfeld/service/notices";
import { expect, onTestFinished, test } from "vitest";
import { resyncHeader } from "../../base/log-position.ts";
import { pendingRows, resyncRowsHeader } from "../../base/resync-end.ts";
import { debeziumJdbcSink } from "../debezium/connector.ts";
import { openSqlite } from "../dialect/sqlite-driver.ts";
import { jdbcSink } from "./connector.ts";

type Fields = Readonly<Record<string, unknown>>;
type Given = Parameters<typeof runSink>[2][number];

const int = schemaOf("int32", { isOptional: true });
const recreating = { "resync.recreate.enabled": "true" };
let lsn = 0;

/** The row's first field is its key. */
function change(op: string, row: Fields | null, { reading = "", schemas = {} as Record<string, Schema> } = {}): Given {
  const fields = Object.fromEntries(Object.keys(row ?? {}).map((name) => [name, schemas[name] ?? int]));
  const key = Object.entries(row ?? {}).slice(0, 1);
  return {
    key: Object.fromEntries(key),
    keySchema: struct(Object.fromEntries(key.map(([name]) => [name, int]))),
    value: { op, after: row, source: { connector: "postgresql", schema: "public", table: "orders", lsn: ++lsn } },
    valueSchema: struct({ after: struct(fields) }),
    headers: reading === "" ? [] : [{ name: resyncHeader, schema: null, value: reading }],
  };
}

/** As `ExtractNewDocumentState` leaves it. */
function document(op: string, fields: Fields, removedFields: readonly string[] | null): Given {
  const { key, keySchema, valueSchema } = change(op, fields);
  const source = { connector: "mongodb", db: "shop", collection: "orders", ts_ms: 1000, ord: lsn };
  const value = { op, after: JSON.stringify(fields), source, updateDescription: removedFields && { removedFields } };
  const place = { topic: "test", partition: 0, timestamp: null };
  const untransformed = { ...place, key, keySchema: null, value, valueSchema: null, headers: [] };
  return { key, keySchema, value: fields, valueSchema: valueSchema!.fields![0]!.schema, untransformed } as Given;
}

function newCopy(settings: Config = {}, connector: SinkConnector = debeziumJdbcSink) {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-follower-"));
  const file = join(folder, "copy.db");
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const notices = new MemoryNoticeBoard();
  const config = {
    "connection.url": `jdbc:sqlite:${file}`,
    "insert.mode": "upsert",
    ...(connector === jdbcSink
      ? { "pk.mode": "record_key", "auto.create": "true" }
      : { "primary.key.mode": "record_key", "schema.evolution": "basic" }),
    "delete.enabled": "true",
    "truncate.enabled": "true",
    ...settings,
  };
  const query = (sql: string): unknown => {
    const database = openSqlite(file);
    const rows = [...{ [Symbol.iterator]: () => database.prepare(sql).rows([]) }];
    database.close();
    return rows.map((row) => row.map(String).join()).join(" ");
  };
  return {
    notices,
    file,
    query,
    /** Each call is a new task. Returns the rows and the notices' texts. */
    async write(...records: Given[]) {
      await runSink(connector, config, records, { notices });
      return [query("SELECT * FROM test ORDER BY 1"), ...notices.list().map(({ text }) => text)];
    },
  };
}

test("after the reading of an empty table, the first row decides the key, also after a restart and a truncate", async () => {
  const copy = newCopy(recreating);
  await copy.write(change("c", { id: 1, old: 2 }), change("t", null, { reading: "a" }));
  await copy.write(change("t", null));
  expect(await copy.write(change("c", { code: 3, id: 4 }))).toEqual(["3,4"]);
});

test("a real truncate keeps the table that the last reading has created", async () => {
  const copy = newCopy(recreating);
  await copy.write(change("t", null, { reading: "a" }), change("r", { id: 1, n: 2 }, { reading: "a" }));
  await copy.write(change("t", null));
  expect(await copy.write(change("c", { id: 3 }))).toEqual(["3,null"]);
});

test("a field that a document loses becomes null in a table that is the sink's own", async () => {
  const copy = newCopy(recreating);
  await copy.write(document("c", { id: 1, a: 2, b: 3 }, null), document("c", { id: 2, a: 4, b: 5 }, null));
  const rows = await copy.write(document("u", { id: 1, b: 3 }, ["a"]), document("u", { id: 2, a: 6 }, null));
  expect(rows).toEqual(["1,null,3 2,6,null"]);
});

test.each([[["a"]], [null]])("in any other table it is a notice, with the removed fields %j", async (removed) => {
  const copy = newCopy();
  const sparse = [document("c", { id: 2 }, null), document("u", { id: 2 }, [])];
  expect(await copy.write(document("c", { id: 1, a: 2 }, null), ...sparse)).toEqual(["1,2 2,null"]);
  expect(await copy.write(document("u", { id: 1 }, removed))).toEqual([
    "1,2 2,null",
    expect.stringContaining("A document of shop.orders may have lost a field"),
  ]);
});

test("JdbcSink follows the truncate of a collection, which is still in its envelope", async () => {
  const source = { connector: "mongodb", db: "shop", collection: "orders", ts_ms: 2000, ord: 0 };
  const records = [document("c", { id: 1 }, null), { value: { op: "t", source } }];
  expect(await newCopy({}, jdbcSink).write(...records)).toEqual([""]);
});

test("older rows get the default of a new column only with a notice", async () => {
  const copy = newCopy();
  const schemas = { a: { ...int, defaultValue: 7 }, b: { ...int, defaultValue: 8 } };
  await copy.write(change("c", { id: 1 }), change("t", null));
  expect(await copy.write(change("c", { id: 2, a: 0 }, { schemas }))).toEqual(["2,0"]);
  expect(await copy.write(change("c", { id: 3, a: 0, b: 0 }, { schemas }))).toEqual([
    "2,0,8 3,0,0",
    expect.stringContaining("the present default of the new column b"),
  ]);
});

test("a reading ends the notices of partitions that a recreated topic no longer has", async () => {
  const copy = newCopy();
  for (const subject of ["copy-order:test-2", "copy-order:test-other-2"])
    await copy.notices.raise({ subject, kind: "doubtful", text: subject });
  expect(await copy.write(change("c", { id: 1 }), change("t", null, { reading: "a" }))).toEqual([
    "",
    "copy-order:test-other-2",
  ]);
});

/** A record of a reading whose end is marked. */
function staged(offset: number, row: Fields | null, { partition = 0, reading = "a", rows = "" } = {}): Given {
  const record = change(row === null ? "t" : "r", row, { reading });
  const mark = { name: resyncRowsHeader, schema: null, value: row === null ? pendingRows : rows };
  return { ...record, offset, partition, headers: [...record.headers!, mark] };
}
const waiting = expect.stringContaining("keeps its former rows");
const stagingTables = "SELECT count(*) FROM sqlite_master WHERE name LIKE 'blumfeld_staged%'";

test.each([
  [{}, "2,null,5 3,null,6"],
  [recreating, "2,5 3,6"],
])("with %j, the former rows and columns stay until the last row of a reading", async (settings, expected) => {
  const copy = newCopy(settings);
  await copy.write(
    change("c", { id: 1, old: 2 }),
    staged(1, null, { reading: "z" }),
    staged(2, { id: 9 }, { reading: "z" }),
  );
  expect(await copy.write(staged(3, null), staged(4, { id: 2, n: 5 }))).toEqual(["1,2", waiting]);
  expect(await copy.write(staged(5, { id: 3, n: 6 }, { rows: "2" }))).toEqual([expected]);
  expect(copy.query(stagingTables)).toBe("0");
});

test("the last row waits for those of other partitions, and a row that is delivered again counts once", async () => {
  const copy = newCopy({ "insert.mode": "insert", "primary.key.mode": "none", "delete.enabled": "false" });
  await copy.write(change("c", { id: 1 }));
  const records = [staged(1, null), staged(2, { id: 3 }, { rows: "2" }), staged(0, null, { partition: 1 })];
  await copy.write(...records);
  expect(await copy.write(...records)).toEqual(["1", waiting]);
  expect(await copy.write(staged(1, { id: 2 }, { partition: 1 }))).toEqual(["2 3"]);
});

test("a truncate ends a reading that was abandoned", async () => {
  const copy = newCopy();
  await copy.write(change("c", { id: 1 }), staged(1, null), staged(2, { id: 2 }));
  expect(await copy.write(change("t", null), change("c", { id: 3 }))).toEqual(["3"]);
  expect(copy.query(stagingTables)).toBe("0");
});

test("a copy for which another table cannot stand in gets the rows itself", async () => {
  const copy = newCopy();
  await copy.write(change("c", { id: 1, n: 1 }));
  const database = openSqlite(copy.file);
  database.execute("CREATE UNIQUE INDEX by_n ON test (n)");
  database.close();
  expect(await copy.write(staged(1, null), staged(2, { id: 2, n: 1 }))).toEqual(["2,1"]);
});
