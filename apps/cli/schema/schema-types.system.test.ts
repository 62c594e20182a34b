// Generates TypeScript for subjects that differ only in characters that names in TypeScript or in file systems cannot contain. Each subject must still get a
// module and a topic of its own.
import { readFileSync } from "node:fs";
import { avroFormat, schemaFormats } from "@blumfeld/schemas";
import ts from "typescript";
import { expect, test } from "vitest";
import { typeScriptOf } from "./schema-types.ts";

test("no two subjects share a module or a topic", () => {
  const schema = avroFormat.parse('{"type":"record","name":"Order","fields":[]}', []);
  const subjects = ["a.b-value", "a-b-value", "a/b-value", "a_b-value", "topics"];
  const files = typeScriptOf(subjects.map((subject) => ({ subject, schema })));
  expect(files.map(({ name }) => name)).toEqual([
    "a.b-value.ts",
    "a-b-value.ts",
    "a_b-value.ts",
    "a_b-value2.ts",
    "topics2.ts",
    "topics.ts",
  ]);
  const constants = [...files.at(-1)!.text.matchAll(/export const (\w+)/g)].map(([, name]) => name);
  expect(constants).toEqual(["aBTopic", "aBTopic2", "aBTopic3", "aBTopic4"]);
});

const placed = '{"type":"record","name":"Placed","fields":[]}';

test.each([
  ["AVRO", `["null",${placed}]`, "{ Value as Value0 }"],
  ["AVRO", `{"type":"array","items":${placed}}`, "{ Value as Value0 }"],
  ["AVRO", `{"type":"map","values":{"type":"enum","name":"E","symbols":["A"]}}`, "{ Value as Value0 }"],
  ["JSON", '{"type":"array","items":{"$ref":"#/$defs/a"},"$defs":{"a":{"type":"object"}}}', "{ Value as Value0 }"],
  [
    "PROTOBUF",
    'syntax = "proto3"; import "google/protobuf/struct.proto"; message M { google.protobuf.Struct s = 1; }',
    "{ M as Value0 }",
  ],
  ["PROTOBUF", 'syntax = "proto3"; enum E { A = 0; }', "type Value0 = unknown"],
] as const)("a topic has the type of its whole schema: %s %s", (type, text, expected) => {
  const files = typeScriptOf([{ subject: "events-value", schema: schemaFormats[type].parse(text, []) }]);
  expect(files.at(-1)!.text).toContain(expected);
});

test("the example's types are those of its schema, and the compiler refuses a wrong field", () => {
  const read = (name: string): string =>
    readFileSync(new URL(`../../../examples/schemas/${name}`, import.meta.url), "utf8");
  const schema = avroFormat.parse(read("orders-value.avsc"), []);
  const files = typeScriptOf([{ subject: "orders-value", schema }]);
  for (const { name, text } of files) expect(read(name)).toBe(text);
  const program = `${files[0]!.text}export const right: Order = { id: "1", amount: 1, note: null };
export const wrong: Order = { id: "1", amuont: 1, note: null };`;
  const options: ts.CompilerOptions = { strict: true, noEmit: true, lib: ["lib.es2020.d.ts"], types: [] };
  const host = ts.createCompilerHost(options);
  const { getSourceFile } = host;
  host.getSourceFile = (name, version) =>
    name === "program.ts" ? ts.createSourceFile(name, program, version) : getSourceFile(name, version);
  const found = ts.getPreEmitDiagnostics(ts.createProgram(["program.ts"], options, host));
  expect(found.map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, " "))).toEqual([
    expect.stringContaining("'amuont' does not exist in type 'Order'"),
  ]);
});
