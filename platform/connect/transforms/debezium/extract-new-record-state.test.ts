// Tests what the recordings of Debezium do not have: the options of its older versions, and the records of deletes.
import { expect, test } from "vitest";
import { schemaOf, struct } from "../../data/schema.ts";
import { runTransform } from "../../harness/run-conversion.ts";
import { extractNewRecordState } from "./extract-new-record-state.ts";

const text = schemaOf("string");
const row = struct(
  { city: text, note: schemaOf("string", { isOptional: true, defaultValue: "none" }) },
  { isOptional: true },
);
const valueSchema = struct(
  { before: row, after: row, source: struct({ table: text }), transaction: struct({ id: text }), op: text },
  { name: "shop.public.people.Envelope" },
);
const before = { city: "Brno", note: null };
const deleted = {
  topic: "people",
  valueSchema,
  value: { before, after: null, source: { table: "people" }, transaction: { id: "7" }, op: "d" },
};
const tombstone = { topic: "people", valueSchema: null, value: null };

const sent = (config: Record<string, string>) =>
  [deleted, tombstone].flatMap((record) => runTransform(extractNewRecordState, config, record) ?? []);
const rewritten = { ...before, __deleted: "true" };

test.each<[Record<string, string>, unknown[]]>([
  [{}, [null]],
  [{ "drop.tombstones": "true" }, []],
  [{ "drop.tombstones": "false" }, [null]],
  [{ "delete.handling.mode": "drop" }, []],
  [{ "delete.handling.mode": "none", "drop.tombstones": "false" }, [null, null]],
  [{ "delete.handling.mode": "rewrite" }, [rewritten]],
  [{ "delete.handling.mode": "rewrite", "drop.tombstones": "false" }, [rewritten, null]],
  [{ "delete.handling.mode": "rewrite", "delete.tombstone.handling.mode": "drop" }, []],
  [{ "delete.handling.mode": "rewrite", "replace.null.with.default": "true" }, [{ ...rewritten, note: "none" }]],
  [
    { "delete.handling.mode": "rewrite", "add.source.fields": "table", "add.fields": "id" },
    [{ ...rewritten, __table: "people", __id: "7" }],
  ],
])("with %o, a delete and its tombstone become %o", (config, values) => {
  expect(sent(config).map(({ value }) => value)).toEqual(values);
});

test("a tombstone gets the headers for its operation", () => {
  const config = {
    "delete.tombstone.handling.mode": "rewrite-with-tombstone",
    "add.headers": "op,table",
    "operation.header": "true",
  };
  expect(sent(config).map(({ headers }) => headers.map(({ name, value }) => `${name}=${value}`))).toEqual([
    ["__op=d", "__table=people", "__debezium-operation=d"],
    ["__op=d", "__debezium-operation=d"],
  ]);
});

test("a delete goes to the topic of its row", () => {
  expect(sent({ "route.by.field": "city" })).toMatchObject([{ topic: "Brno", value: null }]);
});
