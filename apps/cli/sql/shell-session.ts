// What the SQL shell needs from a session, whether its statements run in this process or on a Flink cluster.

export interface ShownColumn {
  readonly name: string;
  /** Whether the column has numbers, which are aligned to the right. */
  readonly isNumber: boolean;
  /**
   * Whether the numbers are FLOAT or DOUBLE. A JavaScript number can hold these without rounding. Numbers of other types, such as BIGINT, can have too many
   * digits for that.
   */
  readonly isFloating: boolean;
}

const floatingTypes = new Set(["FLOAT", "DOUBLE"]);
const numberTypes = new Set([...floatingTypes, "TINYINT", "SMALLINT", "INT", "INTEGER", "BIGINT", "DECIMAL"]);

/** `type`: the name of the column's SQL type, without precision. */
export const shownColumn = (name: string, type: string): ShownColumn => ({
  name,
  isNumber: numberTypes.has(type),
  isFloating: floatingTypes.has(type),
});

/** The kinds of changes as Flink prints them: a new row, the old and the new row of an update, and a deleted row. */
export type ShownKind = "+I" | "-U" | "+U" | "-D";

export interface ShownRow {
  readonly kind: ShownKind;
  readonly cells: readonly (string | null)[];
}

/** A part of a statement's result. A long result comes in several parts. */
export interface ShownPage {
  readonly columns: readonly ShownColumn[];
  readonly isQuery: boolean;
  /** Whether later rows of the result can change or delete earlier ones. */
  readonly hasChanges: boolean;
  /** Whether the statement has a result to show. If false, it only reports success. */
  readonly hasContent: boolean;
  readonly jobId: string | null;
  /** What the user should know of the statement. Missing: nothing. */
  readonly warnings?: readonly string[];
  readonly rows: readonly ShownRow[];
}

/** Rows that a job has left out for one reason, for example because they were late, or values that it has changed because they did not fit their column. */
export interface ShownDrop {
  readonly what: "rows" | "values";
  readonly reason: string;
  readonly count: number;
  /** Describes the last dropped row or changed value. Empty if there is no description. */
  readonly sample: string;
}

export interface ShellSession {
  /**
   * Runs one statement. The statement ends when its result is complete, or when the caller stops reading the result.
   * `hasJsonCells`: each cell is the JSON text of its value.
   */
  run(statement: string, hasJsonCells?: boolean): AsyncIterable<ShownPage>;
  /**
   * Waits for the jobs that run in this process and would end with it, but no longer than until the signal aborts. If a
   * job fails, rejects with what `failureOf` returns.
   */
  finish(signal: AbortSignal, failureOf: (statement: string, error: unknown) => unknown): Promise<void>;
  /** Whether statements now run in batch mode. Missing: it is not known. */
  isBatch?(): boolean;
  /** Returns the rows that the jobs in this process have dropped, and the values that they have changed, since the last call. */
  takeDropped(): readonly ShownDrop[];
  /** The topics of SQL's keyed tables that the session has read. Missing: the session warns of their jobs itself. */
  keyedTopics?(): readonly string[];
  /** How many jobs that write into tables run in this process, and would end with it. */
  writingJobCount(): number;
  close(): Promise<void>;
}
