// CSV and JSON Lines files as people save them give the rows of the clean file, or an error that names the cause.
// The rows and the forms are random. `npm run check -- sql-files` runs more of them.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { testSeeds } from "@blumfeld/testing/support/test-seeds.ts";
import { afterAll, expect, test } from "vitest";
import { checkChunkEnds, checkRows, type Reading, readSaved } from "./test-support/saved-files.ts";

const folder = mkdtempSync(join(tmpdir(), "sql-saved-"));
afterAll(() => rmSync(folder, { recursive: true }));
const read = (content: Buffer | string, reading?: Reading) => readSaved(folder, content, reading);

test("line ends, encodings, compression, quotes, headers and empty lines do not change the rows", async () => {
  for (const seed of testSeeds(60)) await expect(checkRows(folder, seed), `seed ${seed}`).resolves.toBeUndefined();
});

test("a file has the same records wherever a chunk ends", () => {
  for (const seed of testSeeds(60)) expect(() => checkChunkEnds(seed), `seed ${seed}`).not.toThrow();
});

test.each<[Buffer | string, Reading, string]>([
  [Buffer.from('1,"a\nb",c\n2,caf\xe9,x\n', "latin1"), {}, 'line 3: the byte 0xe9 after "2,caf" is not UTF-8'],
  [Buffer.from('{"name":"\xe9"}', "latin1"), { json: true }, "is not UTF-8"],
  [Buffer.from("1,a,b\n", "utf16le"), {}, "UTF-16 without a byte order mark"],
  [gzipSync("1,a,b\n".repeat(100)).subarray(0, 20), {}, "damaged or incomplete"],
  ["PK\x03\x04rest", {}, "ZIP archive or a spreadsheet"],
  ["id,name,note\n1,a,b\n", {}, "set 'csv.header' = 'true'"],
  ["1;a;b\n", {}, "set 'csv.field-delimiter' = ';'"],
  ["sep=;\n1;a;b\n", {}, "only Excel understands"],
  ["1,a,b\n,a,b\n", {}, "'csv.null-literal' = ''"],
  ['1,a,b\n2,"a,b\n3,a,b\n', {}, "line 2: a record cannot be read as csv: a quoted field has no end"],
  ["id,title,note\n", { header: "names" }, "the header has no column name"],
  ['{\n  "id": 1\n}\n', { json: true }, "must be on one line"],
  ['{"id":1}{"id":2}\n', { json: true }, "more text after its end"],
])("a file that cannot be read names the cause (%#)", async (content, reading, message) => {
  await expect(read(content, reading)).rejects.toThrow(message);
});

test("with ignore-parse-errors, a quote that is never closed costs one line, and what is changed is counted", async () => {
  const options = { "ignore-parse-errors": "true", "allow-comments": "true" };
  const content = Buffer.from('# 27" wide,"\n1,"a,b\n2,"c",d\n3,\xe9,e\n4,f\n', "latin1");
  expect(await read(content, { options })).toEqual({
    rows: [
      [2, "c", "d"],
      [3, "\ufffd", "e"],
      [4, "f", null],
    ],
    counted: [
      "a quoted field has no end",
      expect.stringContaining("not UTF-8"),
      expect.stringContaining("too few fields"),
    ],
  });
});

test("a job that restarts inside a compressed file still reads by the file's header", async () => {
  const before = "note,id,name\nx,1,a\n";
  const { rows } = await read(gzipSync(`${before}y,2,b\n`), { header: "names", start: before.length });
  expect(rows).toEqual([[2, "b", "y"]]);
});
