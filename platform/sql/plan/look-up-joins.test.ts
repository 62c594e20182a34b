// Tests which rows a lookup join finds, if its condition is more than the comparison of two columns.
import { expect, test } from "vitest";
import { finalRows } from "./test-support/final-rows.ts";
import type { InputItem } from "./test-support/golden-case.ts";

const rows = "WITH ('connector' = 'rows')";
const searched = "WITH ('connector' = 'rows', 'lookup' = 'true')";

/** Joins `o` (orders) with `b` (buyers). All buyers are in their table before the first order comes. */
const joined = (
  select: string,
  condition: string,
  buyers: readonly InputItem[],
  orders: readonly InputItem[],
): unknown =>
  finalRows(`SELECT ${select} FROM o JOIN b FOR SYSTEM_TIME AS OF o.p ON ${condition}`, {
    b: [`(id INT, name STRING, code BYTES, label AS UPPER(name)) ${searched}`, ...buyers],
    o: [`(id INT, name STRING, code BYTES, p AS PROCTIME()) ${rows}`, ...orders],
  });

test("an expression of the table is compared as = does: null equals nothing", () => {
  const buyers: InputItem[] = [
    ["+I", 1, "ann", null],
    ["+I", 2, null, null],
  ];
  const orders: InputItem[] = [
    ["+I", 1, "ANN", null],
    ["+I", 2, null, null],
  ];
  expect(joined("o.id", "o.id = b.id AND UPPER(b.name) = o.name", buyers, orders)).toEqual([[1]]);
});

test("byte strings are equal if their bytes are", () => {
  const row: InputItem = ["+I", 1, "ann", "0102"];
  expect(joined("o.id", "o.id = b.id AND COALESCE(b.code, b.code) = o.code", [row], [row])).toEqual([[1]]);
});

test("with IS NOT DISTINCT FROM, null finds null", () => {
  const row: InputItem = ["+I", 1, null, null];
  expect(joined("o.id", "o.id = b.id AND b.name IS NOT DISTINCT FROM o.name", [row], [row])).toEqual([[1]]);
});

test("the table may have computed columns, which the condition can use", () => {
  const buyers: InputItem[] = [
    ["+I", 1, "ann", null],
    ["+I", 2, "bob", null],
  ];
  const orders: InputItem[] = [
    ["+I", 1, "ANN", null],
    ["+I", 2, "ANN", null],
  ];
  expect(joined("o.id, b.label", "o.id = b.id AND b.label = o.name", buyers, orders)).toEqual([[1, "ANN"]]);
});
