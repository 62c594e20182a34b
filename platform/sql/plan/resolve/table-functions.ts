// Resolves functions in FROM: windows such as TUMBLE, UNNEST, functions of the user, TO_CHANGELOG and FROM_CHANGELOG.
import { type Place, SqlError } from "../../errors.ts";
import { type Scope, type TypedExpression, typeExpression } from "../../expressions/index.ts";
import type { ExpressionNode, TableNode } from "../../syntax/tree.ts";
import { intType, notNull, orNull, type SqlType } from "../../types/index.ts";
import type { MapValue, Row, Value } from "../../values/value.ts";
import { type PlanColumn, plainColumn } from "../base/column.ts";
import { nullableColumns } from "../logical/make.ts";
import type { CorrelateNode, LogicalNode } from "../logical/node.ts";
import { resolveChangelogFunction } from "./changelog-functions.ts";
import type { Environment } from "./environment.ts";
import type { Columns, VisibleColumn } from "./scope.ts";
import { resolveTablesFunction } from "./tables-functions.ts";
import { resolveWindowFunction, windowFunctions } from "./window-functions.ts";

/** Joins the rows of `input` with those that the function makes. Its arguments may use the columns of `input`. */
export function resolveTableFunction(
  table: Extract<TableNode, { kind: "function" | "unnest" }>,
  input: LogicalNode,
  columns: Columns,
  environment: Environment,
): { readonly node: LogicalNode } {
  const scope: Scope = {
    planned: () => null,
    column: (path, at) => columns.get(path, at),
    function: (call, isBuiltIn = false) => environment.context.functions.scalar(call, isBuiltIn),
  };
  if (table.kind === "unnest") return { node: unnest(table, input, scope) };
  const { call } = table;
  const name = call.path.at(-1)!.toUpperCase();
  if (call.path.length === 1 && windowFunctions.has(name))
    return { node: alone(resolveWindowFunction(name, call, environment), input, call.at) };
  if (call.path.length === 1 && (name === "TO_CHANGELOG" || name === "FROM_CHANGELOG"))
    return { node: alone(resolveChangelogFunction(name, call, environment), input, call.at) };
  const ofTables = resolveTablesFunction(call, scope, environment);
  if (ofTables !== null) return { node: alone(ofTables, input, call.at) };
  const values = call.args.filter(({ kind }) => kind !== "table" && kind !== "descriptor");
  const found = environment.context.functions.table(
    call,
    values.map((arg) => typeExpression(arg.kind === "named" ? arg.value : arg, scope)),
  );
  if (found === null) throw new SqlError("validate", `there is no table function ${call.path.join(".")}`, call.at);
  const node = correlate(input, call.path.join("."), found.args, nullableColumns(found.columns), found.rowsOf);
  return { node: found.later === undefined ? node : { ...node, later: found.later } };
}

/** If UNNEST or VALUES has only one column, an alias without a list of columns names that column too. */
export function namedByAlias(table: TableNode, columns: readonly VisibleColumn[]): readonly VisibleColumn[] {
  if (table.kind !== "alias" || table.columns !== null || columns.length !== 1) return columns;
  const { table: inner } = table;
  if (inner.kind !== "unnest" && (inner.kind !== "subquery" || inner.query.body.kind !== "values")) return columns;
  return [{ ...columns[0]!, name: table.name, otherName: columns[0]!.name }];
}

/**
 * Throws if FROM names another table before this function. The function gets a whole table as its argument, so it cannot be called for the single rows of
 * another table.
 */
function alone(node: LogicalNode, input: LogicalNode, at: Place): LogicalNode {
  if (input.columns.length === 0 && input.kind === "values") return node;
  throw new SqlError("plan", "a function of a whole table cannot be joined directly: select from it in a query", at);
}

function correlate(
  input: LogicalNode,
  name: string,
  args: readonly TypedExpression[],
  columns: readonly PlanColumn[],
  rowsOf: (args: Row) => Iterable<Row>,
): CorrelateNode {
  return {
    kind: "correlate",
    input,
    name,
    args,
    rowsOf,
    conditions: [],
    keepsAll: false,
    columns: [...input.columns, ...columns],
  };
}

function unnest(table: Extract<TableNode, { kind: "unnest" }>, input: LogicalNode, scope: Scope): LogicalNode {
  const [value, ...more] = table.values;
  if (value === undefined || more.length > 0)
    throw new SqlError("plan", "UNNEST takes one array, map or multiset", table.at);
  const typed = typeExpression(value, scope);
  const { columns, rowsOf } = elementsOf(typed.type, value.at);
  if (!table.withOrdinality) return correlate(input, "UNNEST", [typed], columns, ([list]) => rowsOf(list!));
  const ordinality = plainColumn("ORDINALITY", notNull(intType));
  return correlate(input, "UNNEST", [typed], [...columns, ordinality], function* ([list]) {
    let number = 0;
    for (const row of rowsOf(list!)) yield [...row, ++number];
  });
}

interface Elements {
  readonly columns: readonly PlanColumn[];
  readonly rowsOf: (value: Value) => Iterable<Row>;
}

/**
 * The rows that UNNEST makes of a value with this type. An element that is a ROW gives a column for each of its fields, and any other element gives one column.
 */
function elementsOf(type: SqlType, at: ExpressionNode["at"]): Elements {
  if (type.kind === "ARRAY") {
    const { columns, rowOf } = elementOf(type.element);
    return { columns, rowsOf: (value) => (value as readonly Value[] | null)?.map(rowOf) ?? [] };
  }
  if (type.kind === "MAP")
    return {
      columns: [plainColumn("KEY", type.key), plainColumn("VALUE", type.value)],
      rowsOf: (value) =>
        (value as MapValue | null)?.keys.map((key, index) => [key, (value as MapValue).values[index]!]) ?? [],
    };
  if (type.kind === "MULTISET") {
    const { columns, rowOf } = elementOf(type.element);
    return {
      columns,
      *rowsOf(value) {
        for (const [index, element] of (value as MapValue | null)?.keys.entries() ?? [])
          for (let left = Number((value as MapValue).values[index]); left > 0; left--) yield rowOf(element);
      },
    };
  }
  throw new SqlError("validate", `UNNEST takes an array, a map or a multiset, and not a ${type.kind}`, at);
}

function elementOf(type: SqlType): {
  readonly columns: readonly PlanColumn[];
  readonly rowOf: (element: Value) => Row;
} {
  if (type.kind !== "ROW" && type.kind !== "STRUCTURED")
    return { columns: [plainColumn("EXPR$0", type)], rowOf: (element) => [element] };
  const nulls = type.fields.map(() => null);
  return {
    columns: type.fields.map(({ name, type: fieldType }) =>
      plainColumn(name, type.nullable ? orNull(fieldType) : fieldType),
    ),
    rowOf: (element) => (element as Row | null) ?? nulls,
  };
}

/** Repeats each row of the input as often as `count` says, for INTERSECT ALL and EXCEPT ALL. */
export function repeatRows(input: LogicalNode, count: TypedExpression): LogicalNode {
  return correlate(input, "REPEAT", [count], [], function* ([times]) {
    for (let left = Number(times); left > 0; left--) yield [];
  });
}
