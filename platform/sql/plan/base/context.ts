// What the planner needs from the session: its tables, functions and settings, and what their connectors can do.

import type { TableLookup } from "../../catalog/table.ts";
import type { Abilities, ConnectedTable } from "../../connectors/connector.ts";
import type { AggregateCall, RunContext, Scope, TypedExpression, UserFunction } from "../../expressions/index.ts";
import type { LookUpRows, ProcessFunction } from "../../operators/index.ts";
import type { PlacedCall } from "../../syntax/tree.ts";
import type { Row } from "../../values/value.ts";
import type { PlanColumn } from "./column.ts";
import type { PlanSettings } from "./settings.ts";

/** A table function that a query calls: it makes any number of rows from its arguments. */
export interface TableFunction {
  readonly columns: readonly PlanColumn[];
  /** The arguments of the call, converted to the types that the function takes. */
  readonly args: readonly TypedExpression[];
  readonly rowsOf: (args: Row) => Iterable<Row>;
  /** For an asynchronous function: computes the rows. It is called instead of `rowsOf`. */
  readonly later?: RowsLater;
}

export type RowsLater = (args: Row) => Promise<readonly Row[]>;

/** What Flink calls a process table function: it works on whole tables, and has state and timers for each partition. */
export interface TablesFunction {
  /**
   * The columns that the function itself sends. In the result of the call, the columns of PARTITION BY come before them. If the call has the argument
   * `on_time`, the column `rowtime` comes after them.
   */
  readonly columns: readonly PlanColumn[];
  readonly create: () => ProcessFunction;
  /** Whether the function also withdraws rows that it has sent. Default: false. */
  readonly hasChanges?: boolean;
}

/** Finds the functions of the user and of the catalogs. Each method returns null if there is no such function with the name in the call. */
export interface UserFunctions {
  scalar(call: PlacedCall, isBuiltIn: boolean): UserFunction | null;
  aggregate(call: PlacedCall, scope: Scope): AggregateCall | null;
  /** Finds a table function. `args` are the call's arguments that are values, and not tables. */
  table(call: PlacedCall, args: readonly TypedExpression[]): TableFunction | null;
  /**
   * Finds a process table function, which is a function with whole tables as arguments. `tables` has the columns of each argument that is a table. `args` are
   * the arguments that are values.
   */
  tables(
    call: PlacedCall,
    tables: readonly (readonly PlanColumn[])[],
    args: readonly TypedExpression[],
  ): TablesFunction | null;
}

export interface PlanContext {
  readonly tables: TableLookup;
  /** What the connector of a table can do. Throws an SqlError for wrong options. */
  readonly abilities: (table: ConnectedTable) => Abilities;
  readonly functions: UserFunctions;
  readonly settings: PlanSettings;
  /** The clock, the time zone and so on for constant expressions, which are computed when a query is planned. */
  readonly constants: RunContext;
}

/**
 * Makes the function with which a lookup join asks a table for the rows that have certain values in the columns `key`. The rows that it finds consist of the
 * columns `columns`.
 */
export type OpenLookUp = (table: ConnectedTable, key: readonly number[], columns: readonly number[]) => LookUpRows;
