// A merge reads what was written, so every value must come back as it was, in any nesting.
import fc from "fast-check";
import { expect, test } from "vitest";
import {
  columnsOf,
  nestedType,
  type Row,
  renumbered,
  type Store,
  type StructType,
  type Type,
} from "../format/index.ts";
import { ValueRange, valueBytes } from "../format/values.ts";
import { memoryStore } from "../test-support/memory-lake.ts";
import { openColumns } from "./column-reader.ts";
import { readRows } from "./file-reader.ts";
import { FileWriter } from "./file-writer.ts";
import type { ContentFile } from "./manifest.ts";
import { StoredRow } from "./stored-row.ts";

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

const properties = { "write.metadata.metrics.default": "full" };
const open = (store: Store, location: string, schema: StructType) =>
  FileWriter.open(store, { location, schema, properties, specId: 0, partition: [] });

async function copyOf(store: Store, file: ContentFile, schema: StructType): Promise<ContentFile> {
  const writer = await open(store, "copy", schema);
  const { columns, parts } = await openColumns(store, file, schema);
  const source = new StoredRow(columns);
  for await (const { count } of parts) for (source.row = 0; source.row < count; source.row++) writer.addFrom(source);
  return writer.finish();
}

/** The counts and bounds are found in the file's bytes. Here they are compared with those of the values. */
async function expectRows(store: Store, file: ContentFile, schema: StructType, expected: readonly Row[]) {
  const read: Row[] = [];
  for await (const { rows } of readRows(store, file, schema)) read.push(...rows);
  expect(read).toEqual(expected);
  const { lower_bounds, nan_value_counts, null_value_counts, upper_bounds } = file;
  for (const column of columnsOf(schema).filter(({ type }) => type !== "uuid")) {
    const range = new ValueRange();
    for (const row of expected) range.add(column.read(row));
    const [nulls, nans = 0, ...bounds] = [null_value_counts, nan_value_counts, lower_bounds, upper_bounds].map(
      (all) => all?.find(({ key }) => key === column.id)?.value,
    );
    const ends = [range.lowest, range.highest].map((end) => (end === null ? undefined : valueBytes(column.type, end)));
    expect([nulls, nans, bounds]).toEqual([range.nulls, range.nans, ends]);
  }
}

test("rows come back from a data file, and from its copy, as they were written", async () => {
  const tables = nestedOf("struct", 3).chain(([type, row]) =>
    fc.tuple(fc.constant(type), fc.array(row, { minLength: 1, maxLength: 20 })),
  );
  const property = fc.asyncProperty(tables, async ([type, written]) => {
    let lastId = 0;
    const schema = renumbered(type, () => ++lastId) as StructType;
    const store = memoryStore(new Map());
    const writer = await open(store, "f", schema);
    await writer.write(written as Row[]);
    const file = await writer.finish();
    for (const one of [file, await copyOf(store, file, schema)]) await expectRows(store, one, schema, written as Row[]);
  });
  await fc.assert(property, { numRuns: 150 });
});

test("a copy has the widened types and the new columns", async () => {
  const structOf = (...types: string[]): StructType => ({
    type: "struct",
    fields: types.map((type, at) => ({ id: at + 1, name: `c${at}`, type, required: false })),
  });
  const store = memoryStore(new Map());
  const writer = await open(store, "f", structOf("int", "float", "decimal(9, 2)", "decimal(19, 2)"));
  await writer.write([[-1, 0.5, -5n, -7n]]);
  const wider = structOf("long", "double", "decimal(18, 2)", "decimal(38, 2)", "string");
  await expectRows(store, await copyOf(store, await writer.finish(), wider), wider, [[-1n, 0.5, -5n, -7n, null]]);
});
