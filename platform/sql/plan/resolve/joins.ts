// Resolves JOIN in all its forms: with ON, USING and NATURAL, with subqueries and functions that depend on the left side, and with FOR SYSTEM_TIME AS OF.
import { type Place, SqlError } from "../../errors.ts";
import { type Scope, type TypedExpression, typeExpression } from "../../expressions/index.ts";
import type { ExpressionNode, TableNode } from "../../syntax/tree.ts";
import { callFunction, conjunctsOf } from "../base/expression.ts";
import { makeFilter, makeJoin, nullableColumns } from "../logical/make.ts";
import type { JoinKind, LogicalNode } from "../logical/node.ts";
import { decorrelate } from "./decorrelate.ts";
import type { Environment } from "./environment.ts";
import { fromInner } from "./outer-columns.ts";
import { Columns, type VisibleColumn } from "./scope.ts";
import { namedByAlias, resolveTableFunction } from "./table-functions.ts";
import { type From, placedAt } from "./visible.ts";

type JoinTable = Extract<TableNode, { kind: "join" }>;

const kinds: Readonly<Record<JoinTable["type"], JoinKind>> = {
  INNER: "inner",
  CROSS: "inner",
  COMMA: "inner",
  LEFT: "left",
  RIGHT: "right",
  FULL: "full",
};

/** The time of FOR SYSTEM_TIME AS OF. A processing time is the same on both sides, so the right table's is taken too. */
function timeOfJoin(asOf: ExpressionNode, left: From, right: From, scope: Scope): TypedExpression {
  const name = asOf.kind === "name" && asOf.path.length === 1 ? asOf.path[0] : undefined;
  const isOfRight =
    !left.visible.some((column) => column.name === name) &&
    right.node.columns.some((column) => column.name === name && column.time === "processing");
  return isOfRight ? callFunction("PROCTIME", [], asOf.at) : typeExpression(asOf, scope);
}

export function resolveJoin(table: JoinTable, environment: Environment): From {
  refuseAsOf(table.left);
  const left = environment.resolveTable(table.left, environment);
  refuseRepeatedName(table);
  const type = kinds[table.type];
  const inner = withoutAlias(table.right);
  if (inner.kind === "function" || inner.kind === "unnest") return joinFunction(table, inner, left, environment);
  const leftColumns = new Columns(left.visible, environment.outer);
  const isLateral = inner.kind === "subquery" && inner.isLateral;
  const right = environment.resolveTable(table.right, isLateral ? { ...environment, outer: leftColumns } : environment);
  const { conditions, node: rightNode } = decorrelate(right.node, table.at);
  const start = left.node.columns.length;
  const asOf = inner.kind === "tableName" ? inner.asOf : null;
  const plain = makeJoin(
    type,
    left.node,
    rightNode,
    conditions.map((condition) => fromInner(condition, (index) => start + index)),
    {
      asOf: asOf === null ? null : timeOfJoin(asOf, left, right, scopeOf(leftColumns, environment)),
      ttlMs: [ttlOf(left, environment), ttlOf(right, environment)],
      lookUp: hintOf(right, environment.lookUps),
    },
  );
  if (asOf !== null && type !== "inner" && type !== "left")
    throw new SqlError("validate", "FOR SYSTEM_TIME AS OF can only follow JOIN and LEFT JOIN", table.at);
  const both: readonly [VisibleColumn[], VisibleColumn[]] = [
    placedAt(left.visible, plain, 0),
    placedAt(right.visible, plain, start),
  ];
  const shared = sharedNames(table, both);
  if (shared.length > 0) return joinShared(plain, both, shared, table.at);
  const visible = both.flat();
  // The condition of ON can use the columns of both sides.
  const columns = new Columns(visible, environment.outer);
  const on = table.on === null ? [] : conjunctsOf(typeCondition(table.on, scopeOf(columns, environment)));
  return { node: { ...plain, conditions: [...plain.conditions, ...on] }, visible };
}

/** The names by which a query refers to the tables in this part of FROM. */
function namesIn(table: TableNode): readonly string[] {
  if (table.kind === "join") return [...namesIn(table.left), ...namesIn(table.right)];
  if (table.kind === "alias") return [table.name];
  return table.kind === "tableName" ? [table.path.join(".")] : [];
}

function refuseRepeatedName({ left, right }: JoinTable): void {
  const taken = namesIn(left);
  const name = namesIn(right).find((each) => taken.includes(each));
  if (name !== undefined)
    throw new SqlError("validate", `two tables in FROM are named ${name}: give one another name with AS`, right.at);
}

function withoutAlias(table: TableNode): TableNode {
  return table.kind === "alias" ? withoutAlias(table.table) : table;
}

/** Refuses FOR SYSTEM_TIME AS OF for this table. Only the right side of a join can have it. */
export function refuseAsOf(table: TableNode): void {
  const inner = withoutAlias(table);
  if (inner.kind === "tableName" && inner.asOf !== null)
    throw new SqlError(
      "validate",
      "FOR SYSTEM_TIME AS OF stands after the table that is joined: FROM a JOIN b FOR SYSTEM_TIME AS OF a.time ON …",
      inner.asOf.at,
    );
}

const ttlOf = (side: From, { ttls }: Environment): number | null => hintOf(side, ttls);

/** Finds what a hint says of the table that is one side of a join. */
function hintOf<Hint>({ visible }: From, hints: ReadonlyMap<string, Hint>): Hint | null {
  const name = visible[0]?.table?.at(-1);
  return name === undefined ? null : (hints.get(name) ?? null);
}

const scopeOf = (columns: Columns, { context }: Environment): Scope => ({
  planned: () => null,
  column: (path, at) => columns.get(path, at),
  function: (call, isBuiltIn = false) => context.functions.scalar(call, isBuiltIn),
});

function typeCondition(node: ExpressionNode, scope: Scope): TypedExpression {
  const typed = typeExpression(node, scope);
  if (typed.type.kind === "BOOLEAN") return typed;
  throw new SqlError("validate", "the condition of a join is true or false, and this is neither", node.at);
}

/** The names of the columns by which USING joins, or for NATURAL the names that both sides have. */
function sharedNames(
  { isNatural, using, at }: JoinTable,
  [left, right]: readonly [readonly VisibleColumn[], readonly VisibleColumn[]],
): readonly string[] {
  const hasName = (side: readonly VisibleColumn[], name: string): boolean =>
    side.some((column) => column.name === name && !column.isShared);
  if (isNatural) return left.filter(({ isShared, name }) => !isShared && hasName(right, name)).map(({ name }) => name);
  const missing = using?.find((name) => !hasName(left, name) || !hasName(right, name));
  if (missing !== undefined) throw new SqlError("validate", `USING (${missing}): not both tables have this column`, at);
  return using ?? [];
}

function joinShared(
  join: Extract<LogicalNode, { kind: "join" }>,
  [left, right]: readonly [readonly VisibleColumn[], readonly VisibleColumn[]],
  names: readonly string[],
  at: Place,
): From {
  const find = (side: readonly VisibleColumn[], name: string): TypedExpression =>
    side.find((column) => column.name === name && !column.isShared)!.value;
  const pairs = names.map((name) => [find(left, name), find(right, name)] as const);
  const one = names.map((name, index): VisibleColumn => {
    const [leftValue, rightValue] = pairs[index]!;
    const value =
      join.type === "full"
        ? callFunction("COALESCE", [leftValue, rightValue], at)
        : join.type === "right"
          ? rightValue
          : leftValue;
    return { table: null, name, value, isShared: false };
  });
  const rest = [...left, ...right].map((column) =>
    names.includes(column.name) ? { ...column, isShared: true } : column,
  );
  const equal = pairs.map((pair) => callFunction("=", pair, at));
  return { node: { ...join, conditions: [...join.conditions, ...equal] }, visible: [...one, ...rest] };
}

/** Resolves a join with UNNEST or a table function. The function is called for each row of the left side, and returns the rows that are joined with it. */
function joinFunction(
  table: JoinTable,
  inner: Extract<TableNode, { kind: "function" | "unnest" }>,
  left: From,
  environment: Environment,
): From {
  const type = kinds[table.type];
  if (type !== "inner" && type !== "left")
    throw new SqlError("plan", "a function of the left side can only follow JOIN and LEFT JOIN", table.at);
  const made = resolveTableFunction(inner, left.node, new Columns(left.visible, environment.outer), environment);
  const start = left.node.columns.length;
  const { node } = made;
  const names = table.right.kind === "alias" ? table.right.columns : null;
  const alias = table.right.kind === "alias" ? [table.right.name] : null;
  const added = type === "left" ? nullableColumns(node.columns.slice(start)) : node.columns.slice(start);
  if (names !== null && names.length !== added.length)
    throw new SqlError(
      "validate",
      `${alias![0]} has ${added.length} columns, and ${names.length} names are given`,
      table.right.at,
    );
  const own = added.map(
    ({ name, type: columnType }, index): VisibleColumn => ({
      table: alias,
      name: names?.[index] ?? name,
      value: { kind: "column", index: start + index, type: columnType },
      isShared: false,
    }),
  );
  const visible = [...left.visible, ...namedByAlias(table.right, own)];
  const on =
    table.on === null
      ? []
      : conjunctsOf(typeCondition(table.on, scopeOf(new Columns(visible, environment.outer), environment)));
  if (node.kind !== "correlate") return { node: makeFilter(node, on), visible };
  const columns = [...left.node.columns, ...added];
  return { node: { ...node, keepsAll: type === "left", conditions: on, columns }, visible };
}
