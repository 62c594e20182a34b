// The tests that the JDBC source and sink must pass with each database. SQLite is tested in every test run, and database servers by `npm run check -- compat --
// connect-jdbc`.

import {
  type Config,
  Decimal,
  date,
  decimal,
  type Schema,
  type SchemaDetails,
  type SourceRecord,
  schemaOf,
  struct,
  time,
  timestamp,
} from "@blumfeld/connect";
import { jdbcSink, jdbcSource } from "@blumfeld/connectors";
import { describe, expect, test } from "vitest";
import { recordMaker, startSink, startSource } from "../../support/connect/connector-lab.ts";
import { checkChanges } from "./jdbc-change-checks.ts";

export interface TestDatabase {
  readonly name: string;
  /** The settings with which a connector connects to the database. */
  readonly config: Config;
  /** Runs SQL through a database driver, not through the connectors, and returns the rows as text. */
  readonly execute: (sql: string) => Promise<(string | null)[][]>;
  readonly quote: (name: string) => string;
  /** The strangest character that the database allows in the name of a table or column. */
  readonly symbol: string;
  /** A column type for timestamps with milliseconds. `now` is the SQL expression for the current time. */
  readonly timestampType: string;
  readonly now: string;
}

/** The timeout of tests with much data, long enough for a busy machine. */
const slowMsMax = 120_000;
let tableCount = 0;
const tableName = (word: string): string => `${word}_${process.pid}_${tableCount++}`;
const optional: SchemaDetails = { isOptional: true };
const upsert: Config = { "insert.mode": "upsert", "pk.mode": "record_key", "pk.fields": "id", "auto.create": "true" };

const allTypes = struct({
  id: schemaOf("int64"),
  tiny: schemaOf("int8", optional),
  small: schemaOf("int16", optional),
  whole: schemaOf("int32", optional),
  large: schemaOf("int64", optional),
  half: schemaOf("float32", optional),
  real: schemaOf("float64", optional),
  yes: schemaOf("boolean", optional),
  text: schemaOf("string", optional),
  bytes: schemaOf("bytes", optional),
  price: decimal(4, optional),
  day: date(optional),
  clock: time(optional),
  moment: timestamp(optional),
});
const fullRow = {
  id: 2n ** 63n - 1n,
  tiny: -128,
  small: -32_768,
  whole: -2_147_483_648,
  large: -(2n ** 63n),
  half: Math.fround(0.1),
  real: 1.7976931348623157e308,
  yes: true,
  text: 'it\'s "quoted" \\ `so` 😀 ünï\r\n\t%_',
  bytes: Buffer.from([0, 1, 39, 92, 255]),
  price: new Decimal(-12_345_678_901n, 4),
  day: new Date("1969-12-31T00:00:00Z"),
  clock: new Date("1970-01-01T23:59:59.999Z"),
  moment: new Date("2024-03-31T01:30:00.123Z"),
};
const emptyRow = { ...Object.fromEntries(Object.keys(fullRow).map((name) => [name, null])), id: 1n };

/** Converts a value so that it can be compared, whatever type the database has for integers and booleans. */
function comparable(value: unknown): unknown {
  if (value === true || value === false) return Number(value);
  if (typeof value === "bigint" && Number.isSafeInteger(Number(value))) return Number(value);
  return value instanceof Decimal ? value.toString() : value;
}

function rowsOf(records: readonly SourceRecord[]): Record<string, unknown>[] {
  return records.map(({ value }) =>
    Object.fromEntries(Object.entries(value as object).map(([name, field]) => [name, comparable(field)])),
  );
}

function comparableRow(row: object): Record<string, unknown> {
  return Object.fromEntries(Object.entries(row).map(([name, field]) => [name, comparable(field)]));
}

export function checkDatabase(database: TestDatabase): void {
  const { config, execute, quote } = database;
  const sourceOf = (table: string, more: Config): Config => ({
    ...config,
    "topic.prefix": "from-",
    "table.whitelist": table,
    "poll.interval.ms": "1",
    ...more,
  });

  checkChanges(database);

  describe(`JDBC sink and source with ${database.name}`, () => {
    test("each type arrives, and comes back", async () => {
      const table = tableName("types");
      const make = recordMaker(table);
      const keySchema = schemaOf("int64");
      await using sink = await startSink(jdbcSink, { ...config, ...upsert });
      await sink.put([fullRow, emptyRow].map((row) => make(row, { schema: allTypes, key: row.id, keySchema })));
      await using source = await startSource(
        jdbcSource,
        sourceOf(table, { mode: "bulk", "query.suffix": "ORDER BY id" }),
      );
      const records = await source.read(2);
      expect(rowsOf(records)).toEqual([comparableRow(emptyRow), comparableRow(fullRow)]);
      const [{ topic, valueSchema }] = records as [SourceRecord];
      expect(topic).toBe(`from-${table}`);
      expect(valueSchema?.name).toBe(table);
      expect(valueSchema?.fields?.map(({ schema }) => schema.isOptional)).toEqual([
        false,
        ...Array.from({ length: 13 }, () => true),
      ]);
    });

    test("upserts and deletes leave the table as the topic's last records say", { timeout: slowMsMax }, async () => {
      const table = tableName("states");
      const make = recordMaker(table);
      const schema = struct({ count: schemaOf("int32"), note: schemaOf("string", optional) });
      const expected = new Map<number, string>();
      const records = Array.from({ length: 3000 }, (_, index) => {
        const id = (index * 7919) % 401;
        const isDelete = index % 5 === 0;
        if (isDelete) expected.delete(id);
        else expected.set(id, `${index}`);
        const value = isDelete ? null : { count: index, note: index % 3 === 0 ? null : `note ${index}` };
        return make(value, { schema, key: id, keySchema: schemaOf("int32") });
      });
      await using sink = await startSink(jdbcSink, {
        ...config,
        ...upsert,
        "delete.enabled": "true",
        "batch.size": "700",
      });
      await sink.put(records);
      // After a failure, a worker may hand over records again. Writing them a second time must not change the table.
      await sink.put(records.slice(-1500));
      const rows = await execute(`SELECT id, count FROM ${quote(table)} ORDER BY id`);
      expect(rows).toEqual([...expected].sort(([one], [other]) => one - other).map(([id, count]) => [`${id}`, count]));
    });

    test("names stay names, whatever is in them", async () => {
      const table = `${tableName("od'd")} "x" \`y\` ${database.symbol}; DROP TABLE t`;
      const column = `a"b\`c'd ${database.symbol} -- e`;
      const make = recordMaker(table);
      const schema = struct({ [column]: schemaOf("string") });
      await using sink = await startSink(jdbcSink, { ...config, ...upsert, "quote.sql.identifiers": "never" });
      await sink.put([make({ [column]: "'); DROP TABLE t; --" }, { schema, key: 1, keySchema: schemaOf("int32") })]);
      expect(await execute(`SELECT ${quote(column)} FROM ${quote(table)}`)).toEqual([["'); DROP TABLE t; --"]]);
      await using source = await startSource(jdbcSource, sourceOf(table, { mode: "bulk" }));
      expect(rowsOf(await source.read(1))).toEqual([{ id: 1, [column]: "'); DROP TABLE t; --" }]);
    });

    test("a table may have 1,000 columns", { timeout: slowMsMax }, async () => {
      const table = tableName("wide");
      const make = recordMaker(table);
      const names = Array.from({ length: 999 }, (_, index) => `column_${index}`);
      const schema = struct(Object.fromEntries(names.map((name) => [name, schemaOf("int32")])));
      const row = (id: number) => Object.fromEntries(names.map((name, index) => [name, id * 1000 + index]));
      await using sink = await startSink(jdbcSink, { ...config, ...upsert });
      const ids = Array.from({ length: 80 }, (_, id) => id);
      await sink.put(ids.map((id) => make(row(id), { schema, key: id, keySchema: schemaOf("int32") })));
      await using source = await startSource(
        jdbcSource,
        sourceOf(table, { mode: "bulk", "query.suffix": "ORDER BY id" }),
      );
      // Compare the rows as text, which is quicker than comparing the objects.
      expect(JSON.stringify(rowsOf(await source.read(80)))).toBe(JSON.stringify(ids.map((id) => ({ id, ...row(id) }))));
    });

    test("columns that come and go meanwhile", async () => {
      const table = tableName("altered");
      const make = recordMaker(table);
      const put = (id: number, fields: Record<string, Schema>, value: object) =>
        make(value, { schema: struct(fields), key: id, keySchema: schemaOf("int32") });
      const text = schemaOf("string", optional);
      await using sink = await startSink(jdbcSink, { ...config, ...upsert, "auto.evolve": "true" });
      await sink.put([put(1, { a: text, b: text }, { a: "a1", b: "b1" })]);
      await using source = await startSource(
        jdbcSource,
        sourceOf(table, { mode: "incrementing", "incrementing.column.name": "id" }),
      );
      expect(rowsOf(await source.read(1))).toEqual([{ id: 1, a: "a1", b: "b1" }]);
      await execute(`ALTER TABLE ${quote(table)} DROP COLUMN b`);
      await execute(`ALTER TABLE ${quote(table)} ADD COLUMN c INTEGER`);
      await sink.put([put(2, { a: text, c: schemaOf("int32"), d: text }, { a: "a2", c: 2, d: "d2" })]);
      // The sink still remembers the column d. It finds that d is gone, and adds it again.
      await execute(`ALTER TABLE ${quote(table)} DROP COLUMN d`);
      await sink.put([put(3, { a: text, d: text }, { a: "a3", d: "d3" })]);
      expect(rowsOf(await source.read(2))).toEqual([
        { id: 2, a: "a2", c: 2, d: null },
        { id: 3, a: "a3", c: null, d: "d3" },
      ]);
    });

    test("records without a schema go into a table that exists", async () => {
      const table = tableName("plain");
      await execute(
        `CREATE TABLE ${quote(table)} (id BIGINT NOT NULL PRIMARY KEY, name VARCHAR(40), price DECIMAL(10,2), at ${database.timestampType})`,
      );
      const make = recordMaker(table);
      const settings = { ...config, ...upsert, "auto.create": "false", "pk.mode": "record_value" };
      await using sink = await startSink(jdbcSink, settings, { hasDeadLetters: true });
      await sink.put([
        make({ id: 9_007_199_254_740_993n, name: "pear", price: 1.25, at: "2024-05-01T10:00:00.500Z" }),
        make({ id: 2n, name: "plum", weight: 3 }),
        make({ id: 3n, name: ["a", "b"], price: 2n }),
        make({ id: null }),
        make("no object"),
      ]);
      const [pear] = await execute(`SELECT id, name, price, at FROM ${quote(table)} WHERE id > 3`);
      expect(pear!.slice(0, 2)).toEqual(["9007199254740993", "pear"]);
      expect(Number(pear![2])).toBe(1.25);
      expect(pear![3]).toMatch(/^2024-05-01 10:00:00\.50*$/);
      expect(await execute(`SELECT name FROM ${quote(table)} WHERE id = 3`)).toEqual([['["a","b"]']]);
      expect(sink.reported.map(({ message }) => message)).toEqual([
        expect.stringMatching(/-0@3: .*id.* is null/),
        expect.stringMatching(/-0@4: .*a string; a row needs/),
        expect.stringMatching(/-0@1: .*has no column weight, only id, name, price, at; add it/),
      ]);
    });

    test("a record that the database refuses is reported, and all others are written", async () => {
      const table = tableName("strict");
      await execute(`CREATE TABLE ${quote(table)} (id INTEGER NOT NULL PRIMARY KEY, n INTEGER NOT NULL)`);
      const make = recordMaker(table);
      const records = [1, 2, 2, 3].map((id, index) => make({ id: BigInt(id), n: index === 3 ? null : BigInt(index) }));
      await using sink = await startSink(jdbcSink, config, { hasDeadLetters: true });
      await sink.put(records);
      expect(await execute(`SELECT id, n FROM ${quote(table)} ORDER BY id`)).toEqual([
        ["1", "0"],
        ["2", "1"],
      ]);
      expect(sink.reported.map(({ record }) => record.offset)).toEqual([2, 3]);

      // Without a dead letter queue, the refused record makes the task fail, and no record of its batch is written to the table.
      await using strict = await startSink(jdbcSink, config);
      const failing = [4, 2].map((id) => make({ id: BigInt(id), n: 9n }));
      await expect(strict.put(failing)).rejects.toThrow(/-0@5: /);
      expect(await execute(`SELECT count(*) FROM ${quote(table)}`)).toEqual([["2"]]);
    });

    test("update changes rows, and adds none", async () => {
      const table = tableName("updated");
      await execute(`CREATE TABLE ${quote(table)} (a BIGINT, b INTEGER, n INTEGER, PRIMARY KEY (a, b))`);
      await execute(`INSERT INTO ${quote(table)} VALUES (9007199254740993, 1, 0), (9007199254740992, 1, 0)`);
      const make = recordMaker(table);
      const settings = { "insert.mode": "update", "pk.mode": "record_value", "pk.fields": "a,b" };
      await using sink = await startSink(jdbcSink, { ...config, ...settings });
      await sink.put([make({ a: 9_007_199_254_740_993n, b: 1n, n: 7n }), make({ a: 5n, b: 5n, n: 7n })]);
      expect(await execute(`SELECT a, n FROM ${quote(table)} ORDER BY a`)).toEqual([
        ["9007199254740992", "0"],
        ["9007199254740993", "7"],
      ]);
    });

    test("a source goes on after each of its offsets, with none twice and none missing", async () => {
      const table = tableName("log");
      await execute(
        `CREATE TABLE ${quote(table)} (id INTEGER NOT NULL PRIMARY KEY, at ${database.timestampType} NOT NULL)`,
      );
      const second = (id: number): string => `2024-01-01 00:00:0${Math.floor(id / 4)}.250`;
      const ids = Array.from({ length: 12 }, (_, id) => id);
      await execute(`INSERT INTO ${quote(table)} VALUES ${ids.map((id) => `(${id}, '${second(id)}')`).join(", ")}`);
      const settings: Config = sourceOf(table, {
        mode: "timestamp+incrementing",
        "incrementing.column.name": "id",
        "timestamp.column.name": "at",
        "batch.max.rows": "5",
      });
      await using source = await startSource(jdbcSource, settings);
      const records = await source.read(20);
      expect(rowsOf(records).map(({ id }) => id)).toEqual(ids);
      expect(records[4]!.sourceOffset).toEqual({
        incrementing: 4,
        timestamp: 1_704_067_201_250,
        timestamp_nanos: 250_000_000,
      });
      for (const [index, { sourceOffset, sourcePartition }] of records.entries()) {
        await using next = await startSource(jdbcSource, settings, [
          { partition: sourcePartition, offset: sourceOffset },
        ]);
        expect(rowsOf(await next.read(20, 1)).map(({ id }) => id)).toEqual(ids.slice(index + 1));
      }

      // In mode `timestamp`, a source offset is only a time: the last one whose rows have all been read. So a restart repeats the rows of a time that was not
      // complete.
      await using byTime = await startSource(jdbcSource, { ...settings, mode: "timestamp" });
      const timed = await byTime.read(20);
      expect(timed.map(({ sourceOffset }) => (sourceOffset.timestamp as number | undefined) ?? 0)).toEqual(
        ids.map((id) => (id < 3 ? 0 : 1_704_067_199_250 + Math.floor((id + 1) / 4) * 1000)),
      );
    });

    test("new and changed rows are found", async () => {
      const table = tableName("changes");
      await execute(
        `CREATE TABLE ${quote(table)} (id INTEGER NOT NULL PRIMARY KEY, at ${database.timestampType} NOT NULL, n INTEGER)`,
      );
      await execute(`INSERT INTO ${quote(table)} VALUES (1, ${database.now}, 1)`);
      const query = `SELECT * FROM ${quote(table)}`;
      const { "table.whitelist": _, ...settings } = sourceOf(table, {
        query,
        mode: "timestamp+incrementing",
        "incrementing.column.name": "id",
        "timestamp.column.name": "at",
      });
      await using source = await startSource(jdbcSource, settings);
      const first = await source.read(1, 3000);
      expect(first).toMatchObject([{ topic: "from-", sourcePartition: { query: "query" } }]);
      await execute(`UPDATE ${quote(table)} SET n = 2, at = ${database.now} WHERE id = 1`);
      await execute(`INSERT INTO ${quote(table)} VALUES (2, ${database.now}, 1)`);
      expect(rowsOf(await source.read(2, 3000)).map(({ id, n }) => [id, n])).toEqual([
        [1, 2],
        [2, 1],
      ]);
    });
  });
}
