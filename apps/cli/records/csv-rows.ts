// Reads the rows of a table that a spreadsheet program has saved as text. Removes quotation marks and detects the separator, which depends on the program's
// language.

import { BadCsv, splitLine, UnclosedQuote } from "@blumfeld/sql/csv-line";
import { InputFailure } from "@blumfeld/terminal/records/input-failure";

export interface CsvRow {
  readonly cells: readonly string[];
  /** The number of the row's first line in the file, starting at 1. */
  readonly line: number;
  readonly separator: string;
}

interface CsvSource {
  /** The character between two cells. Undefined: detect it from the first lines. */
  readonly separator?: string | undefined;
  readonly file?: string | undefined;
}

const separators = [",", ";", "\t", "|"];
/** The number of lines used to detect the separator. */
const headLinesMax = 20;
/** If a quoted cell has more lines than this, its closing quotation mark is missing. */
const rowLinesMax = 1000;

/** Yields the rows of a table. `lines`: the lines of the file in UTF-8, without their line ends. Throws an InputFailure if they are not a valid table. */
export async function* csvRows(lines: AsyncIterable<Buffer>, source: CsvSource): AsyncGenerator<CsvRow> {
  let separator = source.separator || null;
  let line = 0;
  let waiting: string[] = [];
  let text = "";
  let from = 1;
  const rowOf = (next: string): CsvRow | null => {
    line++;
    // Excel can name the separator in the first line, as in `sep=;`. This line is not a row of the table.
    if (line === 1 && /^"?sep=."?$/i.test(next)) return null;
    if (text === "") from = line;
    const staysOpen = text !== "" && !next.includes('"');
    // Files that were joined into one have a byte order mark wherever one of them began.
    text = text === "" ? next.replace(/^\ufeff/, "") : `${text}\n${next}`;
    const cells = staysOpen ? null : cellsOf(text, separator!, source, from);
    if (cells === null && line - from >= rowLinesMax) throw quotesFailure(source, from);
    if (cells === null) return null;
    text = "";
    return { cells, line: from, separator: separator! };
  };
  function* flushed(): Generator<CsvRow> {
    separator ??= separatorOf(waiting, source);
    const head = waiting;
    waiting = [];
    for (const next of head) {
      const row = rowOf(next);
      if (row !== null) yield row;
    }
  }
  try {
    for await (const bytes of lines) {
      waiting.push(bytes.toString());
      if (separator !== null || waiting.length >= headLinesMax) yield* flushed();
    }
  } catch (error) {
    // A line cannot be read. Yield the rows before it, then report the error.
    yield* flushed();
    // Inside a quoted cell, the user has to continue with the first line of the row.
    throw error instanceof InputFailure && text !== "" ? error.at({ line: from }) : error;
  }
  yield* flushed();
  if (text !== "") throw quotesFailure(source, from);
}

/** The cells of one row, or null if its last cell continues in the next line. */
function cellsOf(text: string, delimiter: string, source: CsvSource, line: number): string[] | null {
  const style = {
    delimiter,
    quote: '"',
    escape: null,
    hasComments: false,
    isTrimmed: false,
    keepsBlanksBeforeQuote: true,
  };
  try {
    const row = splitLine(text, style);
    if (row === null) return [];
    if (row.next === text.length) return row.fields;
  } catch (error) {
    if (error instanceof UnclosedQuote) return null;
    throw error instanceof BadCsv ? quotesFailure(source, line) : error;
  }
  const nextStep = "put the cell in quotation marks, or save the file with one kind of line end";
  throw new InputFailure({ file: source.file, line }, "an unquoted cell contains a line break", nextStep);
}

function quotesFailure({ file }: CsvSource, line: number): InputFailure {
  const nextStep = "write a quotation mark inside a quoted cell twice";
  return new InputFailure({ file, line }, "a quoted cell does not end where the next one begins", nextStep);
}

/** Chooses the separator that splits the most of the first lines into the same number of cells. */
function separatorOf(head: readonly string[], { file }: CsvSource): string {
  const named = /^"?sep=(.)"?$/i.exec(head[0] ?? "")?.[1];
  if (named !== undefined) return named;
  const lines = head.map((line) => line.replace(/"[^"]*"/g, "_"));
  const scores = separators.map((separator) => {
    const counts = lines.map((line) => line.split(separator).length - 1).filter((count) => count > 0);
    return Math.max(0, ...counts.map((count) => counts.filter((other) => other === count).length));
  });
  const best = Math.max(...scores);
  const found = separators.filter((_, at) => scores[at] === best);
  if (best === 0) return ",";
  if (found.length === 1) return withBlank(found[0]!, lines);
  const names = found.map((separator) => (separator === "\t" ? "a tab" : separator)).join(" or ");
  throw new InputFailure(
    { file, line: 1 },
    `the delimiter of the cells may be ${names}`,
    "name it, for example --separator ';'",
  );
}

/**
 * Some programs write a blank after every separator. If this file has such blanks, returns the separator together with the blank, so that the blanks do not
 * become part of the cells.
 */
function withBlank(separator: string, lines: readonly string[]): string {
  const behind = lines.flatMap((line) => line.split(separator).slice(1));
  return separator !== "\t" && behind.every((cell) => cell.startsWith(" ")) ? `${separator} ` : separator;
}
