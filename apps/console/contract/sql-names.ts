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
  /** Empty for Flink SQL, which would have to read each topic to find them. */
  readonly columns: readonly string[];
}
