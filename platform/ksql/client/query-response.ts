// Reads the response of POST /query while it arrives: one JSON array with an element in each line, or the lines of PRINT.
import { mebibyte } from "@blumfeld/core/base";
import { isJsonArray, isJsonObject, type Json, JsonNumber, parseJson } from "@blumfeld/core/json";
import { KsqlFailure, unexpectedResponse } from "./failure.ts";

export interface QueryColumn {
  readonly name: string;
  /** As in SQL, such as `DECIMAL(4, 2)`. */
  readonly type: string;
  /** Only a pull query on a table marks its key columns. */
  readonly isKey: boolean;
}

export interface QueryRow {
  /** Numbers are `JsonNumber`s with all their digits, and structs and maps are `Map`s. `writeJson` prints them. */
  readonly values: readonly Json[];
  /** Whether the row stands for the deletion of its key. Its other columns are null. */
  readonly isTombstone: boolean;
}

export interface QueryHeader {
  readonly queryId: string;
  readonly columns: readonly QueryColumn[];
}

const lineLengthMax = 128 * mebibyte;

/** Yields the lines that each piece completes, without the empty ones with which a server keeps the connection alive. */
export async function* lineBatches(body: AsyncIterable<Uint8Array>): AsyncGenerator<string[]> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const piece of body) {
    const lines = decoder.decode(piece, { stream: true }).split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    if (rest.length > lineLengthMax) throw new KsqlFailure(`a row is longer than ${lineLengthMax} characters`);
    const filled = lines.filter((line) => line.trim() !== "");
    if (filled.length > 0) yield filled;
  }
  if (rest.trim() !== "") yield [rest];
}

/** Yields the header, and then batches of rows. Throws if the query fails, or if the response ends before its `]`. */
export async function* queryParts(
  url: string,
  batches: AsyncIterable<string[]>,
): AsyncGenerator<QueryHeader | QueryRow[]> {
  let isComplete = false;
  for await (const lines of batches) {
    const rows: QueryRow[] = [];
    for (const line of lines) {
      // Each element is an object, so only the last line of the array ends with `]`.
      isComplete = line.trimEnd().endsWith("]");
      const element = elementOf(url, line);
      const values = member(member(element, "row"), "columns");
      if (isJsonArray(values)) rows.push({ values, isTombstone: member(member(element, "row"), "tombstone") === true });
      const header = member(element, "header");
      const error = member(element, "errorMessage");
      if (header !== null)
        yield { queryId: String(member(header, "queryId")), columns: columnsOf(String(member(header, "schema"))) };
      if (error === null) continue;
      if (rows.length > 0) yield rows;
      const code = member(error, "error_code");
      const errorCode = code instanceof JsonNumber ? Number(code.text) : undefined;
      throw new KsqlFailure(String(member(error, "message") ?? error), { errorCode });
    }
    if (rows.length > 0) yield rows;
  }
  if (!isComplete) throw new KsqlFailure(`${url} has closed the connection before the end of the query`);
}

const member = (json: Json, name: string): Json => (isJsonObject(json) ? (json.get(name) ?? null) : null);

/** Parses the object on one line of the array, without the bracket or comma around it. Null if the line has none. */
function elementOf(url: string, line: string): Json {
  if (/^[\s[\],]*$/.test(line)) return null;
  try {
    return parseJson(line.slice(line.indexOf("{"), line.lastIndexOf("}") + 1));
  } catch {
    throw unexpectedResponse(url, line);
  }
}

/** Reads a schema such as `` `ID` BIGINT KEY, `M` MAP<STRING, DECIMAL(4, 2)> ``. */
export function columnsOf(schema: string): QueryColumn[] {
  // The columns are divided by the commas that are outside of brackets and quotes.
  const texts = [""];
  let depth = 0;
  for (const [part] of schema.matchAll(/`[^`]*`|'[^']*'|[\s\S]/g)) {
    if (part === "<" || part === "(") depth++;
    else if (part === ">" || part === ")") depth--;
    if (part === "," && depth === 0) texts.push("");
    else texts[texts.length - 1] += part;
  }
  return texts.flatMap((text) => {
    const [, name, type, key] =
      /^\s*`((?:[^`]|``)*)` ([\s\S]+?)(?:( PRIMARY KEY| KEY)| HEADERS| HEADER\(.*\))?$/.exec(text) ?? [];
    return name === undefined ? [] : [{ name: name.replaceAll("``", "`"), type: type!, isKey: key !== undefined }];
  });
}
