// The definition of a table, as its CREATE and ALTER statements have made it. The fields are those that Debezium stores in its schema history, so that Debezium
// and this connector can read each other's.

export interface TableName {
  readonly database: string;
  readonly name: string;
}

export interface ColumnDefinition {
  readonly name: string;
  /** The type's number in `java.sql.Types`. Only the schema history and the records of schema changes need it. */
  readonly jdbcType: number;
  /** The type in upper case, without its length, such as `INT UNSIGNED`. */
  readonly typeName: string;
  /** The character set of a text column; null for other columns. */
  readonly charsetName: string | null;
  /** The first number in the brackets after the type, such as 20 in `VARCHAR(20)`. */
  readonly length: number | null;
  readonly scale: number | null;
  readonly isOptional: boolean;
  readonly isAutoIncremented: boolean;
  /** The column's default as a text without quotes. Null if the column has none, or if the default is NULL or an expression. */
  readonly defaultValue: string | null;
  /** The values of an ENUM or SET. */
  readonly values: readonly string[];
  readonly comment: string | null;
}

export interface UniqueIndex {
  readonly name: string;
  readonly columns: readonly string[];
}

export interface TableDefinition extends TableName {
  readonly charsetName: string | null;
  /** The columns that identify a row: those of the primary key, else of the first unique index without nulls. */
  readonly keyColumns: readonly string[];
  /**
   * False if the columns in `keyColumns` are those of a unique index. Such a table has no key any more if one of these columns is changed to allow NULL.
   * Undefined if it is not known, because another version or Debezium has written the schema history.
   */
  readonly hasPrimaryKey?: boolean;
  /** The unique indexes beside the primary key. Undefined if there are none, or if the schema history does not say. */
  readonly uniqueIndexes?: readonly UniqueIndex[];
  readonly columns: readonly ColumnDefinition[];
  readonly comment: string | null;
  /** The column that says until when a row is valid, in a table of MariaDB with system versioning. Undefined if the table's definition does not name it. */
  readonly rowEndColumn?: string;
}

/** What an ALTER TABLE does to columns that the two definitions of the table do not show. Names are in lower case. */
export interface ColumnMoves {
  readonly dropped: ReadonlySet<string>;
  /** The new names, as they are written, by the old ones. */
  readonly newNames: ReadonlyMap<string, string>;
  /** The columns that the statement defines with a default other than NULL, which may be an expression. */
  readonly defaulted: ReadonlySet<string>;
  /** The columns that it defines as generated ones. */
  readonly computed: ReadonlySet<string>;
}

export const sameName = (one: string, other: string): boolean => one.toLowerCase() === other.toLowerCase();

/**
 * The server describes a BOOLEAN as TINYINT(1), and only the statement in the binlog says what it was meant to be.
 * Returns `described` with the booleans of `logged`, so that a table's rows have the same types as its changes.
 */
export function withBooleans(described: TableDefinition, logged: TableDefinition | null): TableDefinition {
  const booleans = logged?.columns.filter(({ typeName }) => /^BOOL/.test(typeName)) ?? [];
  const columns = described.columns.map((column) =>
    column.typeName === "TINYINT" ? (booleans.find(({ name }) => name === column.name) ?? column) : column,
  );
  return { ...described, columns };
}
