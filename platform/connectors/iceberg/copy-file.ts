// Hands the rows of one data file to `blum verify`.
import type { Cell, RowsRequest, WriteCell } from "@blumfeld/connect";
import { type Field, type FileColumn, openColumns, type Store } from "@blumfeld/iceberg";
import type { CellOf } from "../compare/cells.ts";
import { shortcutOf } from "./copy-cells.ts";

/** The table's column for one of the source. */
export interface Match {
  readonly field: Field;
  readonly cellOf: CellOf;
}

export interface DataFile {
  readonly store: Store;
  readonly file: Parameters<typeof openColumns>[1];
  /** A 1 for each row that is deleted. */
  readonly deleted: Uint8Array;
  /** In the order of the request's columns. */
  readonly matches: readonly Match[];
}

/**
 * Calls the request's `onRow` for each row of the file that is not deleted. Resolves with the file's columns. Pass them
 * as `former` with the next file, which then reuses their memory.
 */
export async function readFile(
  { deleted, file, matches, store }: DataFile,
  request: RowsRequest,
  former: readonly FileColumn[] = [],
): Promise<readonly FileColumn[]> {
  const { onRow, signal } = request;
  const fields = matches.map(({ field }) => field);
  const { columns, parts } = await openColumns(store, file, { type: "struct", fields }, former);
  // A cell is a value in the form that is compared. A shortcut writes it straight from the file's bytes, and returns
  // false for a value that it cannot handle. A negative `start` below means a null, or that there is no shortcut.
  const shortcuts = columns.map(
    ({ stored }, at) => stored && shortcutOf(fields[at]!.type, request.columns[at]!.exactSchema, stored),
  );
  // These functions run for each cell. `at` is the position of a requested column, and all lists have an entry for it.
  let row = 0;
  const cell = (at: number): Cell => {
    const value = columns[at]!.value(row);
    return value === null ? null : matches[at]!.cellOf(value);
  };
  const write: WriteCell = (at, writer) => {
    const shortcut = shortcuts[at] ?? null;
    const start = shortcut === null ? -1 : columns[at]!.stored!.starts[row]!;
    if (start < 0 || !shortcut!(start, writer)) writer.cell(cell(at));
  };
  // `cell` and `write` read the variable `row`, which this loop sets. `start` is the part's first row in the file.
  const handOver = (start: number, count: number): void => {
    for (row = 0; row < count; row++) if (deleted[start + row] !== 1) onRow(cell, write);
  };
  for await (const { count, start } of parts) {
    signal.throwIfAborted();
    handOver(start, count);
  }
  return columns;
}
