// The ways to show a statement's result while its rows come in: as lines of JSON, as a table that changes, as a table that grows, or as text.
import { csvCell } from "@blumfeld/operations/records/csv-cell";
import type { CliIo } from "@blumfeld/terminal/io";
import { plainText } from "@blumfeld/terminal/plain-text";
import { LiveTable, type ScreenSize } from "./live-table.ts";
import { jsonLine, tableLines, typedJsonWriter } from "./result-text.ts";
import type { ShownPage, ShownRow } from "./shell-session.ts";

export interface ShowOptions {
  readonly json: boolean;
  /** Whether values are printed with JSON's own types. */
  readonly hasJsonCells?: boolean;
  /** Whether results are printed as CSV. */
  readonly csv?: boolean;
  readonly now: () => number;
  readonly screenSize: () => ScreenSize;
  /** A query's values are cut to this width. */
  readonly cellWidthMax?: number | undefined;
}

/** A terminal that does not know its size reports 0. */
export const screenSize = (): ScreenSize => ({
  columns: process.stdout.columns || 80,
  rows: process.stdout.rows || 24,
});

export interface ResultView {
  add(rows: readonly ShownRow[]): void;
  /** Called when the statement has ended, has failed, or was stopped. */
  end(): void;
}

/** Chooses the view for the result that begins with the page `first`. */
export function resultView(io: CliIo, first: ShownPage, options: ShowOptions, startedMs: number): ResultView {
  const { columns, hasChanges, hasContent, isQuery } = first;
  if (!hasContent) return eachRow(() => {});
  if (options.hasJsonCells === true) {
    const write = typedJsonWriter(columns, hasChanges);
    return eachRow((row) => io.out(`${write(row)}\n`));
  }
  if (options.csv === true) return csvTable(io, first);
  if (options.json) return eachRow((row) => io.out(`${jsonLine(columns, row, hasChanges)}\n`));
  if (isQuery && io.isTerminal) return new LiveTable(columns, { ...options, startedMs, out: (text) => io.out(text) });
  // EXPLAIN and SHOW CREATE answer with one text of several lines, in a column of this name.
  if (!isQuery && columns.length === 1 && columns[0]!.name === "result")
    return eachRow(({ cells }) => io.out(`${plainText(cells[0] ?? "", { lines: true }).trimEnd()}\n`));
  return growingTable(io, first, options);
}

const eachRow = (show: (row: ShownRow) => void): ResultView => ({
  add(rows) {
    for (const row of rows) show(row);
  },
  end() {},
});

/** NULL is an empty cell. A result whose rows can change begins with the kind of each change. */
function csvTable(io: CliIo, { columns, hasChanges }: ShownPage): ResultView {
  const print = (kind: string, cells: readonly (string | null)[]): void => {
    const line = [...(hasChanges ? [kind] : []), ...cells].map((cell) => csvCell(cell ?? "")).join(",");
    // Readers skip an empty line, which would be a row with one empty cell.
    io.out(`${io.isTerminal ? plainText(line, { lines: true }) : line || '""'}\n`);
  };
  print(
    "op",
    columns.map(({ name }) => name),
  );
  return eachRow(({ cells, kind }) => print(kind, cells));
}

/** The head waits for the first rows, so that it is as wide as they are. */
function growingTable(
  io: CliIo,
  { columns, hasChanges, isQuery }: ShownPage,
  { cellWidthMax }: ShowOptions,
): ResultView {
  const widths: number[] = [];
  let withHead = true;
  const print = (rows: readonly ShownRow[]): void => {
    const options = { withKinds: hasChanges, widths, withHead, isUncut: !isQuery, cellWidthMax };
    io.out(`${tableLines(columns, rows, options).join("\n")}\n`);
    withHead = false;
  };
  return {
    add(rows) {
      if (rows.length > 0) print(rows);
    },
    end() {
      if (withHead) print([]);
    },
  };
}
