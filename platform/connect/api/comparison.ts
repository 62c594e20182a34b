// What a source of change records and a sink offer to `blum verify`, which compares a table with its copy. The worker
// calls these beside the running tasks, so they use connections of their own, and change nothing.

import type { LogIdentity } from "@blumfeld/core/model";
import type { Schema } from "../data/schema.ts";
import type { Position } from "./record.ts";

/** A value as a string that is the same for values with the same meaning. Null stands for NULL. */
export type Cell = string | null;

export interface ComparedColumn {
  /** As in the database. */
  readonly name: string;
  /** The name and the schema that the column has in records. */
  readonly field: string;
  readonly schema: Schema;
  /** The schema that would hold every value exactly, whatever the connector's settings make of them. */
  readonly exactSchema: Schema;
  /** Writes a cell of this column for people. */
  show(cell: string): string;
}

/** Takes one cell in any of three forms. The forms of the same cell have the same effect. */
export interface CellWriter {
  cell(cell: Cell): void;
  /** The cell in UTF-8. */
  utf8(bytes: DataView, start: number, end: number): void;
  /** The cell of the number `unscaled` / 10^`scale`. `unscaled` is a safe integer, and `scale` is from 0 to 38. */
  number(unscaled: number, scale: number): void;
}

/** Hands the cell in one of a request's columns to the writer, in the form that takes the least time. */
export type WriteCell = (column: number, writer: CellWriter) => void;

export interface RowsRequest {
  /** The columns of the key come first. */
  readonly columns: readonly ComparedColumn[];
  /** If set, rows with other cells in the first column may be omitted. */
  readonly firstCells?: readonly Cell[];
  /** `cell` converts the value in one of `columns`. It and `write` are valid only during the call. */
  onRow(cell: (column: number) => Cell, write?: WriteCell): void;
  readonly signal: AbortSignal;
}

/** The tables that a source captures. */
export interface CapturedTables {
  readonly tables: readonly CapturedTable[];
  close(): Promise<void>;
}

export interface CapturedTable {
  /** As in the connector's settings, such as `public.orders`. */
  readonly name: string;
  /** Before the connector's transforms. */
  readonly topic: string;
  /** The fields of a record's `source` that name the table. */
  readonly origin: Readonly<Record<string, string>>;
  /** Rejects with the reason if the table cannot be compared. */
  open(): Promise<SourceTable>;
}

export interface SourceTable {
  readonly columns: readonly ComparedColumn[];
  /** The names of the columns that make up the records' key. */
  readonly key: readonly string[];
  /** Why columns cannot be compared, by their names. A reading may add to it. */
  readonly skipped: ReadonlyMap<string, string>;
  readonly rowsEstimate: number | null;
  /** For a collection of documents: the column for a field that only the copy has, where it must be NULL. */
  columnOf?(field: string): ComparedColumn;
  /** Reads each row once. */
  read(request: RowsRequest): Promise<void>;
  /** Resolves with a test of the connector's stored offset: has it passed all changes until a second ago? */
  mark(): Promise<(offset: Position) => boolean>;
  /** Whether the connector's stored offset says that the table is being read again, or waits for that. */
  isReadAgain(offset: Position): boolean;
}

/** A record of a table, with just enough in it to tell where a sink writes it. */
export interface RoutedRecord {
  readonly topic: string;
  readonly value: Readonly<Record<string, unknown>>;
  /** Whether a transform has replaced the envelope of the change with its row. */
  readonly isUnwrapped: boolean;
}

/** The tables that a sink writes. */
export interface SinkCopies {
  /** The copies that get such a record. Throws with the reason if they are not copies of a table. */
  namesOf(record: RoutedRecord): readonly string[];
  open(name: string): Promise<TableCopy>;
}

/** A copy that does not exist has no rows. */
export interface TableCopy {
  /** Why the copy cannot be compared in these columns, by their names. */
  skipped(columns: readonly ComparedColumn[]): Promise<ReadonlyMap<string, string>>;
  read(request: RowsRequest): Promise<void>;
  /** For a copy that can hold documents: the fields of its columns that are neither for these nor in its key. */
  otherFields?(fields: readonly string[]): Promise<readonly string[]>;
  /** For a copy that stores offsets with its rows: the next offset in each partition of a topic. */
  offsets?(topic: LogIdentity & { readonly name: string }): Promise<ReadonlyMap<number, number>>;
  close(): Promise<void>;
}
