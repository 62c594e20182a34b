// A merge reads what was written, so every value must come back as it was, in any nesting.
import fc from "fast-check";
import { expect, test } from "vitest";
import { nestedType, type Row, renumbered, type StructType, type Type } from "../format/index.ts";
import { memoryStore } from "../test-support/memory-lake.ts";
import { readRows } from "./file-reader.ts";
import { FileWriter } from "./file-writer.ts";

type Typed = readonly [Type, fc.Arbitrary<unknown>];

const digits = (count: number) => fc.bigInt(1n - 10n ** BigInt(count), 10n ** BigInt(count) - 1n);
const primitives: Typed[] = [
  ["boolean", fc.boolean()],
  ["int", fc.integer()],
  ["date", fc.integer()],
  ["timestamptz", fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n)],
  ["float", fc.float()],
  ["double", fc.constantFrom(0, -0, Number.NaN)],
  ...[9, 18, 19, 38].map((count): Typed => [`decimal(${count}, 2)`, digits(count)]),
  ["string", fc.constantFrom("", "\ufeffa", "__proto__", "😀".repeat(20))],
  ["binary", fc.uint8Array()],
  ["uuid", fc.uint8Array({ minLength: 16, maxLength: 16 })],
];
const names = ["a.b", "__proto__", "key"];

function nestedOf(kind: string, depth: number): fc.Arbitrary<Typed> {
  const inner = fc.oneof(
    fc.constantFrom(...primitives),
    ...(depth === 0 ? [] : ["struct", "list", "map"].map((one) => nestedOf(one, depth - 1))),
  );
  const count = kind === "map" ? 2 : 1;
  return fc
    .array(fc.tuple(inner, fc.boolean()), { minLength: count, maxLength: kind === "struct" ? 3 : count })
    .map((children) => {
      const fields = children.map(([[type], required], at) => ({
        id: 0,
        name: names[at]!,
        type,
        required: required || (kind === "map" && at === 0),
      }));
      const values = children.map(([[, value]], at) => (fields[at]!.required ? value : fc.option(value, { freq: 3 })));
      const item = kind === "list" ? values[0]! : fc.tuple(...values);
      return [nestedType(kind, fields), kind === "struct" ? item : fc.array(item, { maxLength: 3 })];
    });
}

test("rows come back from a data file as they were written", async () => {
  const tables = nestedOf("struct", 3).chain(([type, row]) =>
    fc.tuple(fc.constant(type), fc.array(row, { minLength: 1, maxLength: 20 })),
  );
  const property = fc.asyncProperty(tables, async ([type, written]) => {
    let lastId = 0;
    const [schema, store] = [renumbered(type, () => ++lastId) as StructType, memoryStore(new Map())];
    const writer = await FileWriter.open(store, { location: "f", schema, properties: {}, specId: 0, partition: [] });
    await writer.write(written as Row[]);
    const read: Row[] = [];
    for await (const { rows } of readRows(store, await writer.finish(), schema)) read.push(...rows);
    expect(read).toEqual(written);
  });
  await fc.assert(property, { numRuns: 150 });
});
