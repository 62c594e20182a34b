// Finds the columns that identify a row of a push query on a table. ksqlDB's response does not mark them, but an update
// or a tombstone can only be applied with them.
import type { KsqlClient, QueryColumn } from "@blumfeld/ksql/client";
import { type Expression, expressionText, nameText, type Query, rewritten } from "@blumfeld/ksql/syntax";

/** The indexes of the columns. `none`: rows are only added. `unselected`: the result lacks a part of its table's key. */
export type RowKey = readonly number[] | "none" | "unselected";

export async function rowKeyOf(
  query: Query,
  columns: readonly QueryColumn[],
  client: KsqlClient,
  signal: AbortSignal,
): Promise<RowKey> {
  const { at, emit, from, groupBy, joins, window } = query;
  if (emit !== "CHANGES") return "none";
  const column = (name: string, source: string | null): Expression => ({ kind: "column", source, name, args: [], at });
  const indexOf = (expression: Expression) => selectedIndex(query, columns, expression);
  let indexes = groupBy.map(indexOf);
  let isWindowed = window !== null;
  if (groupBy.length === 0) {
    const described = await client.entity("sourceDescription", `DESCRIBE ${nameText(from.name)}`, signal);
    const { fields, type, windowType } = described.sourceDescription;
    if (type === "STREAM") return "none";
    // In the other joins, the first table's key is null in some rows.
    if (joins.some(({ kind }) => kind !== "INNER" && kind !== "LEFT")) return "unselected";
    const source = joins.length > 0 ? from.alias : null;
    indexes = fields.filter((field) => field.type === "KEY").map(({ name }) => indexOf(column(name, source)));
    isWindowed = Boolean(windowType);
  }
  if (isWindowed) {
    const bounds = ["WINDOWSTART", "WINDOWEND"]
      .map((name) => indexOf(column(name, null)))
      .filter((index) => index >= 0);
    indexes.push(...(bounds.length > 0 ? bounds : [-1]));
  }
  return indexes.length === 0 || indexes.includes(-1) ? "unselected" : indexes;
}

/** The index of the result's column that has this expression, or -1. */
function selectedIndex({ select }: Query, columns: readonly QueryColumn[], wanted: Expression): number {
  const isColumnOf = (node: Expression, other: Expression) =>
    node.kind !== "column" || other.kind !== "column" || !node.source || !other.source || node.source === other.source;
  const textOf = (expression: Expression) =>
    expressionText(rewritten(expression, (node) => (node.kind === "column" ? { ...node, source: null } : null)));
  const index = select.findIndex(
    (item) =>
      item.kind === "expression" && textOf(item.expression) === textOf(wanted) && isColumnOf(item.expression, wanted),
  );
  const stars = select.flatMap(({ kind }, place) => (kind === "expression" ? [] : place));
  if (index >= 0 && stars.every((star) => star > index)) return index;
  if (index >= 0 && stars.every((star) => star < index)) return columns.length - select.length + index;
  if (wanted.kind !== "column" || !select.some(({ kind }) => kind === "all")) return -1;
  // In a join, `*` puts the alias of its source before each name.
  const names = [`${wanted.source}_${wanted.name}`, wanted.name];
  return names.map((name) => columns.findIndex((each) => each.name === name)).find((place) => place >= 0) ?? -1;
}
