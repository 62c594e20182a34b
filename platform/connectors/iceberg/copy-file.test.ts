// Compares the cells that a data file gives by columns with those of its rows, as the Parquet library reads them.
import { type Cell, type ComparedColumn, type Schema, schemaOf } from "@blumfeld/connect";
import { nestedType, readRows, renumbered, type StructType, type Type } from "@blumfeld/iceberg";
import { FileWriter } from "@blumfeld/iceberg/files/file-writer.ts";
import { memoryStore } from "@blumfeld/iceberg/test-support/memory-lake.ts";
import { codePoint } from "@blumfeld/testing/support/code-points.ts";
import fc from "fast-check";
import { expect, test } from "vitest";
import { documentSchema, orNull } from "../compare/cells.ts";
import { writtenCell } from "../compare/test-support/written-cell.ts";
import { storedCellOf } from "./copy-cells.ts";
import { readFile } from "./copy-file.ts";

type Typed = readonly [Type, Schema, fc.Arbitrary<unknown>];

const named = (name: string): Schema => schemaOf("int64", { name: `io.debezium.${name}` });
const number = schemaOf("int64");
const beside = (bound: bigint) => fc.bigInt(-2n, 2n).chain((step) => fc.constantFrom(bound + step, step - bound));
const long = fc.oneof(fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), fc.maxSafeInteger().map(BigInt), beside(2n ** 53n));
const digits = (count: number) => fc.bigInt(1n - 10n ** BigInt(count), 10n ** BigInt(count) - 1n);
const types: readonly Typed[] = [
  ["boolean", schemaOf("boolean"), fc.boolean()],
  ["int", number, fc.integer()],
  ["long", number, long],
  ["long", named("time.Timestamp"), long],
  ["date", named("time.Date"), fc.integer()],
  ["date", named("time.MicroTimestamp"), fc.integer()],
  ["time", named("time.MicroTime"), long],
  ["timestamp", named("time.Timestamp"), long],
  ["timestamptz", named("time.ZonedTimestamp"), long],
  ["float", schemaOf("float32"), fc.float()],
  ["double", number, fc.double()],
  ["decimal(9, 2)", number, digits(9)],
  ["decimal(18, 18)", number, digits(18)],
  ["decimal(38, 3)", number, fc.oneof(digits(38), long, beside(2n ** 64n), beside(2n ** 63n))],
  ["string", schemaOf("string"), fc.oneof(fc.constant("\ufeff"), fc.string({ unit: codePoint }))],
  ["string", number, fc.constantFrom("1.50", "x")],
  ["binary", schemaOf("bytes"), fc.uint8Array()],
  ["uuid", named("data.Uuid"), fc.uint8Array({ minLength: 16, maxLength: 16 })],
  [nestedType("list", [{ id: 0, name: "element", required: true, type: "int" }]), documentSchema, fc.array(fc.nat())],
];

/** Few different values give a dictionary. */
const column = fc
  .tuple(fc.constantFrom(...types), fc.boolean())
  .chain(([[type, schema, value], required]) =>
    fc
      .array(required ? value : fc.option(value, { freq: 3 }), { minLength: 1, maxLength: 40, size: "max" })
      .map((values) => ({ type, schema, required, values })),
  );
const table = fc.record({
  columns: fc.array(column, { minLength: 1, maxLength: 5 }),
  groups: fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1, maxLength: 3 }),
  codec: fc.constantFrom("zstd", "gzip", "snappy", "uncompressed"),
});

test("both paths give the same cells", async () => {
  const forms = new Set<unknown>();
  await fc.assert(
    fc.asyncProperty(table, async ({ codec, columns, groups }) => {
      const fields = columns.map(({ required, type }, at) => ({ id: 0, name: `f${at}`, required, type }));
      let id = 0;
      const schema = renumbered({ type: "struct", fields }, () => ++id) as StructType;
      const store = memoryStore(new Map());
      const properties = { "write.parquet.compression-codec": codec };
      const writer = await FileWriter.open(store, { location: "a", schema, properties, specId: 0, partition: [] });
      for (const length of groups) {
        await writer.write(
          Array.from({ length }, (_, row) => columns.map(({ values }) => values[row % values.length])),
        );
        await writer.flush();
      }
      const file = await writer.finish();
      const matches = schema.fields.map((field, at) => {
        const { schema: exact } = columns[at]!;
        return { field, cellOf: storedCellOf(field.type, exact, exact)! };
      });
      const deleted = Uint8Array.from({ length: file.record_count }, (_, row) => Number(row % 7 === 3));
      const plain: Cell[][] = [];
      for await (const { rows, start } of readRows(store, file, schema))
        for (const [at, row] of rows.entries())
          if (deleted[start + at] === 0) plain.push(matches.map(({ cellOf }, place) => orNull(cellOf)(row[place])));
      const read: Cell[][] = [];
      const written: Cell[][] = [];
      await readFile(
        { store, file, deleted, matches },
        {
          columns: columns.map(({ schema: exactSchema }) => ({ exactSchema }) as ComparedColumn),
          signal: new AbortController().signal,
          onRow(cell, write) {
            const all = columns.map((_, at) => writtenCell((one) => write!(at, one)));
            for (const { form } of all) forms.add(form);
            read.push(columns.map((_, at) => cell(at)));
            written.push(all.map((one) => one.cell));
          },
        },
      );
      expect({ read, written }).toEqual({ read: plain, written: plain });
    }),
  );
  expect(forms).toEqual(new Set(["cell", "utf8", "number"]));
});
