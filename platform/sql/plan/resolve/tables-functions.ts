// Resolves process table functions, which are functions of the user that take whole tables: `f(r => TABLE t PARTITION BY a, on_time => DESCRIPTOR(ts), i =>
// 1)`.

import { SqlError } from "../../errors.ts";
import { type Scope, typeExpression } from "../../expressions/index.ts";
import type { ExpressionNode, PlacedCall } from "../../syntax/tree.ts";
import { notNull } from "../../types/index.ts";
import { type PlanColumn, withUniqueNames } from "../base/column.ts";
import type { LogicalNode } from "../logical/node.ts";
import { describedColumn, type TableArgument, tableArgument } from "./arguments.ts";
import type { Environment } from "./environment.ts";

const valueIn = (arg: ExpressionNode): ExpressionNode => (arg.kind === "named" ? arg.value : arg);

/**
 * Resolves a call of a function that takes whole tables (a process table function in Flink). Returns null if none of the arguments is a table: the call then
 * means another kind of function.
 */
export function resolveTablesFunction(call: PlacedCall, scope: Scope, environment: Environment): LogicalNode | null {
  const args = call.args.map(valueIn);
  const tables = args.filter(({ kind }) => kind === "table").map((arg) => tableArgument(arg, environment));
  if (tables.length === 0) return null;
  const times = args.find(({ kind }) => kind === "descriptor") ?? null;
  const values = args.filter(({ kind }) => kind !== "table" && kind !== "descriptor");
  const found = environment.context.functions.tables(
    call,
    tables.map(({ node }) => node.columns),
    values.map((arg) => typeExpression(arg, scope)),
  );
  if (found === null) throw new SqlError("validate", `there is no function ${call.path.join(".")} of tables`, call.at);
  const timeColumns = times === null ? null : tables.map(({ node }) => describedColumn(times, node));
  return {
    kind: "process",
    name: call.path.join("."),
    inputs: tables.map(({ node }) => node),
    partitionBy: tables.map(({ partitionBy }) => partitionBy),
    timeColumns,
    create: found.create,
    hasChanges: found.hasChanges ?? false,
    columns: withUniqueNames([
      ...tables.flatMap(partitionColumns),
      ...found.columns,
      ...(timeColumns === null ? [] : [rowtimeOf(tables[0]!.node.columns[timeColumns[0]!]!)]),
    ]),
  };
}

const rowtimeOf = (column: PlanColumn): PlanColumn => ({ ...column, name: "rowtime", type: notNull(column.type) });

const partitionColumns = ({ node, partitionBy }: TableArgument): readonly PlanColumn[] =>
  partitionBy.map((index) => ({ ...node.columns[index]!, time: null }));
