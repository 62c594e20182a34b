// Tests that a row's checksum depends on its cells, and not on the form in which they are written.
import { codePoint } from "@blumfeld/testing/support/code-points.ts";
import fc from "fast-check";
import { expect, test } from "vitest";
import type { Cell, CellWriter } from "../api/comparison.ts";
import { RangeSums, RowChecksum } from "./checksums.ts";

const checksum = new RowChecksum();

function ofCells(cells: readonly Cell[]) {
  const range = checksum.begin(cells.length, (at) => cells[at]!);
  return { range, value: checksum.value };
}

function ofWritten(write: (writer: CellWriter) => void) {
  const range = checksum.begin(
    1,
    () => null,
    (_, writer) => write(writer),
  );
  return { range, value: checksum.value };
}

test("a checksum depends on where cells end, and spreads similar keys", () => {
  const rows = [
    ["ab", ""],
    ["a", "b"],
    ["", "ab"],
    ["ab", null],
    [null, "ab"],
    ["ab", "\0"],
    ["ab", "\0\0\0\0"],
    ["ba", ""],
    ["\udc00", ""],
    ["\udc01", ""],
    ["\ufffd", ""],
    ["š", ""],
    ["a", ""],
  ];
  expect(new Set(rows.map((cells) => ofCells(cells).value)).size).toBe(rows.length);
  expect(new Set(Array.from({ length: 10_000 }, (_, id) => ofCells([String(id)]).range)).size).toBeGreaterThan(9900);
});

test("every byte of a cell counts", () => {
  const texts = Array.from({ length: 60 }, (_, length) => "a".repeat(length)).flatMap((text) => [
    text,
    ...Array.from(text, (_, at) => `${text.slice(0, at)}b${text.slice(at + 1)}`),
  ]);
  expect(new Set(texts.map((text) => ofCells([text]).value)).size).toBe(texts.length);
});

test("a cell has the checksum of its bytes", () => {
  const piece = fc.oneof(fc.string(), fc.string({ unit: codePoint }));
  fc.assert(
    fc.property(piece, fc.constantFrom(1, 1, 10, 1000), (text, count) => {
      const { buffer, length } = new TextEncoder().encode(`(${text.repeat(count)})`);
      const written = ofWritten((writer) => writer.utf8(new DataView(buffer), 1, length - 1));
      expect(written).toEqual(ofCells([text.repeat(count)]));
    }),
  );
});

test("a number has the checksum of its shortest digits", () => {
  const round = fc.tuple(fc.integer({ min: -9007, max: 9007 }), fc.nat(12), fc.integer({ min: -1, max: 1 }));
  const numbers = fc.oneof(
    fc.maxSafeInteger(),
    round.map(([digits, zeros, beside]) => digits * 10 ** zeros + beside),
  );
  fc.assert(
    fc.property(numbers, fc.oneof(fc.nat(9), fc.nat(38)), (unscaled, scale) => {
      const digits = String(Math.abs(unscaled)).padStart(scale + 1, "0");
      const point = digits.length - scale;
      const text = `${unscaled < 0 ? "-" : ""}${digits.slice(0, point)}.${digits.slice(point)}`.replace(/\.?0*$/, "");
      expect(ofWritten((writer) => writer.number(unscaled, scale))).toEqual(ofCells([text]));
    }),
    { numRuns: 2000 },
  );
});

test("strings that look like the same number have different checksums", () => {
  let texts = [""];
  for (let length = 1; length <= 6; length++)
    texts = ["", ...texts.flatMap((text) => [..."01.-"].map((one) => text + one))];
  const long = ["9007199254740991", "9007199254740992", "9007199254740993", "900719925474099.3", "900719925474099.2"];
  expect(new Set([...texts, ...long].map((text) => ofCells([text]).value)).size).toBe(texts.length + long.length);
});

test("the sums of a comparison begin empty, also in the memory of the one before", () => {
  const first = new RangeSums();
  first.add(7, { high: 1, low: 2 } as RowChecksum, 1);
  expect(first.differing(1)).toEqual([Int32Array.of(7)]);
  first.release();
  const second = new RangeSums();
  const third = new RangeSums();
  third.add(8, { high: 1, low: 2 } as RowChecksum, 1);
  expect([third.differing(1), second.differing(1)]).toEqual([[Int32Array.of(8)], []]);
});
