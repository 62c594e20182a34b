import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileRulesOf } from "@blumfeld/host/system";
import { schemaFormats } from "@blumfeld/schemas";
import { expect, onTestFinished, test } from "vitest";
import { readSchemaFiles, writeSchemaFile } from "./schema-file.ts";
import { typeScriptOf } from "./schema-types.ts";

test("each pulled subject has a file of its own, also after a second pull", () => {
  const folder = mkdtempSync(join(tmpdir(), "blumfeld-schemas-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const subjects = ["Orders", "orders", "ORDERS", "a*", "..", "a/b", "nul", "orders.references"];
  for (const subject of [...subjects, ...subjects])
    writeSchemaFile(folder, {
      subject,
      type: "JSON",
      text: JSON.stringify({ title: subject }),
      references: [],
    } as never);
  const read = readSchemaFiles([folder]).map(({ subject, text }) => [subject, JSON.parse(text).title]);
  expect(read.sort()).toEqual(subjects.map((subject) => [subject, subject]).sort());
});

test.each([
  ["linux", ["a.ts", "A.ts", "Topics.ts", "nul.ts"]],
  ["win32", ["a.ts", "A2.ts", "Topics2.ts", "_nul.ts"]],
])("on %s, each generated module has a file of its own", (platform, names) => {
  const schema = schemaFormats.AVRO.parse('"string"', []);
  const schemas = ["a", "A", "Topics", "nul"].map((subject) => ({ subject, schema }));
  expect(typeScriptOf(schemas, fileRulesOf(platform)).map(({ name }) => name)).toEqual(names);
});
