// Resolves the names of a query and checks how its clauses fit together. Push, pull and persistent queries share this.
import { refusal } from "../../base/errors.ts";
import { expressionText } from "../../syntax/text.ts";
import { type Expression, type ExpressionOf, nodesOf, type Query } from "../../syntax/tree.ts";
import type { PlanEnvironment } from "../base/environment.ts";
import { columnNode, type Slot } from "../base/layout.ts";
import { type CheckedJoin, checkJoins, type KeyAliases, sourceKey } from "./joins.ts";
import { checkDistinct } from "./keys.ts";
import { NameGenerator, NameResolver, sourcesOf } from "./names.ts";
import { type Selected, selectedOf } from "./select.ts";

/** In all expressions, each column has the alias of its source. */
export interface Analysis extends Pick<Query, "window" | "emit" | "at"> {
  readonly names: NameResolver;
  readonly joins: readonly CheckedJoin[];
  readonly where: Expression | null;
  /** Null if the query has no PARTITION BY. Empty for PARTITION BY NULL. */
  readonly partitionBy: readonly Expression[] | null;
  /** Null if the query does not aggregate. Empty if it aggregates all rows as one group. */
  readonly groupBy: readonly Expression[] | null;
  readonly having: Expression | null;
  readonly select: readonly Selected[];
  /** The key of the result: for each of its columns, the expressions by which SELECT may name it. */
  readonly key: KeyAliases;
}

/**
 * Resolves a query's sources and columns, checks its joins and clauses, and works out the key of its result. Throws an
 * SqlError if the query is refused.
 */
export function analyze(
  query: Query,
  environment: PlanEnvironment,
  { isPersistent }: { readonly isPersistent: boolean },
): Analysis {
  const sources = sourcesOf(query, environment.catalog);
  const joins = checkJoins(query, sources, environment);
  const { key: joinedKey, synthetic } = joinKeyOf(joins, new NameResolver(sources));
  const names = new NameResolver(sources, synthetic, query.window !== null);
  /** Qualifies an expression of a clause that allows neither aggregates nor table functions. */
  const scalarIn = (clause: string) => (expression: Expression) => {
    checkCalls(expression, clause, environment, []);
    return names.qualified(expression, clause);
  };
  const where = query.where && scalarIn("WHERE")(query.where);
  const partitionBy = partitionByOf(query.partitionBy.map(scalarIn("PARTITION BY")), names);
  const grouped = query.groupBy.map(scalarIn("GROUP BY"));
  checkDistinct("GROUP BY", grouped);
  const select = selectedOf(query.select, { names, partitionBy, isPersistent, environment });
  const having = query.having && names.qualified(query.having, "HAVING");
  const hasAggregate = ({ expression }: Selected) => callsIn(expression, "aggregate", environment).length > 0;
  const groupBy = grouped.length > 0 || select.some(hasAggregate) ? grouped : null;
  checkClauses(query, groupBy !== null);
  if (having !== null) checkCalls(having, "HAVING", environment, ["aggregate"]);
  if (groupBy !== null)
    for (const { expression } of select) checkCalls(expression, "a query with aggregates", environment, ["aggregate"]);
  // GROUP BY or PARTITION BY gives the result a new key, whose columns are that clause's expressions.
  const key = (groupBy ?? partitionBy)?.map((expression) => [expression]) ?? joinedKey;
  return {
    names,
    joins,
    where,
    partitionBy,
    groupBy,
    having,
    select,
    key,
    window: query.window,
    emit: query.emit,
    at: query.at,
  };
}

/**
 * Returns the key of a query's rows after its joins: for each key column, the source columns that have its value. Where
 * there is none, as after a FULL JOIN, a column named like ROWKEY is made up, and is also listed in `synthetic`.
 */
function joinKeyOf(joins: readonly CheckedJoin[], { sources }: NameResolver): { key: KeyAliases; synthetic: Slot[] } {
  const last = joins.at(-1);
  if (last === undefined) return { key: sourceKey(sources[0]!), synthetic: [] };
  const generator = new NameGenerator(sources);
  const synthetic: Slot[] = [];
  const key = last.key.map((aliases, index) => {
    const columns = aliases.filter(({ kind }) => kind === "column");
    if (columns.length > 0) return columns;
    const slot = { source: null, name: generator.like("ROWKEY"), type: last.pairs[index]!.type };
    synthetic.push(slot);
    return [columnNode(slot, last.at)];
  });
  return { key, synthetic };
}

/** Checks the expressions of PARTITION BY. Returns null without the clause, and an empty list for PARTITION BY NULL. */
function partitionByOf(keys: readonly Expression[], { sources }: NameResolver): readonly Expression[] | null {
  if (keys.length === 0) return null;
  const { at } = keys[0]!;
  if (sources[0]!.source.type === "TABLE")
    throw refusal("PARTITION BY works only on streams. Use GROUP BY to give a table another key.", at);
  checkDistinct("PARTITION BY", keys);
  if (!keys.some((key) => key.kind === "literal" && key.value === null)) return keys;
  if (keys.length > 1) throw refusal("PARTITION BY NULL removes the key, so NULL must be its only expression.", at);
  return [];
}

/** Refuses the clauses that cannot be combined. `aggregates` says whether the query groups its rows. */
function checkClauses({ at, emit, having, partitionBy, window }: Query, aggregates: boolean): void {
  if (emit === "FINAL" && window === null)
    throw refusal("EMIT FINAL sends the result of each window once. Add WINDOW, or write EMIT CHANGES.", at);
  if (aggregates && partitionBy.length > 0)
    throw refusal("GROUP BY and PARTITION BY both choose the key. Remove one of them.", partitionBy[0]!.at);
  if (aggregates) return;
  if (window !== null) throw refusal("WINDOW groups rows. Add GROUP BY and an aggregate, or remove WINDOW.", window.at);
  if (having !== null) throw refusal("HAVING filters groups. Add GROUP BY, or write WHERE.", having.at);
}

type CallKind = "aggregate" | "table";

/** The calls of aggregate or table functions in an expression, the outer ones first. */
const callsIn = (expression: Expression, kind: CallKind, { functions }: PlanEnvironment) =>
  nodesOf(expression).filter(
    (node): node is ExpressionOf<"call"> => node.kind === "call" && functions.kindOf(node.name) === kind,
  );

/**
 * Throws an SqlError if the expression calls an aggregate function or a table function whose kind is not in `allowed`.
 * `place` says where the expression stands, such as "WHERE", for the message.
 */
export function checkCalls(
  expression: Expression,
  place: string,
  environment: PlanEnvironment,
  allowed: readonly CallKind[],
): void {
  for (const kind of ["aggregate", "table"] as const) {
    // Only the first forbidden call is reported.
    const [call] = allowed.includes(kind) ? [] : callsIn(expression, kind, environment);
    if (call === undefined) continue;
    const nextStep = "Compute it in a query of its own, and read that query's result.";
    throw refusal(`The ${kind} function in ${expressionText(call)} cannot be used in ${place}. ${nextStep}`, call.at);
  }
}

/**
 * For each column of the result's key, returns the positions in SELECT that name it. After a join, several expressions
 * (`aliases`) may have the key's value, such as `A.ID` and `B.ID`. Only the first that is selected counts.
 */
export function selectedKeys({ key, select }: Analysis): number[][] {
  const selected = select.map(({ expression }) => expressionText(expression));
  return key.map((aliases) => {
    const chosen = aliases.map(expressionText).find((alias) => selected.includes(alias));
    return selected.flatMap((text, index) => (text === chosen ? [index] : []));
  });
}
