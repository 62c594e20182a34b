// Tests which JSON is accepted for Avro. What is expected is Avro's own JSON encoding, as the specification has it.
import { expect, test } from "vitest";
import { parseAvro } from "../avro/index.ts";
import { jsonFormOf } from "./json-form.ts";

const record = (name: string, ...fields: object[]) => ({ type: "record", name, fields });
const int = (name: string, more = {}) => ({ name, type: "int", ...more });
const price = { type: "bytes", logicalType: "decimal", precision: 4, scale: 2 };
const events = [record("Placed", int("id")), record("Paid", int("id"), int("cents", { default: 0 }))];

function stored(type: unknown, json: string): string {
  const form = jsonFormOf(parseAvro(JSON.stringify(type)));
  return form.decode(form.encode(json));
}

test.each([
  [["null", "string"], '"x"', '{"string":"x"}'],
  [["null", "string"], '{"string":"x"}', '{"string":"x"}'],
  [["float", "long", "int"], "5", '{"int":5}'],
  [["double", "int", "long"], "9007199254740993", '{"long":9007199254740993}'],
  [["int", "float", "double"], "0.1", '{"double":0.1}'],
  [["bytes", "string", { type: "enum", name: "E", symbols: ["A"] }], '"B"', '{"string":"B"}'],
  [["null", { type: "array", items: ["null", "int"] }], "[1,null]", '{"array":[{"int":1},null]}'],
  [["null", { type: "map", values: "int" }], '{"a":1}', '{"map":{"a":1}}'],
  [events, '{"id":1}', '{"Placed":{"id":1}}'],
  [events, '{"id":1,"cents":2}', '{"Paid":{"id":1,"cents":2}}'],
  [events, '{"Paid":{"id":1}}', '{"Paid":{"id":1,"cents":0}}'],
  [["string", record("R", int("string"))], '{"string":1}', '{"R":{"string":1}}'],
  [["null", { type: "long", logicalType: "timestamp-millis" }], '"1970-01-01T01:00:01+01:00"', '{"long":1000}'],
  [{ type: "int", logicalType: "date" }, '"1970-01-11"', "10"],
  [price, "12.34", '"\\u0004Ò"'],
  [price, "1e-2", '"\\u0001"'],
  [price, "1", '"d"'],
  [price, '"1"', '"1"'],
])("%j takes %s", (type, json, expected) => expect(stored(type, json)).toBe(expected));

test("a decimal keeps digits that a double does not have", () => {
  const schema = parseAvro(JSON.stringify({ ...price, precision: 30, scale: 10 }));
  for (const digits of ["12345678901234567890.0123456789", "-0.0000000100", "1000.0000000000"])
    expect(schema.codec().decode(jsonFormOf(schema).encode(digits))).toBe(digits);
});

test.each([
  [record("R", int("total", { default: 0 })), '{"totl":5}', "totl is not a field of R, which has total"],
  [{ type: "array", items: ["null", events[0]] }, '[{"id":1,"more":2}]', "[0].more is not a field of Placed"],
  [[record("A", int("id")), record("B", int("id"))], '{"id":1}', "fits both A and B"],
  [["int", "string"], '{"int":"1"}', 'is "1", not an integer'],
  [["null", "int"], "true", "fits none of the types null, int"],
  ["bytes", '"€"', "above U+00FF"],
  ["string", '"\\ud800"', "unpaired surrogate"],
  ["float", "1e39", "beyond the range of a float"],
  [price, "1.234", "not a decimal of 4 digits, 2 of them after the point"],
  [price, '"12.34"', "send a number without quotes"],
  [{ ...price, precision: 18 }, '"9.50"', "send a number without quotes"],
  [{ ...price, precision: 18 }, '"9.30"', "the bytes of the decimal 9593290.72;"],
  [{ ...price, precision: 18 }, '"12,34"', "send a number without quotes"],
  [{ ...price, precision: 18 }, '"1,234.5"', "send a number without quotes"],
  [{ ...price, precision: 18 }, '"-.50"', "send a number without quotes"],
  [{ ...price, precision: 18 }, '" 12.50 "', "send a number without quotes"],
  [{ ...price, precision: 20 }, '"1 234,50"', "send a number without quotes"],
  [{ ...price, precision: 18 }, '"+1.0E7"', "send a number without quotes"],
])("%j refuses %s", (type, json, reason) => expect(() => stored(type, json)).toThrow(reason));

test("nested unions of similar records are not tried in every combination", () => {
  const next = (...type: unknown[]) => ({ name: "next", type: ["null", ...type] });
  const type = record("A", next("A", record("B", next("A", "B"), int("more", { default: 0 }))));
  const json = `${'{"next":'.repeat(200)}null${"}".repeat(200)}`;
  expect(stored(type, json)).toBe(`${'{"next":{"A":'.repeat(199)}{"next":null}${"}}".repeat(199)}`);
});

test("Avro's plain JSON is read back as it was written", () => {
  const named = (name: string) => ({ type: "record", name, fields: [{ name: "id", type: "long" }] });
  const types = {
    note: ["null", "string"],
    either: { type: "array", items: ["string", "long"] },
    event: [named("Placed"), named("Paid")],
    total: ["null", { type: "bytes", logicalType: "decimal", precision: 30, scale: 2 }],
    days: { type: "map", values: { type: "int", logicalType: "date" } },
    at: { type: "long", logicalType: "timestamp-millis" },
  };
  const fields = Object.entries(types).map(([name, type]) => ({ name, type }));
  const form = jsonFormOf(parseAvro(JSON.stringify({ type: "record", name: "Order", fields })));
  const text = `{"note":"x","either":["a",9007199254740993],"event":{"Paid":{"id":1}},"total":-12345678901234567890.12,"days":{"due":"2025-01-13"},"at":"2025-01-13T10:00:00.123Z"}`;
  expect(form.decodePlain!(form.encode(text))).toBe(text);
});
