// Tests the outbox router on rows of the table that Debezium's manual describes. The other transforms of this folder are compared with recordings of Debezium
// by `npm run check -- compat cdc-postgres`.
import { expect, test } from "vitest";
import type { SinkRecord } from "../../api/record.ts";
import { checkValue } from "../../data/check-value.ts";
import { arrayOf, schemaOf, struct } from "../../data/schema.ts";
import { runTransform } from "../../harness/run-conversion.ts";
import { eventRouter } from "./event-router.ts";

const optional = { isOptional: true };
const row = struct(
  {
    id: schemaOf("string", { name: "io.debezium.data.Uuid", version: 1 }),
    aggregatetype: schemaOf("string"),
    aggregateid: schemaOf("string"),
    type: schemaOf("string"),
    payload: schemaOf("string", optional),
  },
  { name: "shop.public.outbox.Value", isOptional: true },
);
const valueSchema = struct(
  { before: row, after: row, op: schemaOf("string"), ts_ms: schemaOf("int64", optional) },
  { name: "shop.public.outbox.Envelope" },
);
const inserted = {
  id: "4d47e190",
  aggregatetype: "Order",
  aggregateid: "1",
  type: "OrderCreated",
  payload: '{"id":1,"lines":[{"qty":2}]}',
};

function route(config: Record<string, string>, after: object | null = inserted, op = "c"): SinkRecord | null {
  const value = { before: null, after, op, ts_ms: 1_556_890_294_484n };
  return runTransform(eventRouter, config, { topic: "shop.public.outbox", valueSchema, value });
}

test("a row becomes a message in the topic that it names", () => {
  expect(route({})).toMatchObject({
    topic: "outbox.event.Order",
    key: "1",
    value: inserted.payload,
    timestamp: 1_556_890_294_484,
    headers: [{ name: "id", value: "4d47e190" }],
  });
  expect(route({ "route.topic.replacement": "events" })!.topic).toBe("events");
});

test("further columns go where the settings say, and JSON becomes a struct", () => {
  const placed = route({
    "table.fields.additional.placement": "type:header:eventType,type:envelope",
    "table.expand.json.payload": "true",
  })!;
  expect(placed.headers.map(({ name, value }) => [name, value])).toEqual([
    ["id", "4d47e190"],
    ["eventType", "OrderCreated"],
  ]);
  expect(placed.value).toEqual({ payload: { id: 1, lines: [{ qty: 2 }] }, type: "OrderCreated" });
  const lines = placed.valueSchema!.fields![0]!.schema.fields![1]!.schema;
  expect(lines).toEqual(arrayOf(struct({ qty: schemaOf("int32", optional) }, optional), optional));
});

test("only inserts count, and wrong settings are named", () => {
  expect(route({}, null, "d")).toBeNull();
  expect(route({}, inserted, "u")).toBeNull();
  expect(() => route({ "table.op.invalid.behavior": "fatal" }, inserted, "u")).toThrow("only insert rows");
  expect(() => route({ "table.field.event.payload": "body" })).toThrow("has no column body");
  expect(() => route({ "table.fields.additional.placement": "type:footer" })).toThrow("write COLUMN:header");
  expect(route({ "route.tombstone.on.empty.payload": "true" }, { ...inserted, payload: null })!.value).toBeNull();
});

function expanded(payload: string, config: Record<string, string> = {}): unknown {
  const { value, valueSchema } = route({ "table.expand.json.payload": "true", ...config }, { ...inserted, payload })!;
  checkValue(valueSchema!, value);
  return value;
}

test.each<[string, unknown]>([
  ['[{"a":1},{"b":"x","a":null},null]', [{ a: 1, b: null }, { a: null, b: "x" }, null]],
  [
    '[{"a":{"b":1}},{"a":{"c":[]}},{"a":{"c":[true]}}]',
    [{ a: { b: 1, c: null } }, { a: { b: null, c: [] } }, { a: { b: null, c: [true] } }],
  ],
  ['{"id":1234567890123456789,"least":-9223372036854775808}', { id: 1234567890123456789n, least: -(2n ** 63n) }],
  [
    '{"ids":[1,null,3000000000],"prices":[1,12.50,1e-7],"none":null}',
    { ids: [1n, null, 3000000000n], prices: [1, 12.5, 1e-7] },
  ],
  ["[[1],[],[2.5]]", [[1], [], [2.5]]],
])("the payload %s is expanded with its values", (payload, value) => {
  expect(expanded(payload)).toEqual(value);
});

test.each([
  '{"a":[1,"1"]}',
  '[{"a":1},{"a":{}}]',
  '{"a":0.12345678901234567890}',
  '{"a":123456789012345678901}',
  '{"a":[0.5,9007199254740993]}',
  '{"a":1e400}',
  '{"a":1e-400}',
  '{"a":1} {"a":2}',
])("the payload %s stays a string, because no struct holds it", (payload) => {
  expect(expanded(payload)).toBe(payload);
});

test("the fields of a payload can get names for Avro, but never the same one", () => {
  const config = { "field.name.adjustment.mode": "avro" };
  expect(expanded('{"first-name":"a"}', config)).toEqual({ first_name: "a" });
  expect(expanded('{"a-b":1,"a_b":2}', config)).toBe('{"a-b":1,"a_b":2}');
});
