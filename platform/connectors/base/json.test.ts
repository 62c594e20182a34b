import { mapOf, schemaOf, struct } from "@blumfeld/connect";
import { expect, test } from "vitest";
import { jsonText } from "./json.ts";

test("a map with a null among its names is valid JSON", () => {
  const schema = mapOf(schemaOf("string", { isOptional: true }), schemaOf("int32"));
  const map = new Map([
    [null, 1],
    ["a", 2],
  ]);
  expect(JSON.parse(jsonText(map, schema))).toEqual({ null: 1, a: 2 });
});

test("doubles and floats are written as Java writes them, so that 3.0 does not look like an integer", () => {
  expect(jsonText({ a: 3, b: 3n, c: 0.1, d: 1e10, e: Number.NaN }, null)).toBe(
    '{"a":3.0,"b":3,"c":0.1,"d":1.0E10,"e":"NaN"}',
  );
  const schema = struct({ a: schemaOf("int32"), b: schemaOf("float32"), c: schemaOf("float64") });
  expect(jsonText({ a: 3, b: Math.fround(0.1), c: 3 }, schema)).toBe('{"a":3,"b":0.1,"c":3.0}');
});
