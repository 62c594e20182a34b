// Makes the parts of the syntax tree that the Table API needs. These parts have no position in an SQL text, because the program has built them itself.

import { nowhere } from "../../plan/base/expression.ts";
import { call, operator, symbol } from "../../syntax/calls.ts";
import { plainQuery, selectAll } from "../../syntax/queries.ts";
import type { ExpressionNode, PlacedCall, QueryBody, QueryNode, SelectNode, TableNode } from "../../syntax/tree.ts";

export const at = nowhere;

export const nameNode = (...path: readonly string[]): ExpressionNode => ({ kind: "name", path, at });
export const callNode = (name: string, args: readonly ExpressionNode[]): PlacedCall => call(name, args, at);
export const operatorNode = (name: string, args: readonly ExpressionNode[]): PlacedCall => operator(name, args, at);
export const symbolNode = (name: string): ExpressionNode => symbol(name, at);
export const starNode: ExpressionNode = { kind: "star", path: [], at };

/** Turns a plain value of a program into a literal of SQL. A number with a fraction is a DOUBLE, as in Flink's Table API. */
export function literalNode(value: unknown): ExpressionNode {
  if (value === null) return { kind: "null", at };
  switch (typeof value) {
    case "boolean":
      return { kind: "boolean", value, at };
    case "string":
      return { kind: "string", value, at };
    case "bigint":
      return { kind: "number", text: String(value), at };
    case "number": {
      if (!Number.isFinite(value)) throw new TypeError(`${value} is not a valid SQL number`);
      const text = Object.is(value, -0) ? "0" : String(value);
      return { kind: "number", text: Number.isSafeInteger(value) || /e/.test(text) ? text : `${text}e0`, at };
    }
  }
  if (value instanceof Uint8Array) return { kind: "binary", value, at };
  if (value instanceof Date && !Number.isNaN(value.getTime()))
    return callNode("TO_TIMESTAMP_LTZ", [literalNode(value.getTime()), literalNode(3)]);
  if (Array.isArray(value)) return operatorNode("ARRAY", value.map(literalNode));
  if (value instanceof Map) return operatorNode("MAP", [...value].flat().map(literalNode));
  throw new TypeError(`${String(value)} is neither an expression nor a value of SQL`);
}

export const selectNode = (from: TableNode | null, more: Partial<SelectNode> = {}): SelectNode => ({
  ...selectAll(from, at),
  items: [{ value: starNode, alias: null, at }],
  ...more,
});

export const queryNode = (body: QueryBody): QueryNode => plainQuery(body, at);

/** The query as a table in FROM. For `SELECT * FROM x`, this is x itself, otherwise a subquery. */
export function tableNode(query: QueryNode): TableNode {
  const { body } = query;
  const isWhole =
    body.kind === "select" && body.from !== null && body.from.kind !== "join" && isPlain(query) && hasOnlyFrom(body);
  return isWhole ? body.from! : { kind: "subquery", query, isLateral: false, at };
}

/** Whether the query has no ORDER BY, LIMIT or OFFSET. */
export const isPlain = ({ limit, offset, orderBy }: QueryNode): boolean =>
  orderBy.length === 0 && limit === null && offset === null;

const isStar = ({ items }: SelectNode): boolean => items.length === 1 && items[0]!.value === starNode;

/** Whether the query is a `SELECT *` without DISTINCT, GROUP BY or QUALIFY. Further clauses can be added to such a query. */
export const isOpen = (body: QueryBody): body is SelectNode =>
  body.kind === "select" && isStar(body) && !body.isDistinct && body.groupBy === null && body.qualify === null;

const hasOnlyFrom = (body: SelectNode): boolean => isOpen(body) && body.where === null;

/**
 * Returns a SELECT to which a clause can be added. If the query has only FROM and WHERE, this is the query's own SELECT. Otherwise it is a new SELECT that
 * reads from the query.
 */
export const openSelect = (query: QueryNode): SelectNode =>
  isPlain(query) && query.with.length === 0 && isOpen(query.body) ? query.body : selectNode(tableNode(query));

/** Joins conditions with AND. */
export const allNodes = (conditions: readonly ExpressionNode[]): ExpressionNode =>
  conditions.reduce((whole, each) => operatorNode("AND", [whole, each]));
