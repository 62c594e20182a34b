// Hands the rows of one data file to `blum verify`, as cells: values in the form in which they are compared.
import type { Cell, RowsRequest, WriteCell } from "@blumfeld/connect";
import { type Field, type FileColumn, type FileSource, openColumns } from "@blumfeld/iceberg";
import type { CellOf } from "../compare/cells.ts";
import { shortcutOf } from "./copy-cells.ts";

/** The table's column for one of the source. */
export interface Match {
  readonly field: Field;
  readonly cellOf: CellOf;
}

export interface DataFile {
  readonly store: FileSource;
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
  // A shortcut writes a cell straight from the file's bytes, and returns false for a value that it cannot handle.
  const shortcuts = columns.map(
    ({ stored }, at) => stored && shortcutOf(fields[at]!.type, request.columns[at]!.exactSchema, stored),
  );
  // `onRow` gets these two functions, which read the current row. `at` is the index of a requested column.
  let rowInPart = 0;
  const cellAt = (at: number): Cell => {
    const value = columns[at]!.value(rowInPart);
    return value === null ? null : matches[at]!.cellOf(value);
  };
  const writeCellAt: WriteCell = (at, writer) => {
    const shortcut = shortcuts[at];
    if (shortcut) {
      // The offset of the value's bytes is negative for a null.
      const byteOffset = columns[at]!.stored!.starts[rowInPart]!;
      if (byteOffset >= 0 && shortcut(byteOffset, writer)) return;
    }
    writer.cell(cellAt(at));
  };
  const handOverPart = (firstRow: number, rowCount: number): void => {
    for (rowInPart = 0; rowInPart < rowCount; rowInPart++)
      if (deleted[firstRow + rowInPart] !== 1) onRow(cellAt, writeCellAt);
  };
  for await (const { count, start } of parts) {
    signal.throwIfAborted();
    handOverPart(start, count);
  }
  return columns;
}
