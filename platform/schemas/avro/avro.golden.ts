// Tests Avro schemas and codecs: they must give the same results as Apache Avro's Java library, which are recorded in the golden data.

import { goldenLines, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import { type ResolvedReference, ValueError } from "../schema.ts";
import { type AvroSchema, parseAvro } from "./index.ts";
import { type Json, type JsonObject, parseJson, writeJson } from "./json.ts";
import { valueFromJson } from "./json-input.ts";
import { valueToJson } from "./json-values.ts";
import type { AvroType } from "./types.ts";

interface Line {
  readonly kind: string;
  readonly note: string;
  readonly error?: true;
}

const file = "services/avro.jsonl";
const lines = goldenLines(file);
const isMissing = missingGolden(file);

/** The lines of one kind in the golden data. For each: a name for its test, which contains the line's number in the file, the parsed line, and its text. */
function linesOf<Kind extends Line>(kind: string): readonly (readonly [name: string, line: Kind, text: string])[] {
  return lines.flatMap((text, index) => {
    const line = JSON.parse(text) as Kind;
    return line.kind === kind ? [[`${index + 1}: ${line.note}`, line, text] as const] : [];
  });
}

interface Form extends Line {
  readonly schema: string;
  readonly references: readonly string[];
  readonly text: string;
  readonly resolved: string;
  readonly normalized: string;
  readonly canonical: string;
  readonly crc64: string;
  readonly md5: string;
}

const referencesOf = (texts: readonly string[]): readonly ResolvedReference[] =>
  texts.map((text, index) => ({ name: `r${index}`, subject: `r${index}`, version: 1, text }));

describe.skipIf(isMissing)("the text of a schema", () => {
  test.each(linesOf<Form>("form"))("%s", (_, line) => {
    const parse = () => parseAvro(line.schema, referencesOf(line.references));
    if (line.error) {
      expect(parse).toThrow(expect.objectContaining({ name: "SchemaError" }));
      return;
    }
    const schema = parse();
    expect({
      text: schema.text,
      resolved: schema.textAs("resolved"),
      normalized: schema.normalizedText(),
      canonical: schema.canonicalForm(),
      crc64: schema.fingerprint("crc64").toString("hex"),
      md5: schema.fingerprint("md5").toString("hex"),
    }).toEqual({
      text: line.text,
      resolved: line.resolved,
      normalized: line.normalized,
      canonical: line.canonical,
      crc64: line.crc64,
      md5: line.md5,
    });
    expect(parseAvro(schema.text, referencesOf(line.references), { isNew: false }).text).toBe(schema.text);
  });
});

interface Compat extends Line {
  readonly reader: string;
  readonly writer: string;
  readonly compatible: boolean;
  readonly incompatibilities: readonly { readonly type: string; readonly location: string; readonly message: string }[];
}

describe.skipIf(isMissing)("what a reader's schema cannot read", () => {
  test.each(linesOf<Compat>("compat"))("%s", (_, line) => {
    const found = parseAvro(line.reader, [], { isNew: false }).incompatibilitiesWith(
      parseAvro(line.writer, [], { isNew: false }),
    );
    expect(
      found.map(({ errorType, path, additionalInfo }) => ({
        type: errorType,
        location: path,
        message: additionalInfo,
      })),
    ).toEqual(line.incompatibilities);
    expect(found.length === 0).toBe(line.compatible);
  });
});

interface Values extends Line {
  readonly schema: string;
  readonly bytes: string;
}

/** Returns the field `name` of a golden line, which holds one JSON object. `JSON.parse` would lose details, such as the difference between 1 and 1.0. */
const memberOf = (text: string, name: string): Json => (parseJson(text) as JsonObject).get(name)!;

const ways = [
  { logicalTypes: false, isCompiled: true },
  { logicalTypes: false, isCompiled: false },
];

/**
 * The value in a line of the golden data, as this project's codec returns it. Avro's Java library writes no text for a record that contains nothing but
 * records, so the line has null instead. In that case, this function makes the value from the schema.
 */
function expectedOf({ root }: AvroSchema, text: string): unknown {
  const json = memberOf(text, "value");
  return json === null && root.kind === "record" ? emptyRecord(root) : valueFromJson(root, json);
}

const emptyRecord = (type: AvroType): unknown =>
  type.kind === "record" ? Object.fromEntries(type.fields.map((field) => [field.name, emptyRecord(field.type)])) : null;

describe.skipIf(isMissing)("values", () => {
  test.each(linesOf<Values>("encode"))("%s", (_, line, text) => {
    const schema = parseAvro(line.schema, [], { isNew: false });
    if (line.error) {
      const encode = () => schema.codec({ logicalTypes: false }).encode(expectedOf(schema, text));
      expect(encode).toThrow(expect.objectContaining({ name: "ValueError" }));
      return;
    }
    const value = expectedOf(schema, text);
    const bytes = Buffer.from(line.bytes, "hex");
    for (const way of ways) {
      const codec = schema.codec(way);
      const encoded = codec.encode(value);
      expect(codec.decode(bytes)).toEqual(value);
      expect(codec.decode(encoded)).toEqual(value);
      expect(codec.encode(codec.decode(bytes)).toString("hex")).toBe(line.bytes);
      // Avro's Java library may write the entries of a map in another order, so the bytes are compared only for schemas without maps.
      if (!line.schema.includes('"map"')) expect(encoded.toString("hex")).toBe(line.bytes);
    }
    expect(valueFromJson(schema.root, parseJson(writeJson(valueToJson(schema.root, value))))).toEqual(value);
    // Decode and encode the same bytes again, now with logical types, whose values look different in JavaScript.
    const codec = schema.codec();
    expect(codec.encode(codec.decode(bytes)).toString("hex")).toBe(line.bytes);
  });

  test.each(linesOf<Values>("decode"))("%s", (_, line, text) => {
    const schema = parseAvro(line.schema, [], { isNew: false });
    const bytes = Buffer.from(line.bytes, "hex");
    for (const way of ways)
      if (line.error) expect(() => schema.codec(way).decode(bytes)).toThrow(ValueError);
      else expect(schema.codec(way).decode(bytes)).toEqual(expectedOf(schema, text));
  });

  test.each(linesOf<Values & { readonly text: string }>("logical"))("%s", (_, line) => {
    const schema = parseAvro(line.schema);
    for (const isCompiled of [true, false]) {
      const codec = schema.codec({ isCompiled });
      expect(codec.encode(line.text).toString("hex")).toBe(line.bytes);
      const value = codec.decode(Buffer.from(line.bytes, "hex"));
      expect(codec.encode(value).toString("hex")).toBe(line.bytes);
    }
  });

  test.each(linesOf<Values & { readonly writer: string; readonly reader: string }>("resolve"))(
    "%s",
    (_, line, text) => {
      const writer = parseAvro(line.writer, [], { isNew: false });
      const reader = parseAvro(line.reader, [], { isNew: false });
      const bytes = Buffer.from(line.bytes, "hex");
      for (const way of ways) {
        const read = (): unknown => reader.codec({ ...way, writer }).decode(bytes);
        if (line.error)
          expect(read).toThrow(expect.objectContaining({ name: expect.stringMatching(/^(Schema|Value)Error$/) }));
        else expect(read()).toEqual(expectedOf(reader, text));
      }
    },
  );
});
