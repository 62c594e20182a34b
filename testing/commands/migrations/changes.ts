// What a seed does to its database, in terms that each of the databases can carry out.

export type SqlEngine = "postgresql" | "mariadb" | "mysql";
export type Engine = SqlEngine | "mongodb";

/** `large` is a string that PostgreSQL stores outside of its row, and leaves out of an update that does not change it. */
export type ColumnType =
  "int" | "bigint" | "short" | "long" | "large" | "cents" | "fine" | "double" | "boolean" | "date" | "timestamp";

/** Every value is the text of its literal. */
export interface Value {
  readonly type: ColumnType;
  readonly text: string | null;
}
export type Values = Readonly<Record<string, Value>>;

export interface Column {
  readonly name: string;
  readonly type: ColumnType;
  readonly isRequired: boolean;
  /** `now`: the time at which the row is written. */
  readonly default: Value | "now" | null;
}

/** Each table also has the columns `id`, `code` and `part`, of which its key consists. */
export interface Definition {
  readonly columns: readonly Column[];
  readonly key: readonly string[];
  /** The values of `part` that have a partition. Empty if the table is not partitioned. */
  readonly parts: readonly number[];
  /** Only PostgreSQL has the choice. */
  readonly logsOldRows: boolean;
}

export type Change = { readonly table: string } & (
  | { readonly kind: "create"; readonly definition: Definition }
  | { readonly kind: "insert"; readonly rows: readonly Values[] }
  | { readonly kind: "update"; readonly ids: readonly number[]; readonly values: Values }
  | { readonly kind: "delete"; readonly ids: readonly number[] }
  | { readonly kind: "move"; readonly id: number; readonly newId: number }
  | { readonly kind: "add column"; readonly column: Column }
  | { readonly kind: "drop column"; readonly name: string }
  | { readonly kind: "rename column"; readonly name: string; readonly newName: string }
  | { readonly kind: "retype"; readonly from: ColumnType; readonly column: Column }
  | { readonly kind: "set default" | "allow null"; readonly column: Column }
  | { readonly kind: "change key" | "add key"; readonly key: readonly string[] }
  | { readonly kind: "truncate" | "drop" | "drop key" }
  | { readonly kind: "rename"; readonly newName: string; readonly replaces: boolean }
  | { readonly kind: "add partition" | "drop partition" | "truncate partition"; readonly part: number }
  | { readonly kind: "attach partition"; readonly part: number; readonly rows: readonly Values[] }
);

/**
 * The worst that a table has met in a round, and so what its copies may be afterwards.
 *
 *   none        equal, without a notice
 *   migration   the same in the mode `auto`; otherwise equal, or with a notice
 *   damage      equal, or with a notice
 */
export type Harm = "none" | "migration" | "damage";

export const tableNames = ["t1", "t2", "t3", "t4", "t5"];
/** The application's own tables, which the random changes leave alone. That of the visits has no key. */
export const accountsTable = "t0";
export const visitsTable = "visits";
export const accountCount = 400;

export const isString = (type: ColumnType): boolean => type === "short" || type === "long" || type === "large";

export const codeOf = (id: number): string => `k${id}`;
