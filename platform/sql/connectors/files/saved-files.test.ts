// CSV and JSON Lines files as people save them give the rows of the clean file, or an error that names the cause.
// The rows and the forms are random. FILE_SEEDS=1000 runs more of them.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { seededRandom } from "@blumfeld/core/base";
import { afterAll, expect, test } from "vitest";
import { csvFormat } from "../../formats/csv/csv-format.ts";
import { jsonFormat } from "../../formats/json/json-format.ts";
import { intType, stringType } from "../../types/index.ts";
import type { Row } from "../../values/value.ts";
import type { CsvHeader } from "./file-table.ts";
import { lineReading } from "./line-files.ts";
import { lineFormatOf } from "./line-formats.ts";
import { splitLines } from "./split-lines.ts";

const folder = mkdtempSync(join(tmpdir(), "sql-saved-"));
afterAll(() => rmSync(folder, { recursive: true }));
const columns = [
  { name: "id", type: intType },
  { name: "name", type: stringType },
  { name: "note", type: stringType },
];
const seeds = Array.from({ length: Number(process.env.FILE_SEEDS ?? 60) }, (_, seed) => seed);
const timeoutMs = 30_000 + 100 * seeds.length;

interface Reading {
  readonly json?: boolean;
  readonly options?: Readonly<Record<string, string>>;
  readonly header?: CsvHeader;
  readonly start?: number;
}

async function read(content: Buffer | string, { header = "none", json, options = {}, start = 0 }: Reading = {}) {
  const file = join(folder, "file");
  writeFileSync(file, content);
  const [rows, counted]: [Row[], string[]] = [[], []];
  const count = (reason: string): void => void counted.push(reason);
  const table = {
    columns,
    options: new Map(Object.entries(options)),
    topic: null,
    isKey: false,
    timeZone: "UTC",
    dropped: count,
    changed: count,
  };
  for await (const piece of lineReading(lineFormatOf(json ? jsonFormat : csvFormat, table, [0, 1, 2], header))(
    file,
    start,
  ))
    piece.rows((_kind, row) => void rows.push(row));
  return { rows, counted };
}

const pieces = ["a", "27", '"', ",", ";", "§", " ", "é", "𝄞", "#", "\n", "\r\n", "'", "\\", "}"];
const encodings: readonly ((text: string) => Buffer)[] = [
  (text) => Buffer.from(text),
  (text) => Buffer.from(`\ufeff${text}`),
  (text) => Buffer.from(`\ufeff${text}`, "utf16le"),
  (text) => Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
];

function savedFile(seed: number) {
  const random = seededRandom(seed);
  const below = (bound: number): number => random.below(bound);
  const pick = <Each>(all: readonly Each[]): Each => all[below(all.length)]!;
  const text = (): string => Array.from({ length: below(5) }, () => pick(pieces)).join("");
  const rows = Array.from({ length: 1 + below(8) }, (_, id) => [id, text(), text()]);
  const [json, delimiter, lineEnd] = [seed % 3 === 0, pick([",", ";", "\t", "§"]), pick(["\n", "\r\n", "\r"])];
  const header = json ? "none" : pick(["none", "names", "skipped"] as const);
  const order =
    header === "names"
      ? pick([
          [0, 1, 2],
          [2, 0, 1],
        ])
      : [0, 1, 2];
  const quotesAll = below(3) === 0;
  // As many programs do, a quote inside a field is written as it is.
  const field = (value: string): string =>
    quotesAll || /^ *"|[\r\n]/.test(value) || value.includes(delimiter) ? `"${value.replaceAll('"', '""')}"` : value;
  const lineOf = (row: readonly unknown[]): string =>
    json
      ? JSON.stringify({ id: row[0], name: row[1], note: row[2] })
      : order.map((at) => field(String(row[at]))).join(delimiter);
  const lines = [...(header === "none" ? [] : [["ID", " Name", "note"]]), ...rows].map(lineOf);
  const content = lines.map((line) => (below(5) === 0 ? lineEnd : "") + line).join(lineEnd) + lineEnd.repeat(below(3));
  const encoded = pick(encodings)(content);
  const reading: Reading = { json, header, options: json ? {} : { "field-delimiter": delimiter } };
  return { rows, reading, delimiter, content, bytes: below(4) === 0 ? gzipSync(encoded) : encoded };
}

test(
  "line ends, encodings, compression, quotes, headers and empty lines do not change the rows",
  async () => {
    for (const seed of seeds) {
      const { bytes, reading, rows } = savedFile(seed);
      expect(await read(bytes, reading), `seed ${seed}`).toEqual({ rows, counted: [] });
    }
  },
  timeoutMs,
);

test(
  "a file has the same records wherever a chunk ends",
  () => {
    for (const seed of seeds) {
      const { content, delimiter, reading } = savedFile(seed);
      const style = reading.json
        ? "json"
        : { delimiter, quote: '"', escape: null, hasComments: false, isTrimmed: false };
      const bytes = Buffer.from(content);
      const whole = splitLines(bytes, 0, style, true).map((line) => line.bytes.toString());
      for (let cut = 0; cut < bytes.length; cut++) {
        const first = splitLines(bytes.subarray(0, cut), 0, style, false);
        const lines = [...first, ...splitLines(bytes.subarray(first.at(-1)?.end ?? 0), 0, style, true)];
        const found = lines.map((line) => line.bytes.toString());
        if (found.join("\0") !== whole.join("\0")) expect(found, `seed ${seed}, byte ${cut}`).toEqual(whole);
      }
    }
  },
  timeoutMs,
);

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
