// Compares values and bytes with those of @bufbuild/protobuf and protobufjs. Also tests values in other forms, errors with the place of the wrong field, and
// hostile bytes.
import { create, fromBinary, type Message, toBinary } from "@bufbuild/protobuf";
import fc from "fast-check";
import protobufjs from "protobufjs";
import { describe, expect, test } from "vitest";
import type { SchemaCodec } from "../../schema.ts";
import { protobufLimits } from "../base/limits.ts";
import { loadFile } from "../descriptor/load.ts";
import { ProtobufSchema } from "../schema.ts";
import { makeCodec } from "./codec.ts";
import { plansOf } from "./compile.ts";
import { readString } from "./read-text.ts";

const scalars = [
  "double",
  "float",
  "int32",
  "int64",
  "uint32",
  "uint64",
  "sint32",
  "sint64",
  "fixed32",
  "fixed64",
  "sfixed32",
  "sfixed64",
  "bool",
  "string",
  "bytes",
];

const proto = `syntax = "proto3";
message All {
${scalars.map((type, i) => `  ${type} one_${type} = ${i + 1}; optional ${type} may_${type} = ${i + 21}; repeated ${type} list_${type} = ${i + 41};`).join("\n")}
  map<string, int32> by_text = 61; map<sint64, All> by_number = 62; map<bool, Kind> by_bool = 63;
  oneof choice { int32 number = 70; string text = 71; All message = 72; }
  All all = 80; repeated All alls = 81; Kind kind = 82; repeated Kind kinds = 83;
}
enum Kind { NONE = 0; SOME = 1; MINUS = -1; }
`;
const { desc, registry } = loadFile(proto, []);
const all = desc.messages[0]!;
const codecs = { generated: codec(true), interpreted: codec(false) };

function codec(isGenerated: boolean): SchemaCodec {
  return makeCodec(plansOf(registry, isGenerated).of(all), registry);
}

const int64 = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const uint64 = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
const int32 = fc.integer();
const uint32 = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const text = fc.string({ unit: "grapheme", maxLength: 40 });
const values: Record<string, fc.Arbitrary<unknown>> = {
  double: fc.double(),
  float: fc.float(),
  int32,
  int64,
  uint32,
  uint64,
  sint32: int32,
  sint64: int64,
  fixed32: uint32,
  fixed64: uint64,
  sfixed32: int32,
  sfixed64: int64,
  bool: fc.boolean(),
  string: text,
  bytes: fc.uint8Array({ maxLength: 200 }),
};
const kind = fc.constantFrom(0, 1, -1, 7);

/** Random messages for the tests, in the form of @bufbuild/protobuf, with enums as numbers. */
const message = fc.letrec<{ message: Record<string, unknown> }>((tie) => {
  const inner = fc.option(tie("message"), { nil: undefined, depthIdentifier: "all", maxDepth: 2 });
  const fields = scalars.flatMap((type) => {
    const name = type[0]!.toUpperCase() + type.slice(1);
    const value = values[type]!;
    return [
      [`one${name}`, value],
      [`may${name}`, fc.option(value, { nil: undefined })],
      [`list${name}`, fc.array(value, { maxLength: 3 })],
    ] as const;
  });
  const choice = fc.oneof(
    fc.record({ case: fc.constant("number"), value: int32 }),
    fc.record({ case: fc.constant("text"), value: text }),
    fc.constant({ case: undefined }),
  );
  return {
    message: fc.record({
      ...Object.fromEntries(fields),
      choice,
      all: inner,
      alls: fc.array(inner, { maxLength: 2 }).map((list) => list.filter((one) => one !== undefined)),
      kind,
      kinds: fc.array(kind),
      byText: fc.dictionary(fc.string({ maxLength: 3 }), int32, { maxKeys: 1 }),
    }) as fc.Arbitrary<Record<string, unknown>>,
  };
}).message;

const seed = 20;

describe.each(Object.entries(codecs))("%s", (_, codec) => {
  test("writes and reads the same bytes as @bufbuild/protobuf", () => {
    fc.assert(
      fc.property(message, (value) => {
        const theirs = create(all, value as never);
        const bytes = toBinary(all, theirs);
        expect(Buffer.from(codec.encode(value)).equals(bytes)).toBe(true);
        expect(Buffer.from(codec.encode(theirs)).equals(bytes)).toBe(true);
        expect(Buffer.from(codec.encode(codec.decode(bytes))).equals(bytes)).toBe(true);
      }),
      { seed, numRuns: 25 },
    );
  });

  test("takes messages of protobufjs", () => {
    const type = protobufjs.parse(proto).root.lookupType("All");
    const value = type.fromObject({
      oneInt64: "-5",
      mayInt32: 0,
      choice: "text",
      text: "a",
      listDouble: [1.5],
      alls: [{ oneString: "b" }],
      byText: { k: 1 },
    });
    expect(Buffer.from(codec.encode(value)).equals(type.encode(value).finish())).toBe(true);
  });

  test("changed bytes give a value or a ValueError, and never more than that", () => {
    fc.assert(
      fc.property(
        message,
        fc.array(fc.tuple(fc.nat(), fc.integer({ min: 0, max: 255 })), { minLength: 1, maxLength: 4 }),
        fc.nat(),
        (value, changes, cut) => {
          const bytes = Buffer.from(codec.encode(value));
          for (const [at, byte] of changes) if (bytes.length > 0) bytes[at % bytes.length] = byte;
          const wrong = bytes.subarray(0, bytes.length - (cut % 3));
          const results = Object.values(codecs).map((one) => attempt(() => one.decode(wrong)));
          expect(results[0]).toEqual(results[1]);
          // If @bufbuild/protobuf accepts the same bytes, it must read the same value from them.
          const theirs = attempt(() => toBinary(all, fromBinary(all, wrong, { readUnknownFields: false }) as Message));
          if (!("error" in results[0]!) && "value" in theirs)
            expect(Buffer.from(codec.encode(results[0]!.value))).toEqual(Buffer.from(theirs.value as Uint8Array));
        },
      ),
      { seed, numRuns: 60 },
    );
  });
});

function attempt(run: () => unknown): { value: unknown } | { error: string } {
  try {
    return { value: run() };
  } catch (error) {
    return { error: (error as Error).name };
  }
}

test.each([
  [{ alls: [{}, { oneInt32: 1.5 }] }, "alls[1].oneInt32"],
  [{ all: { all: { oneString: 5 } } }, "all.all.oneString"],
  [{ byText: { a: "x" } }, 'byText["a"]'],
  [{ byNumber: { "5": { kind: "OTHER" } } }, 'byNumber["5"].kind'],
  [{ choice: { case: "text", value: 1 } }, "choice"],
  [{ choice: { case: "message", value: { oneBool: 1 } } }, "choice.value.oneBool"],
  [{ number: 1, text: "a" }, "text"],
  [{ onString: "a" }, "onString"],
  [{ oneInt64: 2n ** 63n }, "oneInt64"],
  [{ oneInt64: 2 ** 60 }, "oneInt64"],
  [{ oneString: "\ud800" }, "oneString"],
  [{ alls: [null] }, "alls[0]"],
  [null, ""],
  ["text", ""],
] as const)("value %# is refused where it is wrong", (value, path) => {
  for (const codec of Object.values(codecs))
    expect(() => codec.encode(value)).toThrow(expect.objectContaining({ name: "ValueError", path }));
});

test.each([
  ["items { sku: 'a' } and one whose text is no UTF-8", "12030a016112030a01ff", "items[1].sku"],
  ["an item that is longer than the message", "12050a0161", "items[0]"],
  ["a number that ends too early", "12030a016108ff", "id"],
  ["a required field that is missing", "1a00", "owner.name"],
] as const)("bytes are refused where they are wrong: %s", (_, hex, path) => {
  const proto2 =
    'syntax = "proto2"; message Order { optional Owner owner = 3; } message Owner { required string name = 1; }';
  const proto3 =
    'syntax = "proto3"; message Order { int32 id = 1; repeated Item items = 2; } message Item { string sku = 1; }';
  const schema = path === "owner.name" ? proto2 : proto3;
  expect(() => new ProtobufSchema(schema, []).codec().decode(Buffer.from(hex, "hex"))).toThrow(
    expect.objectContaining({ name: "ValueError", path }),
  );
});

test("short strings are read as Node.js reads them, wherever they have a byte that is not ASCII", () => {
  for (let length = 0; length <= 30; length++)
    for (let at = 0; at <= length; at++) {
      const bytes = Buffer.from("abcdefghijklmnopqrstuvwxyz0123".slice(0, length));
      bytes.fill(0xe4, at, Math.min(at + 1, length));
      expect(readString(Buffer.from([65, ...bytes, 65]), 1, length + 1)).toBe(bytes.toString());
    }
});

test("other forms of a value give the same bytes", () => {
  const codec = new ProtobufSchema(
    'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message M { google.protobuf.Timestamp at = 1; bytes raw = 2; int64 n = 3; }',
    [],
  ).codec();
  const usual = codec.encode({ at: { seconds: 1n, nanos: 500_000_000 }, raw: Uint8Array.of(1, 2), n: 5n });
  for (const at of [new Date(1500), "1970-01-01T00:00:01.500Z"]) {
    for (const n of [5, "5", { low: 5, high: 0, unsigned: false }])
      expect(codec.encode({ at, raw: "AQI=", n })).toEqual(usual);
  }
});

test("the keys of a map have the order of Google's Python library", () => {
  const codec = new ProtobufSchema(
    'syntax = "proto3"; message M { map<string, V> fields = 1; } message V { bool b = 4; }',
    [],
  ).codec();
  const keys = ["\u{1f600}", "z", "a", "\uff5e", "ab"];
  // What Google's Python library writes for a google.protobuf.Struct with these keys, with SerializeToString(deterministic=True).
  const recorded =
    "0a080a026162120220010a070a0161120220010a070a017a120220010a090a03efbd9e120220010a0a0a04f09f988012022001";
  const fields = Object.fromEntries(keys.map((key) => [key, { b: true }]));
  expect(Buffer.from(codec.encode({ fields })).toString("hex")).toBe(recorded);
});

describe("bounds", () => {
  test("a value that contains itself is refused", () => {
    const value: Record<string, unknown> = {};
    value.all = value;
    for (const codec of Object.values(codecs)) expect(() => codec.encode(value)).toThrow(/nested more than 100 levels/);
  });

  test("a value that grows with each level is refused before it takes the memory", () => {
    let value: object = { oneString: "x".repeat(1000) };
    for (let i = 0; i < 60; i++) value = { alls: [value, value] };
    expect(() => codecs.generated.encode(value)).toThrow(new RegExp(`more than ${protobufLimits.valueBytesMax} bytes`));
  });

  test("few bytes for many properties are refused", () => {
    const fields = Array.from({ length: 100 }, (_, index) => `int32 f${index} = ${index + 2};`).join(" ");
    const codec = new ProtobufSchema(`syntax = "proto3"; message M { repeated M m = 1; ${fields} }`, []).codec();
    expect(() => codec.decode(Buffer.from("0a00".repeat(200_000), "hex"))).toThrow(/more than 16000000 properties/);
  });

  test("groups that nest without end are refused", () => {
    for (const codec of Object.values(codecs))
      expect(() => codec.decode(Buffer.alloc(1_000_000, 0xbb))).toThrow(
        expect.objectContaining({ name: "ValueError" }),
      );
  });
});
