// Reads the rows of CSV and JSON files as streams.
import { createReadStream } from "node:fs";
import { Readable } from "node:stream";
import { TextDecoder } from "node:util";
import { parseExactly } from "@blumfeld/connect/data";
import { type CsvError, type Options, parse } from "csv-parse";
import { parse as parseWhole } from "csv-parse/sync";
import { jsonText } from "../base/json.ts";
import { type Row, schemaIn } from "./schemas.ts";
import type { CsvSettings, FolderSettings } from "./settings.ts";

const rowCharsMax = 16 * 1024 * 1024;
const byteOrderMarks: Record<string, string> = { fffe: "utf-16le", feff: "utf-16be", efbb: "utf-8" };

async function* textOf(path: string, charset: string): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  const decode = (bytes?: Buffer): string => {
    try {
      return decoder?.decode(bytes, { stream: bytes !== undefined }) ?? "";
    } catch (cause) {
      throw new Error(`the file is not in ${decoder!.encoding}; set file.charset, for example to windows-1252`, {
        cause,
      });
    }
  };
  for await (const bytes of createReadStream(path) as AsyncIterable<Buffer>) {
    decoder ??= new TextDecoder(byteOrderMarks[bytes.toString("hex", 0, 2)] ?? charset, { fatal: true });
    const text = decode(bytes);
    if (text.includes("\0"))
      throw new Error("the file has NUL characters; save it as text, or set file.charset to UTF-16LE");
    yield text;
  }
  yield decode();
}

/** The delimiter, and how many lines precede the table. Excel may name the delimiter in a line `sep=;`. */
async function layoutOf(path: string, settings: CsvSettings): Promise<[delimiter: string, skipped: number]> {
  const texts = textOf(path, settings.get("file.charset"));
  const head: string = (await texts.next()).value;
  await texts.return(null);
  const [skipped, code] = [settings.get("csv.skip.lines"), settings.get("csv.separator.char")];
  const lines = head.split(/\r\n?|\n/).slice(skipped);
  const named = /^"?sep=(.)"?$/i.exec(lines[0] ?? "")?.[1];
  if (named !== undefined) return [named, skipped + 1];
  if (code > 0) return [String.fromCharCode(code), skipped];
  const [first = ""] = lines
    .join("\n")
    .replace(/"[^"]*"/g, "_")
    .trimStart()
    .split("\n");
  const found = [",", ";", "\t", "|"].filter((each) => first.includes(each));
  if (found.length > 1) throw new Error(`the delimiter may be any of ${JSON.stringify(found)}; set csv.separator.char`);
  return [found[0] ?? ",", skipped];
}

export async function* csvRows(path: string, settings: CsvSettings): AsyncGenerator<Row> {
  const [delimiter, skipped] = await layoutOf(path, settings);
  const quote = settings.get("csv.quote.char");
  const nulls = settings.get("csv.null.field.indicator").toUpperCase();
  const mark = settings.get("csv.ignore.quotations") ? null : String.fromCharCode(quote);
  const options: Options = {
    delimiter,
    record_delimiter: ["\r\n", "\n", "\r"],
    max_record_size: rowCharsMax,
    relax_column_count: true,
    ltrim: delimiter.trim() !== "",
    quote: mark ?? false,
    escape: String.fromCharCode(settings.get("csv.escape.char") || quote),
    cast:
      nulls !== "NEITHER" &&
      ((cell, { quoting }) => (cell === "" && nulls !== (quoting ? "EMPTY_SEPARATORS" : "EMPTY_QUOTES") ? null : cell)),
  };
  const parser = parse({ ...options, from_line: skipped + 1, relax_quotes: true, raw: true });
  const source = Readable.from(textOf(path, settings.get("file.charset")));
  source.on("error", (error) => parser.destroy(error)).pipe(parser.on("close", () => source.destroy()));
  const known = schemaIn(settings.get("value.schema"))?.fields?.map(({ name }) => name);
  const spelled = (name: string): string =>
    settings.get("csv.case.sensitive.field.names") || known?.includes(name)
      ? name
      : (known?.find((each) => each.toLowerCase() === name.toLowerCase()) ?? name);
  const hint = "correct the file, or set csv.skip.lines if a title precedes the table";
  let names: string[] | undefined;
  for await (const { raw, record: cells } of parser as AsyncIterable<{ raw: string; record: (string | null)[] }>) {
    if (mark !== null && cells.some((cell) => cell?.startsWith(mark) && /[\r\n]/.test(cell))) checkQuotes(raw, options);
    if (cells.every((cell) => !cell?.trim())) continue;
    if (names === undefined && settings.get("csv.first.row.as.header")) {
      names = cells.map((cell) => spelled(cell?.trim() ?? ""));
      const twice = names.find((name, at, all) => name !== "" && all.indexOf(name) < at);
      if (twice !== undefined) throw new Error(`two columns are named ${twice}; rename one`);
      if (known && !names.some((name) => known.includes(name)))
        throw new Error(`the header has no field of value.schema; ${hint}`);
      continue;
    }
    names ??= known ?? cells.map((_, at) => `column${String(at + 1).padStart(2, "0")}`);
    const row = new Map<string, string | null>();
    for (const [at, cell] of cells.entries()) {
      if (names[at]) row.set(names[at], cell);
      else if (cell) throw new Error(`column ${at + 1} has a value and no name; ${hint}`);
    }
    if (names.slice(cells.length).some(Boolean))
      throw new Error(`the row has ${cells.length} cells instead of ${names.length}; ${hint}`);
    yield row;
  }
}

/**
 * A stray quotation mark, as in `"big" box`, is kept as text. But one that is not closed in its line takes the rows up
 * to the next mark for its cell. So a row with such a cell must follow RFC 4180.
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
  let [open, depth, arrays, isInString, isEscaped] = ["", 0, 0, false, false];
  for await (const text of textOf(path, settings.get("file.charset"))) {
    let start = 0;
    for (let at = 0; at < text.length; at++) {
      const char = text[at]!;
      if (isInString) {
        isInString = isEscaped || char !== '"';
        isEscaped = !isEscaped && char === "\\";
      } else if (char === "{") {
        if (depth++ === 0) start = at;
      } else if (depth === 0) {
        if (!/[\s,[\]]/.test(char))
          throw new Error(`invalid JSON: ${char} is outside of an object; write an object for each record`);
        arrays += Number(char === "[") - Number(char === "]");
      } else if (char === '"') isInString = true;
      else if (char === "}" && --depth === 0) {
        yield open + text.slice(start, at + 1);
        open = "";
      }
    }
    if (depth > 0) open += text.slice(start);
    if (open.length > rowCharsMax) throw new Error(`an object has more than ${rowCharsMax} characters; split it`);
  }
  if (depth > 0 || arrays !== 0)
    throw new Error("invalid JSON: the file ends too early; set file.minimum.age.ms if it was still being written");
}

export async function* jsonRows(path: string, settings: FolderSettings): AsyncGenerator<Row> {
  for await (const text of jsonObjects(path, settings)) {
    const fields = Object.entries(parseExactly(text) as object);
    yield new Map(
      fields.map(([name, value]) => [
        name,
        value === null || typeof value === "string" ? value : jsonText(value, null),
      ]),
    );
  }
}
