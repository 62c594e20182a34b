// A value arrives in its column as it was, in the representation of Iceberg's specification, or it is refused.
import { arrayOf, DataError, Decimal, logicalNames, type Schema, schemaOf, struct } from "@blumfeld/connect";
import { renumbered, type StructType, type Type } from "@blumfeld/iceberg/format";
import { expect, test } from "vitest";
import { typeOfSchema, typeOfValue } from "./column-types.ts";
import { type RowRules, rowConverter } from "./row-converter.ts";

const rules: RowRules = { nameKey: (name) => name, isEvolving: false, onUnknown() {} };
const uuid = "f79c3e09-677c-4bbd-a479-3f349cb785e7";
const debezium = (name: string): Schema => schemaOf("int64", { name: `io.debezium.time.${name}` });

function converted(type: Type, value: unknown, schema?: Schema, required = false): unknown {
  const row: StructType = { type: "struct", fields: [{ id: 1, name: "a", type, required }] };
  return rowConverter(row, schema === undefined ? null : struct({ a: schema }), rules)({ a: value })[0];
}

test.each<[type: string, fitting: [value: unknown, stored: unknown][], refused: unknown[]]>([
  [
    "boolean",
    [
      [false, false],
      ["true", true],
    ],
    [1, "yes"],
  ],
  [
    "int",
    [
      [-(2n ** 31n), -(2 ** 31)],
      ["7.0", 7],
      [0, 0],
    ],
    [2 ** 31, 1.5, "", true, Number.NaN],
  ],
  [
    "long",
    [
      [2n ** 63n - 1n, 2n ** 63n - 1n],
      [3, 3n],
      ["9007199254740993", 2n ** 53n + 1n],
    ],
    [2n ** 63n, 0.5],
  ],
  [
    "float",
    [
      [0.1, Math.fround(0.1)],
      [-0, -0],
      ["NaN", Number.NaN],
    ],
    [0.1234567891, 1e39, 2n ** 24n + 1n],
  ],
  [
    "double",
    [
      [2n ** 53n, 2 ** 53],
      ["0.1", 0.1],
    ],
    [2n ** 53n + 1n, "0.12345678901234567890123", "a"],
  ],
  [
    "decimal(4, 2)",
    [
      ["-99.99", -9999n],
      [Decimal.parse("1.500"), 150n],
      [3n, 300n],
    ],
    ["100", "-100", 0.001],
  ],
  [
    "string",
    [
      ["😀", "😀"],
      [1.5, "1.5"],
      [{ a: [1n] }, '{"a":[1]}'],
    ],
    ["\ud83d", Buffer.of(1), new Date(0)],
  ],
  [
    "binary",
    [
      [Buffer.of(1), Buffer.of(1)],
      ["AQ==", Buffer.of(1)],
    ],
    ["not base64", 1],
  ],
  ["fixed[2]", [[Buffer.of(1, 2), Buffer.of(1, 2)]], [Buffer.of(1)]],
  ["uuid", [[uuid.toUpperCase(), Buffer.from(uuid.replaceAll("-", ""), "hex")]], [uuid.slice(1)]],
  [
    "date",
    [
      ["2017-11-16", 17486],
      [new Date(-86_400_000), -1],
      [5, 5],
    ],
    [new Date(1), "22:31:08"],
  ],
  [
    "time",
    [
      ["22:31:08", 81_068_000_000n],
      [0, 0n],
    ],
    [-1, 86_400_000, "2017-11-16"],
  ],
  [
    "timestamptz",
    [
      ["2017-11-16T14:31:08.000001-08:00", 1_510_871_468_000_001n],
      [new Date(-1), -1000n],
      [7n, 7000n],
    ],
    ["2017-11-16T22:31:08.000000001Z", 2n ** 62n * 4n],
  ],
])("a column of the type %s", (type, fitting, refused) => {
  expect(fitting.map(([value]) => converted(type, value))).toEqual(fitting.map(([, stored]) => stored));
  for (const value of refused) expect(() => converted(type, value), String(value)).toThrow(DataError);
  expect(converted(type, null)).toBeNull();
  expect(() => converted(type, null, undefined, true)).toThrow("is null or missing");
});

test("a time counts in the unit of its schema, and bytes are copied out of their fetch", () => {
  expect(converted("timestamp", 1001n, debezium("MicroTimestamp"))).toBe(1001n);
  expect(() => converted("timestamp", 1001n, debezium("NanoTimestamp"))).toThrow(DataError);
  const fetched = Buffer.of(1);
  const stored = converted("binary", fetched);
  fetched[0] = 2;
  expect(stored).toEqual(Buffer.of(1));
});

test("a default replaces only the null of a required field", () => {
  expect(converted("int", null, schemaOf("int32", { defaultValue: 7 }))).toBe(7);
  expect(converted("int", null, schemaOf("int32", { defaultValue: 7, isOptional: true }))).toBeNull();
});

test("nested values get the order of their columns, and an error names the field's path", () => {
  const value = { items: [{ id: 1n }, null, { note: "a", id: 2n }], empty: [], none: null };
  let lastId = 0;
  const type = renumbered(typeOfValue(value)!, () => ++lastId) as StructType;
  expect(rowConverter(type, null, rules)(value)).toEqual([[[[1n, null], null, [2n, "a"]]]][0]);
  expect(() => rowConverter(type, null, rules)({ items: [{ id: "x" }] })).toThrow("the field items[].id has");
  const map: Type = { type: "map", "key-id": 2, key: "int", "value-id": 3, value: "string", "value-required": false };
  expect([converted(map, new Map([[1, null]])), converted(map, { 2: "b" })]).toEqual([[[1, null]], [[2, "b"]]]);
});

test("names may match in any case, but two fields never share a column", () => {
  const type: StructType = { type: "struct", fields: [{ id: 1, name: "Id", type: "int", required: false }] };
  const convert = rowConverter(type, null, { ...rules, nameKey: (name) => name.toLowerCase() });
  expect(convert({ ID: 1, id: null })).toEqual([1]);
  expect(() => convert({ ID: 1, id: 2 })).toThrow("two fields have the column Id");
});

test.each<[Schema, plain: unknown, withDatabaseTypes?: unknown]>([
  [schemaOf("int16"), "int"],
  [schemaOf("float32"), "float"],
  [schemaOf("bytes", { name: logicalNames.decimal, parameters: { scale: "2" } }), "decimal(38, 2)"],
  [schemaOf("int64", { name: logicalNames.timestamp }), "timestamptz"],
  [debezium("MicroTimestamp"), "long", "timestamp"],
  [debezium("NanoTimestamp"), "long"],
  [arrayOf(schemaOf("bytes")), { type: "list", "element-id": 0, element: "binary", "element-required": true }],
  [struct({ empty: struct({}) }), null],
])("the column for the schema %j", (schema, plain, withDatabaseTypes = plain) => {
  const types = [false, true].map((hasDatabaseTypes) =>
    typeOfSchema(schema, { hasDatabaseTypes, isAllOptional: false }),
  );
  expect(types).toEqual([plain, withDatabaseTypes]);
});
