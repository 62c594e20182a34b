// Transforms and bounds, by the figures in Iceberg's specification, and what a catalog must refuse.
import fc from "fast-check";
import { expect, test } from "vitest";
import { applyUpdates, newMetadata, parsePartitionBy, type Schema, transformOf, type Update } from "./index.ts";
import { compareValues, hashOf, roundedUp, truncated } from "./values.ts";

test.each([
  ["int", 34, 2017239379],
  ["long", 34n, 2017239379],
  ["decimal(9, 2)", 1420n, -500754589],
  ["date", 17486, -653330422],
  ["time", 81068000000n, -662762989],
  ["timestamptz", 1510871468000001n, -1207196810],
  ["string", "iceberg", 1210000089],
  ["uuid", Buffer.from("f79c3e09677c4bbda4793f349cb785e7", "hex"), 1488055340],
  ["binary", Buffer.of(0, 1, 2, 3), -188683207],
])("the hash of a %s", (type, value, hash) => expect(hashOf(type, value)).toBe(hash));

test("times before 1970 and negative numbers are rounded down", () => {
  expect(["year", "month", "day", "hour"].map((name) => transformOf(name, "timestamp")(-1n))).toEqual([-1, -1, -1, -1]);
  expect([transformOf("truncate[10]", "int")(-1), transformOf("truncate[50]", "decimal(9, 2)")(1065n)]).toEqual([
    -10,
    1050n,
  ]);
  expect(() => transformOf("hour", "date")).toThrow("a column of type date cannot be partitioned by hour");
  expect(() => parsePartitionBy("a, bucket(id)")).toThrow("bucket(id) is not a valid partition");
});

test("strings have the order of their UTF-8, and lie between their shortened bounds", () => {
  const text = fc.string({
    unit: fc.constantFrom("a", "\0", "\ud7ff", "\uffff", "😀", "😁", "\u{10ffff}"),
    maxLength: 5,
  });
  const order = (one: unknown, other: unknown) =>
    Buffer.compare(Buffer.from(one as string), Buffer.from(other as string));
  const holds = (one: string, other: string): boolean =>
    Math.sign(compareValues(one, other)) === order(one, other) &&
    order(truncated(one, 2), one) <= 0 &&
    order(roundedUp(one, 2) ?? one, one) >= 0;
  expect(fc.check(fc.property(text, text, holds), { numRuns: 2000 }).counterexample).toBeNull();
});

const field = { id: 1, name: "id", required: true, type: "long" };
const schema: Schema = { type: "struct", fields: [field] };

test.each([
  [{ action: "constructor" }, "the update constructor is not supported"],
  [{ action: "add-snapshot" }, "lacks a member"],
  [{ action: "add-snapshot", snapshot: { "snapshot-id": "1" } }, "a snapshot needs"],
  [{ action: "set-snapshot-ref", "ref-name": "main", type: "branch", "snapshot-id": 7 }, "there is no snapshot 7"],
  [{ action: "set-properties", updates: { a: 1 } }, "strings"],
  [{ action: "remove-schemas", "schema-ids": [0] }, "there is no schema 0"],
  [{ action: "add-schema", schema: { ...schema, fields: [field, field] } }, "the same name"],
  [{ action: "add-schema", schema: { ...schema, fields: [{ ...field, type: "variant" }] } }, "has no type variant"],
  [{ action: "upgrade-format-version", "format-version": 4 }, "format version 4 is not supported"],
])("an update that would spoil the table is refused: %j", (update, message) => {
  const table = newMetadata({ schema }, "f79c3e09-677c-4bbd-a479-3f349cb785e7", "s3://lake/t", 0);
  expect(() => applyUpdates(table, [update as Update], 0)).toThrow(message);
});
