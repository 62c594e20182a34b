// Compares the converters with Java's: the same bytes for the same data, and the same data from the same bytes.

import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import type { RunningConverter } from "../api/conversion.ts";
import { builtInPlugins } from "../plugins/built-in.ts";
import { readConverterSettings } from "../plugins/plugin-settings.ts";
import { PluginTable } from "../plugins/plugin-table.ts";
import { fromGolden, type GoldenData, toGolden } from "../test-support/golden-data.ts";

type GoldenBytes = null | string | { readonly hex: string };
interface Line {
  readonly class: string;
  readonly note?: string;
  readonly config: Readonly<Record<string, string>>;
  readonly key?: boolean;
  readonly header?: boolean;
  readonly data?: GoldenData;
  readonly bytes?: GoldenBytes;
  readonly output?: GoldenBytes | GoldenData;
  readonly back?: GoldenData | null;
  readonly error?: { readonly at: "configure" | "read" | "write" };
  readonly backError?: object;
}

const recordings = ["connect/converters.jsonl", "connect/converters-more.jsonl", "connect/converters-random.jsonl"];
const plugins = new PluginTable(builtInPlugins);
const context = { topic: "orders" };

function make({ class: name, config, header, key }: Line): RunningConverter {
  const part = header ? "header" : key ? "key" : "value";
  const plugin = plugins.get(header ? "header_converter" : "converter", name);
  return plugin.create(readConverterSettings(plugin, config, "", part), { part, config });
}

const bytesOf = (golden: GoldenBytes): Buffer | null =>
  golden === null ? null : typeof golden === "string" ? Buffer.from(golden) : Buffer.from(golden.hex, "hex");

function expectData(line: Line, bytes: Buffer | null, expected: GoldenData | null): void {
  // Where the default refuses a value that Java changes, the option must give Java's result.
  const config = refusesChange(make(line), bytes)
    ? { ...line.config, "blumfeld.coercion.enabled": "true" }
    : line.config;
  const data = make({ ...line, config }).toData(bytes, context);
  // For a header with the text `null`, Kafka Connect's Java converter returns no object at all. This project's converter returns an object whose value is null.
  if (expected === null) expect(data.value).toBeNull();
  else {
    const found = toGolden(data, expected);
    expect(found).toEqual(withNonFinite(expected, found, String(bytes)));
  }
}

/**
 * Java writes NaN and the infinities as strings, and reads these as 0. Ours reads them as they were. Returns Java's
 * data with such a number wherever Java has 0 and ours has a number whose string is in the JSON. The same holds for
 * -0.0, which Java reads as 0.0.
 */
function withNonFinite(java: unknown, ours: unknown, json: string): unknown {
  if (java === "0.0" && /^(NaN|-?Infinity)$/.test(String(ours)) && json.includes(`"${ours}"`)) return ours;
  if (java === "0.0" && ours === "-0.0" && json.includes("-0.0")) return ours;
  if (typeof java !== "object" || java === null) return java;
  const inner = Object.entries(java).map(([name, each]) => [name, withNonFinite(each, Object(ours)[name], json)]);
  return Array.isArray(java) ? inner.map(([, each]) => each) : Object.fromEntries(inner);
}

function refusesChange(converter: RunningConverter, bytes: Buffer | null): boolean {
  try {
    converter.toData(bytes, context);
    return false;
  } catch (error) {
    if (/needs a value of the type|more than 64 bits|would become|text follows the end/.test(String(error)))
      return true;
    throw error;
  }
}

test.each([
  [{}, '{"schema":{"type":"int8"},"payload":1}'],
  [{ "schema.content": '{"type":"boolean"}' }, "true"],
  [{ "schemas.enable": "false" }, '{"id":1}'],
])("JsonConverter with %j refuses a record with two values, unless it is to act like Java's", (config, json) => {
  const toData = (more: object, text: string) =>
    make({ class: "JsonConverter", config: { ...config, ...more } } as Line).toData(Buffer.from(text), context);
  expect(() => toData({}, `${json}\n${json}`)).toThrow("text follows the end of the JSON value");
  expect(toData({ "blumfeld.coercion.enabled": "true" }, `${json}\n${json}`)).toEqual(toData({}, json));
});

test("JsonConverter refuses a fraction in an integer field even if a double would lose it", () => {
  const schema = '{"type":"int64"}';
  const envelope = (payload: string) => Buffer.from(`{"schema":${schema},"payload":${payload}}`);
  const withEnvelopes = make({ class: "JsonConverter", config: {} } as Line);
  const withFixedSchema = make({ ...({ class: "JsonConverter" } as Line), config: { "schema.content": schema } });
  for (const number of ["0.99999999999999999999", "99999999999999.9999"]) {
    expect(() => withEnvelopes.toData(envelope(number), context)).toThrow("needs a value of the type");
    expect(() => withFixedSchema.toData(Buffer.from(number), context)).toThrow("needs a value of the type");
    // After this record the converter knows the schema, and parses only the payloads.
    expect(withEnvelopes.toData(envelope("1"), context).value).toBe(1n);
  }
});

test.each([
  ["int8", "300"],
  ["int32", '"5"'],
  ["int32", "1.5"],
  ["int64", "18446744073709551615"],
  ["double", '"1.5"'],
  ["boolean", "1"],
  ["string", "5"],
  [null, "18446744073709551615"],
])("JsonConverter refuses as %s the value %s, which Java changes", (type, payload) => {
  const bytes = Buffer.from(`{"schema":${JSON.stringify(type && { type, optional: true })},"payload":${payload}}`);
  expect(refusesChange(make({ class: "JsonConverter", config: {} }), bytes)).toBe(true);
});

test.each(["double", "float"])("JsonConverter keeps the sign of -0.0 as %s", (type) => {
  const bytes = Buffer.from(`{"schema":${JSON.stringify({ type })},"payload":-0.0}`);
  expect(make({ class: "JsonConverter", config: {} }).toData(bytes, context).value).toBe(-0);
});

describe.each(recordings)("Java's converters: %s", (recording) => {
  test.skipIf(missingGolden(recording))("the recording has lines", () => {
    expect(goldenObjects<Line>(recording)).not.toHaveLength(0);
  });
  test.each(goldenObjects<Line>(recording).map((line, index) => [index + 1, line.class, line] as const))(
    "line %i: %s",
    (_, __, line) => {
      if (line.error !== undefined) {
        expect(() => {
          const converter = make(line);
          if (line.data === undefined) converter.toData(bytesOf(line.bytes!), context);
          else converter.fromData(fromGolden(line.data), context);
        }).toThrow();
        return;
      }
      const converter = make(line);
      if (line.data === undefined) {
        expectData(line, bytesOf(line.bytes!), line.output as GoldenData | null);
        return;
      }
      const written = converter.fromData(fromGolden(line.data), context);
      const expected = line.output as GoldenBytes;
      // For an array, Java wrote only its address (`[B@…`), which is of no use, so there is nothing to compare.
      if (typeof expected === "string" && expected.includes("[B@")) return;
      expect(written === null ? null : Buffer.from(written as string)).toEqual(bytesOf(expected));
      if (line.backError !== undefined) expect(() => converter.toData(bytesOf(expected), context)).toThrow();
      else expectData(line, bytesOf(expected), line.back!);
    },
  );
});
