// GET api/sql-names: the tables, columns and functions that the SQL editor lists and completes.

/** The answer of `GET api/sql-names?dialect=`: what statements can name. */
export interface SqlNames {
  readonly sources: readonly SqlSource[];
  readonly functions: readonly string[];
}

export interface SqlSource {
  /** As a statement has to write it, with backquotes if it needs them. The same holds for the columns. */
  readonly name: string;
  readonly kind: "stream" | "table";
  /** Flink SQL has to read a topic to find them. So they are empty unless the request names this source as `table`. */
  readonly columns: readonly string[];
}
