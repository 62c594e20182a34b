// Checks the joins of a query, and finds out by which keys their sides meet.
import { type Place, refusal } from "../../base/errors.ts";
import { isSameType, type SqlType, typeText } from "../../base/types.ts";
import { type KeyWindow, sourceTitle } from "../../catalog/source.ts";
import { typeExpression } from "../../expressions/index.ts";
import { expressionText } from "../../syntax/text.ts";
import { type Expression, type Join, nodesOf, type Query } from "../../syntax/tree.ts";
import { needExtensions, type PlanEnvironment } from "../base/environment.ts";
import { columnNode, scopeOf } from "../base/layout.ts";
import { checkNoMap } from "./keys.ts";
import { keySlots, NameResolver, type QuerySource } from "./names.ts";

/** An equality of ON. `left` belongs to the sources before the JOIN. */
export interface KeyPair {
  readonly left: Expression;
  readonly right: Expression;
  readonly type: SqlType;
}

/** For each column of a key, the expressions that are known to have its value. */
export type KeyAliases = readonly (readonly Expression[])[];

export interface CheckedJoin extends Pick<Join, "kind" | "within" | "at"> {
  readonly sides: "streams" | "streamAndTable" | "tables" | "foreignKey";
  readonly right: QuerySource;
  readonly pairs: readonly KeyPair[];
  /** Whether each side has the key of the join already. */
  readonly isKeyed: { readonly left: boolean; readonly right: boolean };
  /** The key of the result. */
  readonly key: KeyAliases;
}

/**
 * Returns a source's key before any join. For each key column, the only expression that has its value is that column.
 */
export const sourceKey = (source: QuerySource): KeyAliases =>
  keySlots(source).map((slot) => [columnNode(slot, source.at)]);

const isAmong = (aliases: readonly Expression[], expression: Expression): boolean =>
  aliases.some((alias) => expressionText(alias) === expressionText(expression));

/**
 * Checks a query's joins from left to right. For each, it finds the expressions that are compared, whether each side
 * has them as its key already, and the key of the result, which is the left key of the next join. A key lists, for each
 * of its columns, all expressions that are known to have its value (its aliases): after `ON A.ID = B.ID`, both of
 * these.
 */
export function checkJoins(query: Query, sources: readonly QuerySource[], environment: PlanEnvironment): CheckedJoin[] {
  const joins: CheckedJoin[] = [];
  for (const [index, join] of query.joins.entries()) {
    const first = sources[0]!;
    const right = sources[index + 1]!;
    const leftKey = joins.at(-1)?.key ?? sourceKey(first);
    checkWindows(first, right, join.at);
    const writtenPairs = pairsOf(join, new NameResolver(sources.slice(0, index + 2)), environment);
    // If ON compares the whole key of a side, the equalities are put into the order of that key's columns, so that the
    // side can keep its key. `inRightKeyOrder` is null if ON does not compare the right side's key.
    const inRightKeyOrder = inKeyOrder(writtenPairs, sourceKey(right), "right");
    const pairs = inRightKeyOrder ?? inKeyOrder(writtenPairs, leftKey, "left") ?? writtenPairs;
    const isLeftKeyed = pairs.length === leftKey.length && pairs.every(({ left }, at) => isAmong(leftKey[at]!, left));
    const isKeyed = { left: isLeftKeyed, right: inRightKeyOrder !== null };
    const sides = sidesOf(join, first, right, isKeyed, index === 0);
    if (first.source.window !== null && !(isKeyed.left && isKeyed.right))
      throw refusal("Windowed sources can be joined only by their keys. Compare the key columns in ON.", join.on.at);
    // After a FULL JOIN either side may be missing, so no expression is sure to have the key's value. Otherwise both
    // compared expressions have it. So do the aliases from the earlier joins, if the left side keeps its key.
    const aliases = ({ left, right: rightSide }: KeyPair, at: number) =>
      join.kind === "FULL" ? [] : [...(isLeftKeyed && index > 0 ? leftKey[at]! : [left]), rightSide];
    const key = sides === "foreignKey" ? leftKey : pairs.map(aliases);
    joins.push({ kind: join.kind, within: join.within, at: join.at, sides, right, pairs, isKeyed, key });
  }
  return joins;
}

/** Refuses a join of sources whose keys have different kinds of windows. */
function checkWindows(left: QuerySource, right: QuerySource, at: Place): void {
  const kindOf = (window: KeyWindow | null) =>
    window === null ? "no windows" : window.type === "SESSION" ? "sessions" : "time windows";
  const leftWindows = kindOf(left.source.window);
  const rightWindows = kindOf(right.source.window);
  if (leftWindows !== rightWindows)
    throw refusal(
      `The keys of ${left.alias} have ${leftWindows}, and those of ${right.alias} have ${rightWindows}, so they never match. Join sources with the same kind of windows.`,
      at,
    );
}

/** Splits `a AND b AND c` into its terms. */
const conjunctsOf = (condition: Expression): Expression[] =>
  condition.kind === "and" ? condition.args.flatMap(conjunctsOf) : [condition];

/**
 * Splits a join's ON into its equalities, each with the joined source on its right. Both sides must have the same type.
 */
function pairsOf(join: Join, names: NameResolver, environment: PlanEnvironment): KeyPair[] {
  const terms = conjunctsOf(names.qualified(join.on, "ON"));
  if (terms.length > 1) needExtensions(environment, "A join on several columns", join.on.at);
  const { alias } = names.sources.at(-1)!;
  const scope = scopeOf(names.slots, environment);
  return terms.map((term) => {
    if (term.kind !== "comparison" || term.operator !== "=")
      throw refusal(`ON takes only equalities. Move ${expressionText(term)} to WHERE.`, term.at);
    const owners = term.args.map(sourceAliasOf);
    if (owners.filter((owner) => owner === alias).length !== 1)
      throw refusal(`${expressionText(term)} must compare ${alias} with one of the sources before it.`, term.at);
    const [left, right] = (owners[1] === alias ? term.args : term.args.toReversed()) as [Expression, Expression];
    const type = typeExpression(left, scope).type;
    const other = typeExpression(right, scope).type;
    if (!isSameType(type, other)) {
      const types = `${expressionText(left)} is ${typeText(type)}, and ${expressionText(right)} is ${typeText(other)}`;
      throw refusal(`Both sides of ON must have the same type, but ${types}. Use CAST on one of them.`, term.at);
    }
    checkNoMap(type, expressionText(left), term.at);
    return { left, right, type };
  });
}

/** The alias of the one source whose columns a side of ON uses. */
function sourceAliasOf(side: Expression): string {
  const owners = new Set(nodesOf(side).flatMap((node) => (node.kind === "column" ? [node.source!] : [])));
  if (owners.size === 1) return [...owners][0]!;
  const found = `${expressionText(side)} uses ${owners.size === 0 ? "none" : [...owners].join(" and ")}`;
  throw refusal(`Each side of ON must use the columns of exactly one source, but ${found}.`, side.at);
}

/**
 * Sorts the equalities of ON into the order of a key's columns, if their expressions on this `side` are exactly the
 * columns of that key. Otherwise returns null. `key` lists for each column the expressions that have its value.
 */
function inKeyOrder(pairs: readonly KeyPair[], key: KeyAliases, side: "left" | "right"): KeyPair[] | null {
  const ordered = key.map((aliases) => pairs.find((pair) => isAmong(aliases, pair[side])));
  return key.length === pairs.length && !ordered.includes(undefined) ? (ordered as KeyPair[]) : null;
}

/**
 * Returns which kind of join this is, and refuses the combinations of sides, windows and keys that cannot run.
 * `isKeyed` says for each side whether ON compares exactly its key. The left side is a stream if the query's `first`
 * source is one. Two tables are joined "by a foreign key" if ON compares the right key with something other than the
 * left key, as in `ORDERS JOIN USERS ON ORDERS.USER_ID = USERS.ID`.
 */
function sidesOf(
  { at, kind, on, within }: Join,
  first: QuerySource,
  right: QuerySource,
  isKeyed: CheckedJoin["isKeyed"],
  isFirst: boolean,
): CheckedJoin["sides"] {
  const title = sourceTitle(right.source);
  const isLeftStream = first.source.type === "STREAM";
  if (right.source.type === "STREAM") {
    if (!isLeftStream) throw refusal(`A table cannot be joined with ${title}. Put the stream first, after FROM.`, at);
    if (within === null)
      throw refusal("A join of streams needs a window. Add WITHIN 1 HOUR or the like before ON.", at);
    return "streams";
  }
  if (within !== null) throw refusal(`A join with ${title} has no window. Remove WITHIN.`, at);
  if (!isKeyed.right) {
    const key = keySlots(right).map(({ name }) => name);
    throw refusal(`ON must compare the whole primary key of ${title}, which is ${key.join(", ")}.`, on.at);
  }
  if (!isLeftStream && isKeyed.left) return "tables";
  const what = isLeftStream ? "A join of a stream with a table" : "A join by a foreign key";
  if (kind === "FULL" || kind === "RIGHT") throw refusal(`${what} cannot be ${kind}. Use JOIN or LEFT JOIN.`, at);
  if (isLeftStream) return "streamAndTable";
  if (!isFirst)
    throw refusal(`${what} must be the first join. Make a table of the joins before it, and join that.`, at);
  return "foreignKey";
}
