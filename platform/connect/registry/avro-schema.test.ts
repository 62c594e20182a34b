import { parseAvro } from "@blumfeld/schemas";
import avsc from "avsc";
import { expect, test } from "vitest";
import { mapOf, schemaOf, struct } from "../data/schema.ts";
import { avroReading } from "./avro-read.ts";
import { avroTextOf } from "./avro-schema.ts";

test("an enum that several fields have is defined once, so that other readers of Avro take the schema", () => {
  const kind = (name: string, symbols: readonly string[]) => ({ type: "enum", name, symbols });
  const fields = [
    { name: "old", type: kind("shop.Kind", ["A", "B"]) },
    { name: "new", type: ["null", "shop.Kind"], default: null },
    { name: "other", type: kind("shop.Other", ["A"]) },
  ];
  const options = { hasMetaData: true, isEnhanced: true };
  const given = JSON.stringify({ type: "record", name: "shop.Change", fields });
  const { schema } = avroReading(parseAvro(given).root, options);
  for (const changesNames of [false, true]) {
    const text = avroTextOf(schema, { ...options, changesNames });
    const value = { old: "A", new: { "shop.Kind": "B" }, other: "A" };
    expect(avsc.Type.forSchema(JSON.parse(text), { wrapUnions: true }).isValid(value)).toBe(true);
    expect(avroReading(parseAvro(text).root, options).schema).toEqual(schema);
  }
});

test("defaults keep all their digits, and one that JSON cannot state is left out", () => {
  const options = { hasMetaData: false, isEnhanced: false };
  const defaults = [2n ** 63n - 1n, new Map([[1, "a"]]), Number.NaN];
  const schema = struct({
    last: schemaOf("int64", { defaultValue: defaults[0] }),
    names: mapOf(schemaOf("int32"), schemaOf("string"), { defaultValue: defaults[1] }),
    ratio: schemaOf("float64", { defaultValue: defaults[2] }),
  });
  const { fields } = avroReading(parseAvro(avroTextOf(schema, options)).root, options).schema;
  expect(fields!.map((field) => field.schema.defaultValue)).toEqual([defaults[0], defaults[1], undefined]);
});
