// Tests outlines, which check encoded values without decoding them: they must accept what the codecs accept, and nothing else.
import fc from "fast-check";
import { expect, test } from "vitest";
import { decodeWith } from "../avro/decode.ts";
import { parseAvro } from "../avro/index.ts";
import { planOf } from "../avro/plan.ts";
import { ProtobufSchema } from "../protobuf/index.ts";
import type { SchemaCodec } from "../schema.ts";
import { fitsOutline, OutlineCheck } from "./index.ts";

const avroRecord = JSON.stringify({
  type: "record",
  name: "Node",
  fields: [
    { name: "id", type: "string" },
    { name: "count", type: "int" },
    { name: "at", type: "long" },
    { name: "ratio", type: "double" },
    { name: "kind", type: { type: "enum", name: "Kind", symbols: ["A", "B", "C"] } },
    { name: "hash", type: { type: "fixed", name: "Hash", size: 3 } },
    { name: "next", type: ["null", "Node"] },
    { name: "tags", type: { type: "map", values: "long" } },
    { name: "list", type: { type: "array", items: ["null", "string", "float"] } },
    { name: "names", type: { type: "map", values: "null" } },
  ],
});

const proto = `syntax = "proto3";
message Node {
  string name = 1;
  int64 at = 2;
  fixed32 small = 3;
  double ratio = 4;
  repeated Node nodes = 5;
  map<string, Node> named = 6;
  repeated sint32 codes = 7;
  repeated fixed64 hashes = 8;
  Kind kind = 9;
  bytes raw = 1000;
  oneof choice { bool yes = 10; string text = 11; }
}
enum Kind { NONE = 0; SOME = 1; }
`;

const text = fc.string({ unit: "grapheme", maxLength: 40 });
const long = fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n);

const { avro } = fc.letrec<{ avro: object }>((tie) => ({
  avro: fc.record({
    id: text,
    count: fc.integer(),
    at: fc.integer(),
    ratio: fc.double({ noNaN: true }),
    kind: fc.constantFrom("A", "B", "C"),
    hash: fc.constant(Buffer.from("abc")),
    next: fc.option(tie("avro"), { maxDepth: 3 }),
    tags: fc.dictionary(text, fc.integer(), { maxKeys: 3 }),
    list: fc.array(fc.option(text), { maxLength: 4 }),
    names: fc.dictionary(text, fc.constant(null), { maxKeys: 2 }),
  }),
}));

const { message } = fc.letrec<{ message: object }>((tie) => ({
  message: fc.record(
    {
      name: text,
      at: long,
      small: fc.nat(),
      ratio: fc.double({ noNaN: true }),
      nodes: fc.array(tie("message"), { maxLength: 2 }),
      named: fc.dictionary(fc.string({ maxLength: 3 }), tie("message"), { maxKeys: 2 }),
      codes: fc.array(fc.integer(), { maxLength: 5 }),
      hashes: fc.array(fc.bigInt(0n, 2n ** 64n - 1n), { maxLength: 3 }),
      kind: fc.constantFrom("NONE", "SOME"),
      raw: fc.uint8Array({ maxLength: 5 }),
      choice: fc.constantFrom({ case: "yes", value: true }, { case: "text", value: "ä".repeat(40) }),
    },
    { requiredKeys: [] },
  ),
}));

/** Whether the codec accepts the bytes. */
function accepts(check: (bytes: Buffer) => unknown, bytes: Buffer): boolean {
  try {
    check(bytes);
    return true;
  } catch {
    return false;
  }
}

const avroSchema = parseAvro(avroRecord);
const avroCodec = avroSchema.codec({ logicalTypes: false });
const avroPlan = planOf(avroSchema.root, avroSchema.root, true);
const protobufCodec = new ProtobufSchema(proto, []).codec();

test.each([
  ["Avro", avroCodec, avro, (bytes: Buffer) => decodeWith(avroPlan, bytes, true)],
  ["Protobuf", protobufCodec, message, (bytes: Buffer) => protobufCodec.decode(bytes)],
] as readonly [string, SchemaCodec, fc.Arbitrary<object>, (bytes: Buffer) => unknown][])(
  "%s: encoded values fit, and changed bytes only if the codec reads them",
  (_, codec, values, check) => {
    const outline = codec.outline!()!;
    let fitting = 0;
    fc.assert(
      fc.property(values, fc.nat(), fc.nat(255), fc.nat(4), (value, at, byte, cut) => {
        const bytes = Buffer.from(codec.encode(value));
        expect(fitsOutline(outline, bytes)).toBe(true);
        const changed = Buffer.from(bytes.subarray(0, Math.max(0, bytes.length - cut)));
        if (changed.length > 0) changed[at % changed.length] = byte;
        if (!fitsOutline(outline, changed)) return;
        fitting++;
        expect(accepts(check, changed)).toBe(true);
      }),
      { numRuns: 300 },
    );
    expect(fitting).toBeGreaterThan(20);
  },
);

test("a short message that would take endless steps is left to the codec", () => {
  // Each record contains two records of the next type, and the last type has no fields. So a value contains 2^40 records of the last type, and takes no bytes.
  let type: object = { type: "record", name: "R0", fields: [] };
  for (let index = 1; index <= 40; index++)
    type = {
      type: "record",
      name: `R${index}`,
      fields: [
        { name: "a", type },
        { name: "b", type: `R${index - 1}` },
      ],
    };
  const check = new OutlineCheck();
  check.steps = 10_000;
  expect(check.fits(parseAvro(JSON.stringify(type)).codec().outline()!, Buffer.alloc(0), 0, 0)).toBe(false);
});

test("messages with required fields and arrays of nulls have no outline", () => {
  const required = new ProtobufSchema('syntax = "proto2"; message M { required int32 id = 1; }', []);
  expect(required.codec().outline!()).toBeNull();
  expect(parseAvro('{"type":"array","items":"null"}').codec().outline()).toBeNull();
});
