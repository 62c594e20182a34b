// Reads the rows of CSV and JSON files as streams.

import { Readable } from "node:stream";
import { TextDecoder } from "node:util";
import { parseExactly } from "@blumfeld/connect/data";
import { mebibyte } from "@blumfeld/core/base";
import { fileChunks } from "@blumfeld/host/disk";
import { type CsvError, type Options, parse } from "csv-parse";
import { parse as parseWhole } from "csv-parse/sync";
import { jsonText } from "../base/json.ts";
import { parseSchema, type Row } from "./schemas.ts";
import type { CsvSettings, FolderSettings } from "./settings.ts";

const rowCharsMax = 16 * mebibyte;
/** The encodings by the first two bytes of their byte order marks. */
const byteOrderMarks: Record<string, string> = { fffe: "utf-16le", feff: "utf-16be", efbb: "utf-8" };

/** Yields the text of a file in pieces. A byte order mark wins over `charset`. Throws if the file is not valid text. */
async function* textOf(path: string, charset: string): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  const decode = (bytes?: Buffer): string => {
    try {
      return decoder?.decode(bytes, { stream: bytes !== undefined }) ?? "";
    } catch (cause) {
      throw new Error(`the file is not in ${decoder?.encoding}; set file.charset, for example to windows-1252`, {
        cause,
      });
    }
  };
  for await (const bytes of fileChunks(path)) {
    decoder ??= new TextDecoder(byteOrderMarks[bytes.toString("hex", 0, 2)] ?? charset, { fatal: true });
    const text = decode(bytes);
    if (text.includes("\0"))
      throw new Error("the file has NUL characters; save it as text, or set file.charset to UTF-16LE");
    yield text;
  }
  yield decode();
}

/**
 * Returns the delimiter, and how many lines precede the table. Excel may name the delimiter in a line `sep=;`.
 * Otherwise `csv.separator.char` names it. Without either, it is whichever of comma, semicolon, tab and bar the first
 * row has. Throws if that has several.
 */
async function layoutOf(path: string, settings: CsvSettings): Promise<[delimiter: string, skipped: number]> {
  const texts = textOf(path, settings.get("file.charset"));
  const head: string = (await texts.next()).value;
  await texts.return(null);
  const skipped = settings.get("csv.skip.lines");
  const separatorCode = settings.get("csv.separator.char");
  const lines = head.split(/\r\n?|\n/).slice(skipped);
  const named = /^"?sep=(.)"?$/i.exec(lines[0] ?? "")?.[1];
  if (named !== undefined) return [named, skipped + 1];
  if (separatorCode > 0) return [String.fromCharCode(separatorCode), skipped];
  // Quoted cells are blanked out, because they may have any delimiter and line breaks.
  const [first = ""] = lines
    .join("\n")
    .replace(/"[^"]*"/g, "_")
    .trimStart()
    .split("\n");
  const found = [",", ";", "\t", "|"].filter((each) => first.includes(each));
  if (found.length > 1) throw new Error(`the delimiter may be any of ${JSON.stringify(found)}; set csv.separator.char`);
  return [found[0] ?? ",", skipped];
}

/**
 * Translates the settings into options of the CSV parser. A `quoteMark` of null turns quoting off.
 * `csv.null.field.indicator` says which empty cells become null: the quoted ones, the unquoted ones, both or neither.
 */
function parserOptions(settings: CsvSettings, delimiter: string, quoteMark: string | null): Options {
  const nulls = settings.get("csv.null.field.indicator").toUpperCase();
  const isEmptyNull = (isQuoted: boolean): boolean =>
    nulls === "BOTH" || nulls === (isQuoted ? "EMPTY_QUOTES" : "EMPTY_SEPARATORS");
  return {
    delimiter,
    record_delimiter: ["\r\n", "\n", "\r"],
    max_record_size: rowCharsMax,
    relax_column_count: true,
    ltrim: delimiter.trim() !== "",
    quote: quoteMark ?? false,
    escape: String.fromCharCode(settings.get("csv.escape.char") || settings.get("csv.quote.char")),
    cast: nulls === "NEITHER" ? false : (cell, { quoting }) => (cell === "" && isEmptyNull(quoting) ? null : cell),
  };
}

type Cells = readonly (string | null)[];

const layoutHint = "correct the file, or set csv.skip.lines if a title precedes the table";

/**
 * Yields the rows of a CSV file, and skips empty ones. The columns get their names from the header, or else from
 * `value.schema`, or else from their numbers.
 */
export async function* csvRows(path: string, settings: CsvSettings): AsyncGenerator<Row> {
  const [delimiter, skipped] = await layoutOf(path, settings);
  const quoteMark = settings.get("csv.ignore.quotations") ? null : String.fromCharCode(settings.get("csv.quote.char"));
  const options = parserOptions(settings, delimiter, quoteMark);
  const parser = parse({ ...options, from_line: skipped + 1, relax_quotes: true, raw: true });
  const source = Readable.from(textOf(path, settings.get("file.charset")));
  // `pipe` passes on neither errors nor an early end.
  source.on("error", (error) => parser.destroy(error));
  parser.on("close", () => source.destroy());
  source.pipe(parser);
  const schemaFields = parseSchema(settings.get("value.schema"))?.fields?.map(({ name }) => name);
  const mayHaveOpenQuote = (cell: string | null): boolean =>
    quoteMark !== null && cell?.startsWith(quoteMark) === true && /[\r\n]/.test(cell);
  let names: readonly string[] | undefined;
  for await (const { raw, record: cells } of parser as AsyncIterable<{ raw: string; record: Cells }>) {
    // A quotation mark that is never closed would swallow the following rows, so a suspicious row is parsed strictly.
    if (cells.some(mayHaveOpenQuote)) checkQuotes(raw, options);
    if (cells.every((cell) => !cell?.trim())) continue;
    if (names === undefined && settings.get("csv.first.row.as.header")) {
      names = headerNames(cells, schemaFields, settings.get("csv.case.sensitive.field.names"));
      continue;
    }
    names ??= schemaFields ?? cells.map((_, at) => `column${String(at + 1).padStart(2, "0")}`);
    yield rowOf(cells, names);
  }
}

/**
 * Returns the names in a header row. Unless case counts, they are spelled as in the schema. Throws if a name occurs
 * twice, or none is in the schema.
 */
function headerNames(cells: Cells, schemaFields: readonly string[] | undefined, isCaseSensitive: boolean): string[] {
  const names = cells.map((cell) => {
    const name = cell?.trim() ?? "";
    if (isCaseSensitive || schemaFields?.includes(name)) return name;
    return schemaFields?.find((field) => field.toLowerCase() === name.toLowerCase()) ?? name;
  });
  const twice = names.find((name, at) => name !== "" && names.indexOf(name) < at);
  if (twice !== undefined) throw new Error(`two columns are named ${twice}; rename one`);
  if (schemaFields && !names.some((name) => schemaFields.includes(name)))
    throw new Error(`the header has no field of value.schema; ${layoutHint}`);
  return names;
}

/** Pairs the cells with their columns' names. Throws if a value has no name, or a named column has no cell. */
function rowOf(cells: Cells, names: readonly string[]): Row {
  const row = new Map<string, string | null>();
  for (const [at, cell] of cells.entries()) {
    const name = names[at];
    if (name) row.set(name, cell);
    else if (cell) throw new Error(`column ${at + 1} has a value and no name; ${layoutHint}`);
  }
  if (names.slice(cells.length).some(Boolean))
    throw new Error(`the row has ${cells.length} cells instead of ${names.length}; ${layoutHint}`);
  return row;
}

/**
 * Throws if a quotation mark in this row was left open by mistake. The file is parsed leniently, so that `"big" box` is
 * kept as text. But then a mark that is never closed silently swallows the following lines into one cell. So a row in
 * which a cell begins with a mark and spans lines is parsed again here, strictly by RFC 4180.
 */
function checkQuotes(row: string, options: Options): void {
  try {
    parseWhole(row, options);
  } catch (cause) {
    if (!(cause instanceof Error) || !/QUOTE/.test((cause as CsvError).code)) throw cause;
    throw new Error("a quotation mark is not closed in its row; correct the file, or set csv.ignore.quotations=true", {
      cause,
    });
  }
}

/** Yields the text of each object. The objects follow each other, or are the elements of an array. */
async function* jsonObjects(path: string, settings: FolderSettings): AsyncGenerator<string> {
  /** The beginning of the present object, from earlier pieces of the file. */
  let objectSoFar = "";
  /** How many objects are open. */
  let depth = 0;
  /** How many arrays are open around the objects. */
  let arrayDepth = 0;
  let isInString = false;
  let isEscaped = false;
  for await (const text of textOf(path, settings.get("file.charset"))) {
    let start = 0;
    for (let at = 0; at < text.length; at++) {
      const char = text[at]!;
      if (isInString) {
        isInString = isEscaped || char !== '"';
        isEscaped = !isEscaped && char === "\\";
      } else if (char === "{") {
        if (depth === 0) start = at;
        depth++;
      } else if (depth === 0) {
        if (!/[\s,[\]]/.test(char))
          throw new Error(`invalid JSON: ${char} is outside of an object; write an object for each record`);
        arrayDepth += Number(char === "[") - Number(char === "]");
      } else if (char === '"') isInString = true;
      else if (char === "}") {
        depth--;
        if (depth > 0) continue;
        yield objectSoFar + text.slice(start, at + 1);
        objectSoFar = "";
      }
    }
    if (depth > 0) objectSoFar += text.slice(start);
    if (objectSoFar.length > rowCharsMax)
      throw new Error(`an object has more than ${rowCharsMax} characters; split it`);
  }
  if (depth > 0 || arrayDepth !== 0)
    throw new Error("invalid JSON: the file ends too early; set file.minimum.age.ms if it was still being written");
}

/** Yields a row for each object of a JSON file. A value that is not a string becomes its JSON. */
export async function* jsonRows(path: string, settings: FolderSettings): AsyncGenerator<Row> {
  for await (const text of jsonObjects(path, settings)) {
    const fields = Object.entries(parseExactly(text) as object);
    const cellOf = (value: unknown) => (value === null || typeof value === "string" ? value : jsonText(value, null));
    yield new Map(fields.map(([name, value]) => [name, cellOf(value)]));
  }
}
