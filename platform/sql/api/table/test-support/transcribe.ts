// Builds a parsed SQL query once more with the Table API, for tests that compare both. Returns null if the query has something that the Table API does not
// have.
import type { ExpressionNode, QueryNode, SelectNode, TableNode } from "../../../syntax/tree.ts";
import { ExpressionBuilder } from "../expression.ts";
import type { JoinedTable } from "../joined-table.ts";
import { queryNode, selectNode } from "../nodes.ts";
import type { TableScope } from "../scope.ts";
import { Table } from "../table.ts";
import { Cumulate, Session, Slide, Tumble, type Window } from "../windows.ts";

// biome-ignore lint/suspicious/noExplicitAny: the tests have queries of all types.
type Any = any;
type Rename = (path: readonly string[]) => readonly string[];

class Missing extends Error {}

function missing(what: string): never {
  throw new Missing(what);
}

export function transcribed(query: QueryNode, scope: TableScope): Table<Any> | null {
  try {
    return ofQuery(query, scope);
  } catch (error) {
    if (error instanceof Missing) return null;
    throw error;
  }
}

/** Returns the expression with its column names changed by `rename`. */
function renamed<Node>(node: Node, rename: Rename): Node {
  if (typeof node !== "object" || node === null || node instanceof Uint8Array) return node;
  if (Array.isArray(node)) return node.map((each) => renamed(each, rename)) as Node;
  if ("kind" in node && node.kind === "query") return missing("a query in an expression");
  if ("kind" in node && node.kind === "name") return { ...node, path: rename((node as Any).path) };
  return Object.fromEntries(Object.entries(node).map(([name, each]) => [name, renamed(each, rename)])) as Node;
}

const expression = (node: ExpressionNode, rename: Rename): Any => new ExpressionBuilder(renamed(node, rename));

function ofQuery(query: QueryNode, scope: TableScope): Table<Any> {
  const { body, limit, offset, orderBy } = query;
  if (query.with.length > 0 || body.kind === "values") missing(body.kind);
  let table = body.kind === "select" ? ofSelect(body, scope) : ofSet(body, scope);
  if (orderBy.length > 0) {
    if (orderBy.some(({ value }) => value.kind !== "name" || value.path.length > 1)) missing("ORDER BY an expression");
    const sorts = orderBy.map(({ isDescending, nullsFirst, value }) => {
      const key = expression(value, (path) => path);
      const nulls = nullsFirst === null ? undefined : nullsFirst ? "nullsFirst" : "nullsLast";
      return isDescending ? key.desc(nulls) : key.asc(nulls);
    });
    const names = table.columns.map(({ name }) => name);
    if (orderBy.some(({ value }) => !names.includes((value as Any).path[0]))) missing("ORDER BY another column");
    table = table.orderBy(() => sorts);
  }
  if (offset !== null) table = table.offset(Number((offset as Any).text));
  return limit === null ? table : table.fetch(Number((limit as Any).text));
}

function ofSet(
  { all, left, operation, right }: Extract<QueryNode["body"], { kind: "set" }>,
  scope: TableScope,
): Table<Any> {
  const names = { UNION: "union", INTERSECT: "intersect", EXCEPT: "minus" } as const;
  const method = `${names[operation]}${all ? "All" : ""}` as "union" | "unionAll";
  return ofQuery(left, scope)[method](ofQuery(right, scope));
}

const intervalOf = (node: ExpressionNode | undefined): Any => new ExpressionBuilder(node!);

function windowOf(name: string, time: string, sizes: readonly ExpressionNode[]): Window<string> {
  const [one, other] = sizes.map(intervalOf);
  if (sizes.some(({ kind }) => kind !== "interval")) missing("an offset");
  if (name === "TUMBLE" && sizes.length === 1) return Tumble.over(one).on(time);
  if (name === "HOP" && sizes.length === 2) return Slide.over(other).every(one).on(time);
  if (name === "CUMULATE" && sizes.length === 2) return Cumulate.over(other).every(one).on(time);
  if (name === "SESSION" && sizes.length === 1) return Session.withGap(one).on(time);
  return missing(name);
}

interface Source {
  readonly table: Table<Any> | JoinedTable<Any>;
  /** Changes the path of a column as SQL writes it, such as `t.a`, into the one that the Table API uses. */
  readonly rename: Rename;
}

function ofTable(node: TableNode, scope: TableScope): Table<Any> {
  switch (node.kind) {
    case "tableName": {
      if (node.hints.length > 0) missing("a hint");
      return new Table(scope, queryNode(selectNode({ ...node, asOf: null })));
    }
    case "subquery":
      return node.isLateral ? missing("LATERAL") : ofQuery(node.query, scope);
    case "alias":
      return node.columns === null ? ofTable(node.table, scope) : missing("names of columns");
    case "function": {
      const [data, time, ...sizes] = node.call.args;
      if (data?.kind !== "table" || time?.kind !== "descriptor" || data.partitionBy !== null)
        return missing("a function");
      const window = windowOf(node.call.path[0]!, time.columns[0]![0]!, sizes);
      return ofTable(data.table, scope).withWindow(window as never) as Table<Any>;
    }
    default:
      return missing(node.kind);
  }
}

const nameOf = (node: TableNode): string | null =>
  node.kind === "alias" ? node.name : node.kind === "tableName" ? node.path.at(-1)! : null;

const asOfOf = (node: TableNode): ExpressionNode | null =>
  node.kind === "alias" ? asOfOf(node.table) : node.kind === "tableName" ? node.asOf : null;

function ofFrom(node: TableNode, scope: TableScope): Source {
  if (node.kind !== "join") {
    const name = nameOf(node);
    return {
      table: ofTable(node, scope),
      rename: (path) => (path.length > 1 && path[0] === name ? path.slice(1) : path),
    };
  }
  if (node.isNatural || node.using !== null || node.on === null) missing("a join without ON");
  const method = { INNER: "join", LEFT: "leftOuterJoin", RIGHT: "rightOuterJoin", FULL: "fullOuterJoin" }[
    node.type as "INNER"
  ];
  if (method === undefined || node.left.kind === "join") missing("several joins");
  const names = [node.left, node.right].map(nameOf);
  const sides = [node.left, node.right].map((side) => ofTable(side, scope));
  const plain = sides.map((side) =>
    side.query.body.kind === "select" && side.query.body.from?.kind === "tableName"
      ? side.query.body.from.path.at(-1)!
      : null,
  );
  const isOwn = (index: number): boolean =>
    plain[index] !== null && sides[index]!.toString() === `SELECT * FROM \`${plain[index]}\``;
  const first = isOwn(0) ? plain[0]! : "t1";
  const aliases = [first, isOwn(1) && plain[1] !== first ? plain[1]! : "t2"];
  const rename: Rename = (path) => {
    if (path.length > 1 && names.includes(path[0]!)) return [aliases[names.indexOf(path[0]!)]!, ...path.slice(1)];
    return path;
  };
  const asOf = asOfOf(node.right);
  const options = asOf === null ? {} : { asOf: () => expression(asOf, rename) };
  const table = (sides[0] as Any)[method!](sides[1], () => expression(node.on!, rename), options);
  return { table, rename };
}

function ofSelect(select: SelectNode, scope: TableScope): Table<Any> {
  const { from, groupBy, having, hints, isDistinct, items, qualify, where, windows } = select;
  if (from === null || having !== null || hints.length > 0 || qualify !== null || windows.length > 0)
    missing("a clause");
  const source = ofFrom(from!, scope);
  const { rename } = source;
  let table = source.table as Table<Any>;
  if (where !== null) table = table.where(() => expression(where, rename));
  const isStar = items.length === 1 && items[0]!.value.kind === "star" && items[0]!.value.path.length === 0;
  const names = items.map(
    ({ alias, value }, index) => alias ?? (value.kind === "name" ? value.path.at(-1)! : `EXPR$${index}`),
  );
  if (!isStar && (items.some(({ value }) => value.kind === "star") || new Set(names).size < names.length)) missing("*");
  const selection = () =>
    Object.fromEntries(items.map(({ value }, index) => [names[index], expression(value, rename)]));
  if (isStar && !("columns" in table)) missing("* of a join");
  if (groupBy !== null) {
    if (!("groupBy" in table) || groupBy.some(({ kind }) => kind !== "value")) missing("grouping sets");
    const keys = groupBy.map((group) => (group as Any).value as ExpressionNode);
    table = (grouped(table, keys, rename) as Any).select(selection);
  } else if (!isStar) table = table.select(selection) as Table<Any>;
  return isDistinct ? table.distinct() : table;
}

function grouped(table: Table<Any>, keys: readonly ExpressionNode[], rename: Rename): unknown {
  const window = keys.find((key) => key.kind === "call" && ["TUMBLE", "HOP", "SESSION"].includes(key.path[0]!)) as Any;
  const others = keys.filter((key) => key !== window);
  if (window === undefined || others.some(({ kind }) => kind !== "name"))
    return table.groupBy(() => keys.map((key) => expression(key, rename)));
  const [time, ...sizes] = renamed(window.args, rename) as readonly Any[];
  const made = windowOf(window.path[0], time.path.at(-1), sizes).as("w");
  const names = others.map((key) => (renamed(key, rename) as Any).path.at(-1) as string);
  return table.window(made as never).groupBy("w", ...names);
}
