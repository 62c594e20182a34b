// The form in which the connector for a database hands over its tables and their rows to the code that makes records of them.
import type { Schema } from "@blumfeld/connect";

export interface TableId {
  /** The schema in PostgreSQL, the database in MySQL and MariaDB. */
  readonly namespace: string;
  readonly name: string;
}

/** The table's name as settings, signals and transaction metadata write it, such as `public.orders`. */
export function tableText({ name, namespace }: TableId): string {
  return `${namespace}.${name}`;
}

/**
 * How the values of a column appear in records. The types that all databases have are in `types/`. If a database sends the values in another form, its
 * connector adapts such a type with `readAs`.
 */
export interface ValueType<Value = unknown> {
  /** The schema of the values. `Column` has their default, and says whether null is allowed. */
  readonly schema: Schema;
  /** Converts a value of a row to the record's value. Never called for NULL. */
  convert(value: Value): unknown;
  /** Another type for the changes with a value that `convert` refuses. `isNeeded` also gets NULL and `unavailable`. */
  readonly spare?: { readonly type: ValueType<Value>; isNeeded(value: unknown): boolean };
}

export interface Column {
  readonly name: string;
  readonly type: ValueType;
  readonly isOptional: boolean;
  /** The column's default, converted as its values are. Undefined if the column has none, or one that records cannot show. */
  readonly defaultValue?: unknown;
  /** Whether the column's type is one for text, such as `varchar`. Only such columns can be masked and truncated. */
  readonly isText?: boolean;
  /** The name of the type in the database, in upper case and without what stands in brackets, such as `VARCHAR`. */
  readonly typeName: string;
  /** What stands in the brackets after the type: `varchar(20)` has the length 20, `numeric(8,2)` the length 8 and the scale 2. */
  readonly length?: number;
  readonly scale?: number;
  readonly comment?: string;
  /** Whether records leave the column out, because they cannot show values of its type. Rows have a value for the column all the same. */
  readonly isHidden?: boolean;
}

/**
 * A table with the columns that it has at one moment. After a change of the columns there is a new object, so this object can be the key under which code
 * caches what it has prepared for the table.
 */
export interface Table {
  readonly id: TableId;
  readonly columns: readonly Column[];
  /** The columns that identify a row, in the key's order: those of the primary key, else of a unique index without nulls. Empty if there is neither. */
  readonly keyColumns: readonly string[];
}

/** Whether two states of a table have columns with the same names and types. False if the other state is not known. */
export function hasSameColumns(table: Table, other: Table | undefined): boolean {
  const stringifyColumns = ({ columns }: Table): string =>
    JSON.stringify(columns.map(({ length, name, scale, typeName }) => [name, typeName, length, scale]));
  return other !== undefined && stringifyColumns(table) === stringifyColumns(other);
}

/** Stands in a row for a value that the database has left out of its log because the change did not touch it. */
export const unavailable: unique symbol = Symbol("unavailable");

/** The values of a row, in the order of its table's columns, as each column's `type.convert` takes them. NULL is null. */
export type Row = readonly unknown[];
