// Tests Protobuf schemas with recorded data. Descriptors, errors and bytes must be the same as those of protoc and Google's Python library. The differences
// between two versions of a schema must follow the rules of Confluent's registry.
import { readFileSync } from "node:fs";
import { goldenObjects, missingGolden } from "@blumfeld/testing/golden";
import { describe, expect, test } from "vitest";
import type { ResolvedReference } from "../schema.ts";
import { FileDescriptorProtoSchema, toBinary } from "./base/bufbuild.ts";
import { makeCodec } from "./codec/codec.ts";
import { plansOf } from "./codec/compile.ts";
import { isRefused } from "./compatibility/differences.ts";
import { cleanDescriptor } from "./descriptor/clean-options.ts";
import { loadFile } from "./descriptor/load.ts";
import { ProtobufSchema } from "./schema.ts";

type Files = Readonly<Record<string, string>>;

interface Parse {
  readonly kind: "parse";
  readonly note: string;
  readonly proto: string;
  readonly files?: Files;
  readonly error?: true;
  readonly serialized: string;
}

interface MessageCase extends Omit<Parse, "kind"> {
  readonly kind: "message";
  readonly message: string;
  readonly indexes: readonly number[];
  readonly value: unknown;
  readonly bytes: string;
}

interface Compatibility {
  readonly note: string;
  readonly old: string;
  readonly new: string;
  readonly old_files?: Files;
  readonly new_files?: Files;
  readonly compatible: boolean;
  readonly changes: readonly string[];
  readonly because: readonly string[];
}

const vectors = goldenObjects<Parse | MessageCase>("services/protobuf.jsonl");
const ownCases = readFileSync(new URL("testdata/protoc.jsonl", import.meta.url), "utf8")
  .trim()
  .split("\n");
const files = [vectors.filter((one) => one.kind === "parse"), ownCases.map((line) => JSON.parse(line) as Parse)];

const referencesOf = (texts: Files = {}): ResolvedReference[] =>
  Object.entries(texts).map(([name, text]) => ({ name, text, subject: name, version: 1 }));

const named = <Case extends { readonly note: string }>(cases: readonly Case[]) =>
  cases.map((one, index) => [`${index + 1}: ${one.note}`, one] as const);

describe("a file as protoc understands it", () => {
  test.each(named(files.flat()))("%s", (_, { proto, files, error, serialized }) => {
    const load = () => loadFile(proto, referencesOf(files), "case.proto");
    if (error) {
      expect(load).toThrow(expect.objectContaining({ name: "SchemaError" }));
      return;
    }
    const { desc, registry } = load();
    expect(
      Buffer.from(toBinary(FileDescriptorProtoSchema, cleanDescriptor(desc.proto, registry))).toString("base64"),
    ).toBe(serialized);
  });
});

/**
 * Only the compiler needs these options, so a descriptor does not contain them. The next test leaves out files with such options, because a text that is made
 * from the descriptor would lack them.
 */
const forCompiler = /declaration|verification|default_symbol_visibility|enforce_naming_style|RETENTION_SOURCE/;

describe("the text of a file means what the file means", () => {
  const readable = files.flat().filter(({ error, proto }) => !error && !forCompiler.test(proto));
  test.each(named(readable))("%s", (_, { proto, files, serialized }) => {
    const references = referencesOf(files);
    const schema = new ProtobufSchema(proto, references);
    const { text } = schema;
    const normal = schema.normalizedText();
    expect(new ProtobufSchema(text, references).text).toBe(text);
    const fromDescriptor = new ProtobufSchema(serialized, references);
    for (const form of [text, normal, fromDescriptor.text, serialized]) {
      expect(new ProtobufSchema(form, references).normalizedText()).toBe(normal);
    }
  });
});

describe.each([
  ["generated", true],
  ["interpreted", false],
])("a value and its bytes, %s", (_, isGenerated) => {
  const messages = vectors.filter((one) => one.kind === "message");
  test.each(named(messages))("%s", (_, { proto, files, message, indexes, value, bytes }) => {
    const schema = new ProtobufSchema(proto, referencesOf(files));
    expect(schema.messageIndexes(message)).toEqual(indexes);
    expect(schema.messageName(indexes)).toBe(message);
    const { registry } = loadFile(proto, referencesOf(files));
    const codec = makeCodec(plansOf(registry, isGenerated).of(registry.getMessage(message)!), registry);
    expect(Buffer.from(codec.encode(value)).toString("hex")).toBe(bytes);
    expect(Buffer.from(codec.encode(codec.decode(Buffer.from(bytes, "hex")))).toString("hex")).toBe(bytes);
  });
});

describe.skipIf(missingGolden("services/protobuf-compatibility.jsonl"))("what changed between two versions", () => {
  test.each(named(goldenObjects<Compatibility>("services/protobuf-compatibility.jsonl")))("%s", (_, line) => {
    const old = new ProtobufSchema(line.old, referencesOf(line.old_files));
    const schema = new ProtobufSchema(line.new, referencesOf(line.new_files));
    const differences = schema.differencesFrom(old);
    const typesOf = (found: typeof differences) => [...new Set(found.map(({ type }) => type))].sort();
    expect(typesOf(differences)).toEqual([...line.changes].sort());
    expect(typesOf(differences.filter(isRefused))).toEqual([...line.because].sort());
    const reasons = schema.incompatibilitiesWith(old);
    expect(reasons.length === 0).toBe(line.compatible);
    for (const { description, remedy } of reasons) expect([description, remedy]).not.toContain("");
  });
});
