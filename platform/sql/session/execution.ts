// A statement that was started, with its result. The shell and the gateway both take the rows as they come.
import type { RowKind } from "../operators/index.ts";
import type { Row } from "../values/value.ts";
import type { ResultColumn } from "./result.ts";

export interface ResultChange {
  readonly kind: RowKind;
  readonly row: Row;
}

export interface Execution {
  readonly columns: readonly ResultColumn[];
  /** Whether the rows are those of a query, which a job computes. */
  readonly isQuery: boolean;
  /** Whether the query may later change or withdraw rows that it has returned. */
  readonly hasChanges: boolean;
  /** Whether the result has rows to show. False: it only says that the statement has succeeded. */
  readonly hasContent: boolean;
  /** The job of a query or of INSERT; null for other statements. */
  readonly jobId: string | null;
  /** What the user should know of the query or INSERT, such as that its state grows without end. Missing: nothing. */
  readonly warnings?: readonly string[];
  /**
   * Returns the next rows, `countMax` at most. Waits for them for `waitMs` at most, and then returns an empty list. Returns null when all rows were taken, and
   * rejects if the job has failed.
   */
  take(countMax: number, waitMs: number): Promise<readonly ResultChange[] | null>;
  /** Ends the job of a query that still runs. */
  close(): Promise<void>;
}

/** Runs the statements of one user, one after the other. */
export interface StatementRunner {
  /** Runs a statement. @throws SqlError if the statement is refused. */
  execute(text: string): Promise<Execution>;
  /** The settings of the session. */
  readonly settings: ReadonlyMap<string, string>;
  /** The words and names that could complete the unfinished statement `text` at `position`. */
  complete(text: string, position: number): readonly string[];
  close(): Promise<void>;
}
