// Parses queries: WITH, set operations, VALUES, ORDER BY and LIMIT. SELECT itself is in `select.ts`.
import { SqlError } from "../errors.ts";
import { parseExpression } from "./expressions.ts";
import { parseQueryOrExpression } from "./parentheses.ts";
import type { Reader } from "./reader.ts";
import { parseSelect } from "./select.ts";
import { placeOf } from "./token.ts";
import type { ExpressionNode, QueryBody, QueryNode, SelectNode, SortNode, TableNode } from "./tree.ts";

export const startsQuery = (reader: Reader): boolean => reader.isOneOf("SELECT", "WITH", "VALUES", "VALUE", "TABLE");

/** Reads a query to its end, with its ORDER BY and LIMIT. */
export const parseQueryNode = (reader: Reader): QueryNode =>
  reader.nested(() => {
    const start = reader.token;
    const withItems = reader.is("WITH") ? parseWith(reader) : [];
    const query = continueQuery(reader, parseLeaf(reader));
    if (withItems.length === 0) return query;
    const inner = query.with.length > 0 ? wrapped(query) : query;
    return { ...inner, with: withItems, at: placeOf(start, query.at) };
  });

/** Reads the set operations, ORDER BY and LIMIT that follow the query `first`. Returns `first` itself if there are none. */
export function continueQuery(reader: Reader, first: QueryNode): QueryNode {
  const query = parseSetOperations(reader, first, 0);
  const orderBy = reader.takeClause("ORDER", "BY") ? parseSortList(reader) : [];
  const { offset, limit, hasLimit } = parseLimits(reader);
  if (orderBy.length === 0 && !hasLimit) return query;
  const isPlain =
    query.with.length === 0 && query.orderBy.length === 0 && query.offset === null && query.limit === null;
  return { ...(isPlain ? query : wrapped(query)), orderBy, offset, limit };
}

function parseWith(reader: Reader): QueryNode["with"] {
  reader.expect("WITH");
  const recursive = reader.token;
  const isRecursive = reader.take("RECURSIVE");
  const items: QueryNode["with"][number][] = [];
  do {
    const name = reader.name();
    const columns = reader.is("(") ? parseNameList(reader) : null;
    reader.expect("AS");
    reader.expect("(");
    const query = parseQueryNode(reader);
    reader.expect(")");
    items.push({ name: name.value, columns, query, at: placeOf(name.at, query.at) });
  } while (reader.take(","));
  if (isRecursive && items.some(({ name, query }) => readsTable(query, name))) {
    reader.later(
      new SqlError(
        "plan",
        "A query in WITH cannot read itself: recursion is not supported.",
        placeOf(recursive, recursive),
      ),
    );
  }
  return items;
}

/** Whether a table of this name is read anywhere in the query. */
function readsTable(part: unknown, name: string): boolean {
  if (typeof part !== "object" || part === null) return false;
  if (
    "kind" in part &&
    part.kind === "tableName" &&
    "path" in part &&
    Array.isArray(part.path) &&
    part.path.length === 1 &&
    part.path[0] === name
  )
    return true;
  return Object.values(part).some((child) => readsTable(child, name));
}

export function parseNameList(reader: Reader): string[] {
  reader.expect("(");
  const names = [reader.name().value];
  while (reader.take(",")) names.push(reader.name().value);
  reader.expect(")");
  return names;
}

function parseLeaf(reader: Reader): QueryNode {
  const start = reader.token;
  if (reader.is("(")) {
    reader.next();
    const query = parseQueryNode(reader);
    reader.expect(")");
    return query;
  }
  const body = reader.isOneOf("VALUES", "VALUE")
    ? parseValues(reader)
    : reader.is("TABLE")
      ? parseTableQuery(reader)
      : parseSelect(reader);
  return plainQuery(body, reader.placeFrom(start));
}

export const plainQuery = (body: QueryBody, at: QueryNode["at"]): QueryNode => ({
  with: [],
  body,
  orderBy: [],
  offset: null,
  limit: null,
  at,
});

function parseValues(reader: Reader): QueryBody {
  const start = reader.next();
  const rows = [parseRow(reader)];
  while (reader.is(",")) {
    const row = reader.decide(2, () => {
      reader.next();
      return parseRow(reader);
    });
    rows.push(row);
  }
  return { kind: "values", rows, at: reader.placeFrom(start) };
}

/** Reads a row of VALUES. The grammar allows DEFAULT in it, but columns have no default values, so DEFAULT is refused in the end. */
function parseRow(reader: Reader): readonly ExpressionNode[] {
  if (reader.take("ROW") || reader.is("(")) return parseRowList(reader);
  return [parseExpression(reader)];
}

/** Reads `TABLE t`, which is short for `SELECT * FROM t`. */
function parseTableQuery(reader: Reader): QueryBody {
  const start = reader.next();
  const first = reader.name();
  const path = [first.value];
  while (reader.take(".")) path.push(reader.name().value);
  const at = reader.placeFrom(first.at);
  return selectAll({ kind: "tableName", path, hints: [], asOf: null, at }, reader.placeFrom(start));
}

export const selectAll = (from: TableNode | null, at: QueryNode["at"]): SelectNode => ({
  kind: "select",
  hints: [],
  isDistinct: false,
  items: [{ value: { kind: "star", path: [], at }, alias: null, at }],
  from,
  where: null,
  groupBy: null,
  having: null,
  windows: [],
  qualify: null,
  at,
});

/** Makes `SELECT * FROM (query)`, which can have an ORDER BY and a LIMIT besides those of the query. */
const wrapped = (query: QueryNode): QueryNode =>
  plainQuery(selectAll({ kind: "subquery", query, isLateral: false, at: query.at }, query.at), query.at);

const setLevels: Record<string, number> = { UNION: 1, EXCEPT: 1, MINUS: 1, INTERSECT: 2 };

/** INTERSECT binds more strongly than UNION and EXCEPT. Operations of the same level are applied from left to right. */
function parseSetOperations(reader: Reader, first: QueryNode, above: number): QueryNode {
  let left = first;
  for (;;) {
    const token = reader.token;
    if (!reader.isOneOf("UNION", "INTERSECT", "EXCEPT", "MINUS")) return left;
    const level = setLevels[token.key]!;
    if (level <= above) return left;
    if (token.key === "MINUS") reader.refuse("MINUS is not Flink's word. Write EXCEPT.", token);
    reader.next();
    const all = reader.isOneOf("ALL", "DISTINCT") && reader.next().key === "ALL";
    if (!reader.is("(") && !startsQuery(reader)) reader.misfit();
    const right = parseSetOperations(reader, parseLeaf(reader), level);
    const operation = token.key as "UNION" | "INTERSECT" | "EXCEPT";
    const at = placeOf(left.at, right.at);
    left = plainQuery({ kind: "set", operation, all, left, right, at }, at);
  }
}

function parseRowList(reader: Reader): ExpressionNode[] {
  const values: ExpressionNode[] = [];
  reader.expect("(");
  do {
    const { token } = reader;
    if (reader.take("DEFAULT")) {
      const at = placeOf(token, token);
      reader.later(new SqlError("validate", "Columns have no default values. Write NULL, or omit the column.", at));
      values.push({ kind: "null", at });
    } else {
      values.push(parseQueryOrExpression(reader));
    }
  } while (reader.take(","));
  reader.expect(")");
  return values;
}

export function parseSortList(reader: Reader): SortNode[] {
  const items = [parseSort(reader)];
  while (reader.take(",")) items.push(parseSort(reader));
  return items;
}

export function parseSort(reader: Reader): SortNode {
  const value = parseExpression(reader);
  const isDescending = reader.isOneOf("ASC", "DESC") && reader.next().key === "DESC";
  const nullsFirst = reader.take("NULLS") ? reader.expectOneOf("FIRST", "LAST") === "FIRST" : null;
  return { value, isDescending, nullsFirst };
}

/** Reads `LIMIT n OFFSET m`, or `OFFSET m ROWS FETCH NEXT n ROWS ONLY`. LIMIT ALL is no limit. */
function parseLimits(reader: Reader) {
  let offset: ExpressionNode | null = null;
  let limit: ExpressionNode | null = null;
  const start = reader.token;
  if (reader.take("LIMIT")) {
    if (!reader.take("ALL")) limit = parseCount(reader);
    if (reader.is(","))
      reader.refuse("Flink SQL has no 'LIMIT start, count'. Write LIMIT count OFFSET start.", reader.token);
    if (reader.is("OFFSET")) offset = parseOffset(reader);
  } else {
    if (reader.is("OFFSET")) offset = parseOffset(reader);
    if (offset !== null && reader.is("LIMIT")) reader.refuse("LIMIT stands before OFFSET.", reader.token);
    if (reader.take("FETCH")) {
      reader.expectOneOf("FIRST", "NEXT");
      limit = parseCount(reader);
      reader.expectOneOf("ROW", "ROWS");
      reader.expect("ONLY");
    }
  }
  return { offset, limit, hasLimit: reader.token !== start };
}

function parseOffset(reader: Reader): ExpressionNode {
  reader.expect("OFFSET");
  const offset = parseCount(reader);
  if (reader.isOneOf("ROW", "ROWS")) reader.next();
  return offset;
}

function parseCount(reader: Reader): ExpressionNode {
  if (reader.token.kind !== "number" && reader.token.key !== "?") {
    reader.as("a number", () => reader.misfit());
  }
  return parseExpression(reader, { above: Number.POSITIVE_INFINITY });
}
