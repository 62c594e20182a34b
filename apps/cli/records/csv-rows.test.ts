// Tests how the lines of a table become rows.
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { type CsvRow, csvRows } from "./csv-rows.ts";

function rowsOf(text: string, separator = ","): Promise<CsvRow[]> {
  const lines = Readable.from(text.split("\n").map((line) => Buffer.from(line)));
  return Readable.from(csvRows(lines, { separator })).toArray();
}

test.each([
  ['5" disk, "big" box,#a\\b ,', ",", ['5" disk', ' "big" box', "#a\\b ", ""]],
  ['#1,"a ""b"", c" ,d', ",", ["#1", 'a "b", c', "d"]],
  ['1,5, "a, b", c', ", ", ["1,5", "a, b", "c"]],
  ['"a" | b c | d', " | ", ["a", "b c", "d"]],
  ['\ufeff"a";b', "", ["a", "b"]],
  ['"a\rb",c', ",", ["a\rb", "c"]],
  ["", ",", []],
])("%j with the separator %j", async (text, separator, cells) => {
  expect(await rowsOf(text, separator)).toEqual([{ cells, line: 1, separator: separator || ";" }]);
});

test("a quoted cell may have 1,000 line breaks", async () => {
  const cell = "a\n".repeat(1000);
  expect(await rowsOf(`"${cell}"\nb`)).toMatchObject([
    { cells: [cell], line: 1 },
    { cells: ["b"], line: 1002 },
  ]);
  await expect(rowsOf(`"${cell}\n"`)).rejects.toThrow("line 1: a quoted cell does not end");
});

test.each([
  ['a,b\n1,"x\n2,"y"', "line 2: a quoted cell does not end"],
  ['a,b\n1,"x', "line 2: a quoted cell does not end"],
  ["a,b\n1,x\r2,y", "line 2: an unquoted cell contains a line break"],
])("%j is refused", async (text, message) => {
  await expect(rowsOf(text)).rejects.toThrow(message);
});
