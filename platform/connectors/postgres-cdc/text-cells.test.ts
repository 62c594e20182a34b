// Compares the shortcuts for PostgreSQL's texts with the plain path, and tests how rows are cut out of its bytes.
import { codePoint } from "@blumfeld/testing/support/code-points.ts";
import fc from "fast-check";
import { expect, test } from "vitest";
import type { Column } from "../cdc/index.ts";
import { writtenCell } from "../compare/test-support/written-cell.ts";
import { valueModes } from "./base/settings.ts";
import type { PgType } from "./base/type-catalog.ts";
import { RawRow } from "./raw-rows.ts";
import { shortcutOf, textCellOf } from "./text-cells.ts";
import { formOf } from "./values/value-types.ts";

const modes = { ...valueModes({}), decimal: "precise", time: "microseconds" } as const;
const infinite = fc.constantFrom("infinity", "-infinity");
const moments = fc.date({ min: new Date("1600-01-01Z"), max: new Date("2300-01-01Z"), noInvalidDate: true });

/** `rest` makes what follows the date. */
const times = (rest: (clock: string) => string) =>
  fc.oneof(
    infinite,
    fc
      .tuple(
        moments,
        fc.stringMatching(/^(\.[0-9]{0,5}[1-9])?$/),
        fc.constantFrom("", "", "1"),
        fc.constantFrom("", "", " BC"),
      )
      .map(([date, fraction, wide, era]) => {
        const iso = date.toISOString();
        return wide + iso.slice(0, 10) + rest(iso.slice(11, 19) + fraction) + era;
      }),
  );

const numerics = fc.stringMatching(
  /^(0(\.0{1,3})?|-?0\.0{0,2}[1-9]0{0,2}|-?[1-9][01]{0,20}(\.[01]{1,4})?|NaN|-?Infinity)$/,
);

test.for<readonly [string, fc.Arbitrary<string>]>([
  ["int8", fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n).map(String)],
  ["text", fc.string({ unit: codePoint })],
  ["uuid", fc.uuid()],
  ["numeric", numerics],
  ["date", times(() => "")],
  ["timestamp", times((clock) => ` ${clock}`)],
  ["timestamptz", times((clock) => ` ${clock}+00`)],
])("a %s has the same cell on both paths", ([name, texts]) => {
  const form = formOf({ name, kind: "b", element: 0 } as PgType, -1, modes, () => undefined)!;
  const column = { ...form, typeName: name.toUpperCase() } as Column;
  const shortcut = shortcutOf(column)!;
  const cellOf = textCellOf(column);
  let shortCount = 0;
  fc.assert(
    fc.property(texts, (text) => {
      const { buffer, length } = new TextEncoder().encode(`.${text}.5`);
      const { cell } = writtenCell((writer) => {
        if (shortcut(new DataView(buffer), 1, length - 2, writer)) shortCount++;
        else writer.cell(cellOf(text));
      });
      expect(cell).toBe(cellOf(text));
    }),
    { numRuns: 500 },
  );
  expect(shortCount).toBeGreaterThan(0);
});

const int32 = (number: number): Buffer => Buffer.from(Int32Array.of(number).buffer).reverse();
const message = (kind: string, body: Buffer) => Buffer.concat([Buffer.from(kind), int32(body.length + 4), body]);

function rowMessage(values: readonly (string | null)[]): Buffer {
  const parts = values.flatMap((text) =>
    text === null ? [int32(-1)] : [int32(Buffer.byteLength(text)), Buffer.from(text)],
  );
  return message("D", Buffer.concat([Buffer.of(0, values.length), ...parts]));
}

test("rows and other messages come out in their order, however the bytes are cut", () => {
  const value = fc.option(fc.string({ unit: codePoint }));
  const items = fc.array(fc.oneof(fc.tuple(value, value), fc.string()));
  fc.assert(
    fc.property(items, fc.integer({ min: 1, max: 100 }), (sent, size) => {
      const bytes = Buffer.concat(
        sent.map((one) => (Array.isArray(one) ? rowMessage(one) : message("N", Buffer.from(one)))),
      );
      const row: RawRow = new RawRow(2);
      const got: unknown[] = [];
      const values = () =>
        Array.from(row.starts, (at, place) => (at < 0 ? null : row.bytes.toString("utf8", at, row.ends[place])));
      for (let at = 0; at < bytes.length; at += size)
        row.take(
          bytes.subarray(at, at + size),
          () => got.push(values()),
          (other) => got.push(other.toString("utf8", 5)),
        );
      expect([got, row.rest.length]).toEqual([sent, 0]);
    }),
  );
  expect(() =>
    new RawRow(1).take(
      rowMessage(["a", "b"]),
      () => {},
      () => {},
    ),
  ).toThrow("does not have 1 values");
});
