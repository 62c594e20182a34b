// Tests Avro files that are damaged or do not fit their table, and sinks of Avro files that are restarted.
import fs, { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ContainerWriter } from "@blumfeld/file-formats/avro-container";
import { parseAvro } from "@blumfeld/schemas";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { avroFormat } from "../../formats/avro/avro-format.ts";
import type { FormatTable } from "../../formats/format.ts";
import { rowKinds } from "../../operators/index.ts";
import {
  arrayType,
  dateType,
  decimalType,
  intType,
  notNull,
  type SqlType,
  stringType,
  timestampType,
  timeType,
} from "../../types/index.ts";
import type { Value } from "../../values/value.ts";
import { avroEncoding, avroReading } from "./avro-files.ts";
import { FileSink, type FileWriting } from "./file-sink.ts";
import type { FileTable } from "./file-table.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "sql-avro-"));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const tableOf = (type: SqlType): FormatTable => ({
  columns: [{ name: "v", type }],
  options: new Map(),
  topic: null,
  isKey: false,
  timeZone: "UTC",
  dropped() {},
  changed() {},
});
const numbers = tableOf(notNull(intType));
const long = (value: number): Uint8Array => parseAvro('"long"').codec().encode(value);

async function valuesIn(name: string, table = numbers): Promise<Value[]> {
  const values: Value[] = [];
  for await (const { rows } of avroReading(table, [0])(join(folder, name), 0))
    rows((_kind, [value]) => void values.push(value!));
  return values;
}

/** Writes a file with one block, whose records begin with a field of this type. Returns its name. */
async function fileOf(
  type: unknown,
  count: number,
  data: readonly number[],
  codec: "null" | "snappy" = "null",
  moreFields: readonly object[] = [],
): Promise<string> {
  const schema = JSON.stringify({ type: "record", name: "record", fields: [{ name: "v", type }, ...moreFields] });
  const header = Buffer.concat(await new ContainerWriter(schema, codec, "").encode());
  writeFileSync(
    join(folder, "file"),
    Buffer.concat([header, long(count), long(data.length), Buffer.from(data), header.subarray(-16)]),
  );
  return "file";
}

test.each([
  [1_000_001, [0], "has a block of 1000001 values; at most 1000000 are read"],
  [0, [2, 4], "a block of 0 values has 2 bytes"],
  // After the first value, the bytes look like the end of a list, or like a further part of it.
  [1, [2, 0, 4], "more than the 1 values"],
  [1, [2, 2, 4], "more than the 1 values"],
  [3, [2, 4], "end too early"],
])("a block with the count %i and the bytes %j is refused", async (count, data, message) => {
  await expect(valuesIn(await fileOf("int", count, data))).rejects.toThrow(message);
});

test("a block is not called damaged because a field that is skipped would take too much memory", async () => {
  const unread = { name: "unread", type: { type: "array", items: { type: "fixed", name: "F", size: 0 } } };
  expect(await valuesIn(await fileOf("int", 1, [2, ...long(100_000), 0], "null", [unread]))).toEqual([1]);
});

test("an empty block is read", async () => {
  expect(await valuesIn(await fileOf("int", 0, []))).toEqual([]);
});

test("a snappy block that declares too many bytes is refused", async () => {
  const file = await fileOf("int", 1, [0x81, 0x80, 0x80, 0x20, 0, 0, 0, 0], "snappy");
  await expect(valuesIn(file)).rejects.toThrow("has a block of 67108865 bytes");
});

const date = { type: "int", logicalType: "date" };
const time = { type: "int", logicalType: "time-millis" };

test.each([
  ["string", "string", decimalType(10, 2)],
  ["bytes", ["null", "bytes"], decimalType(10, 2)],
  ["decimals of scale 2", { type: "bytes", logicalType: "decimal", precision: 10, scale: 2 }, stringType],
  ["date", date, timestampType(3)],
  ["date", date, timeType(3)],
  ["time-millis", time, timestampType(3)],
  ["time-millis", time, dateType],
  ["int", "int", timestampType(3)],
])("a file with %s is refused for a column that means something else (%#)", async (name, written, column) => {
  await expect(valuesIn(await fileOf(written, 1, [0]), tableOf(column))).rejects.toThrow(`has ${name} in v, but`);
});

test.each([
  ["long", timestampType(3)],
  [{ type: "long", logicalType: "local-timestamp-millis" }, timestampType(3)],
  [date, intType],
])("a file with %j is read by a column that keeps its numbers", async (written, column) => {
  expect(await valuesIn(await fileOf(written, 1, [2]), tableOf(column))).toEqual([1]);
});

const cents = { type: "bytes", logicalType: "decimal", precision: 10, scale: 2 };
const tinyint: SqlType = { kind: "TINYINT", nullable: true };
const smallint: SqlType = { kind: "SMALLINT", nullable: true };

test.each<[unknown, unknown, SqlType, Value, string[]]>([
  ["int", -128, tinyint, -128, []],
  ["int", 300, tinyint, 44, ["v is not a valid TINYINT, and was read as its lowest bits: 300"]],
  ["int", 32_768, smallint, -32_768, ["v is not a valid SMALLINT, and was read as its lowest bits: 32768"]],
  [cents, Buffer.of(0x03, 0xe7), decimalType(3, 2), 999, []],
  [
    cents,
    Buffer.of(0xfc, 0x18),
    decimalType(3, 2),
    null,
    ["v is not a valid DECIMAL(3, 2), and was read as null: -10.00"],
  ],
  [
    { type: "array", items: cents },
    [Buffer.alloc(100, 1)],
    arrayType(decimalType(3, 2)),
    [null],
    ["v[] is not a valid DECIMAL(3, 2), and was read as null: a number of 100 bytes"],
  ],
])(
  "a number at or past the end of its column's range is read as Flink reads it (%#)",
  async (type, stored, column, value, counted) => {
    const changed: string[] = [];
    const table = {
      ...tableOf(column),
      changed: (reason: string, sample: string) => void changed.push(`${reason}: ${sample}`),
    };
    const bytes = parseAvro(JSON.stringify(type)).codec({ logicalTypes: false }).encode(stored);
    expect(await valuesIn(await fileOf(type, 1, [...bytes]), table)).toEqual([value]);
    expect(changed).toEqual(counted);
  },
);

const asLines: FileWriting = {
  writer: { write: (_kind, [value]) => Buffer.from(String(value)) },
  columns: [0],
  partitionOf: () => [],
};
const asAvro: FileWriting = { ...asLines, writer: avroFormat.writer!(numbers), encoderFor: avroEncoding(numbers) };

/** Runs a sink from a checkpoint to the next one, which it returns. With `lost`, the sink then writes this value too, and fails before that is covered. */
async function runSink(
  writing: FileWriting,
  from: Uint8Array | null,
  value: number,
  lost?: number,
): Promise<Uint8Array | null> {
  const table: FileTable = {
    path: folder,
    format: { name: "", options: new Map() },
    pattern: null,
    monitorMs: 0,
    rollBytes: 1_000,
    rollMs: 1_000,
    inactivityMs: 1_000,
    isGzipped: false,
    header: "none",
    commit: null,
    fileColumns: numbers.columns,
    places: [0],
    partitionNames: [],
    nullPartition: "",
  };
  const sink = new FileSink(table, writing, "part", () => 0);
  await sink.open(from);
  sink.onRow(rowKinds.insert, [value]);
  const checkpoint = await sink.prepare();
  if (lost === undefined) await sink.commit();
  else {
    sink.onRow(rowKinds.insert, [lost]);
    await sink.prepare();
  }
  await sink.close();
  return checkpoint;
}

test("a sink of Avro files that restarts from a checkpoint writes each row once", async () => {
  await runSink(asAvro, await runSink(asAvro, null, 1, 2), 2);
  expect(readdirSync(folder).sort()).toEqual(["part-0", "part-1"]);
  expect([await valuesIn("part-0"), await valuesIn("part-1")]).toEqual([[1], [2]]);
});

test("a sink that changes from lines to Avro completes the file that was growing", async () => {
  await runSink(asAvro, await runSink(asLines, null, 1, 2), 2);
  expect(readdirSync(folder).sort()).toEqual(["part-0", "part-1"]);
  expect(readFileSync(join(folder, "part-0"), "utf8")).toBe("1\n");
  expect(await valuesIn("part-1")).toEqual([2]);
});

test("a file's name is synced before a checkpoint names it, and again when it becomes visible", async () => {
  const synced: string[][] = [];
  const { fsync, open } = fs;
  const opening = vi.spyOn(fs, "open").mockImplementation(open);
  const syncing = vi.spyOn(fs, "fsync").mockImplementation((descriptor, done) => {
    if (fs.fstatSync(descriptor).isDirectory()) synced.push(readdirSync(opening.mock.lastCall![0]));
    fsync(descriptor, done);
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    opening.mockRestore();
    syncing.mockRestore();
    syncBuiltinESMExports();
  });
  await runSink(asAvro, null, 1);
  expect(synced).toEqual([[".part-0"], ["part-0"]]);
});
