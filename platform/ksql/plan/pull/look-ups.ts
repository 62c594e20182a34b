// Finds the keys and windows to which WHERE restricts a pull query, so that it need not read the whole table.
import { type Row, rowKeyOf, type Value } from "@blumfeld/sql/values";
import { type Field, isWindowBound } from "../../base/columns.ts";
import { refusal } from "../../base/errors.ts";
import { bigintType, typeText } from "../../base/types.ts";
import { constantOf, type Scope } from "../../expressions/index.ts";
import { expressionText } from "../../syntax/text.ts";
import { type Expression, nodesOf } from "../../syntax/tree.ts";
import type { QueryRun } from "../base/environment.ts";
import { rowContextOf } from "../base/layout.ts";

/** A key, and the bounds for the start of its windows, both included. WHERE is still applied to the rows. */
export interface LookUp {
  readonly key: Row;
  readonly startMin: number;
  readonly startMax: number;
}

/** A WHERE with more alternatives than this is answered by a table scan. */
export const lookUpsMax = 10_000;

/** A term of the form `column operator constant`. */
interface Bound {
  readonly column: string;
  readonly operator: string;
  readonly constant: Expression;
  /** Whether it comes from the list of an IN. */
  readonly isListed: boolean;
}

const mirrored: Readonly<Record<string, string>> = { "=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<=" };

const isConstant = (expression: Expression): boolean => nodesOf(expression).every(({ kind }) => kind !== "column");

/**
 * Rewrites a condition as a list of alternatives (an OR), each of which is a list of bounds (an AND). A bound compares
 * a constant with a column that `isIndexed` accepts, and all other terms are dropped. If only ID is indexed,
 * `ID IN (1, 2) AND X > 5` gives `[[ID = 1], [ID = 2]]`. So `[[]]`, one alternative without bounds, means that any row
 * may match. Returns null if there are too many alternatives.
 */
function alternativesOf(node: Expression, isIndexed: (name: string) => boolean): Bound[][] | null {
  const [first, ...others] = node.args;
  const boundOf = (column: Expression, operator: string, constant: Expression, isListed = false): Bound[] =>
    column.kind === "column" && isIndexed(column.name) && isConstant(constant)
      ? [{ column: column.name, operator, constant, isListed }]
      : [];
  if (node.kind === "comparison") {
    // The column may stand on either side. Operators such as <> give no bound.
    const flipped = mirrored[node.operator];
    if (flipped === undefined) return [[]];
    return [[...boundOf(first!, node.operator, others[0]!), ...boundOf(others[0]!, flipped, first!)]];
  }
  if (node.kind === "between") return [[...boundOf(first!, ">=", others[0]!), ...boundOf(first!, "<=", others[1]!)]];
  if (node.kind === "in") return simplified(others.map((item) => boundOf(first!, "=", item, true)));
  if (node.kind !== "and" && node.kind !== "or") return [[]];
  // OR collects the alternatives of its operands. AND combines each alternative so far with each of the next operand.
  let alternatives: Bound[][] = node.kind === "or" ? [] : [[]];
  for (const arg of node.args) {
    const operandAlternatives = alternativesOf(arg, isIndexed);
    if (operandAlternatives === null) return null;
    const count =
      node.kind === "or"
        ? alternatives.length + operandAlternatives.length
        : alternatives.length * operandAlternatives.length;
    if (count > lookUpsMax) return null;
    if (node.kind === "or") alternatives.push(...operandAlternatives);
    else alternatives = alternatives.flatMap((terms) => operandAlternatives.map((more) => [...terms, ...more]));
  }
  return simplified(alternatives);
}

/** An alternative without bounds matches every row, so if there is one, the others can be dropped. */
const simplified = (alternatives: Bound[][]): Bound[][] =>
  alternatives.some((terms) => terms.length === 0) ? [[]] : alternatives;

/** The first and the last key, in the order of their bytes. Null: no bound. */
export interface KeyRange {
  readonly from: Row | null;
  readonly to: Row | null;
}

export interface KeyFilter {
  /** Why the whole table must be read. Null if `lookUps` can be used. */
  readonly scanReason: string | null;
  lookUps(run: QueryRun): LookUp[];
  /** The keys that a scan needs. */
  readonly range: KeyRange;
}

const allKeys: KeyRange = { from: null, to: null };

/**
 * Returns the range of keys to scan for a WHERE whose only bound on the key is one comparison with a string, such as
 * `ID > 'm'`. `alternatives` is that WHERE as an OR of ANDs. Anything else gives all keys. The range may be too wide,
 * because WHERE is still applied to the rows.
 */
function rangeOf(alternatives: readonly Bound[][]): KeyRange {
  if (alternatives.length !== 1 || alternatives[0]!.length !== 1) return allKeys;
  const { constant, operator } = alternatives[0]![0]!;
  // UTF-8 and UTF-16 order the characters from U+D800 on differently.
  if (constant.kind !== "literal" || typeof constant.value !== "string" || /[\ud800-\uffff]/.test(constant.value))
    return allKeys;
  const bound = [constant.value];
  return operator.startsWith("<") ? { from: null, to: bound } : { from: bound, to: null };
}

/**
 * Decides whether WHERE allows look-ups by key, which needs each of its alternatives to fix every key column. Otherwise
 * the table is scanned. `isOrdered` says that the key is a string which is stored as UTF-8, so that a scan can be
 * limited to a range.
 */
export function keyFilterOf(
  where: Expression | null,
  key: readonly Field[],
  scope: Scope,
  isOrdered = false,
): KeyFilter {
  const isKey = (name: string) => key.some((field) => field.name === name);
  const alternatives = where === null ? [[]] : alternativesOf(where, (name) => isKey(name) || isWindowBound(name));
  const scan = (scanReason: string): KeyFilter => ({
    scanReason,
    lookUps: () => [],
    range: isOrdered ? rangeOf(alternatives ?? []) : allKeys,
  });
  if (alternatives === null) return scan(`WHERE has more than ${lookUpsMax} alternatives`);
  for (const terms of alternatives)
    for (const { name } of key) {
      const columnBounds = terms.filter(({ column }) => column === name);
      if (columnBounds.length !== 1 || columnBounds[0]!.operator !== "=")
        return scan(`WHERE does not compare the key column ${name} exactly once, by = or IN, with constants`);
    }
  for (const term of alternatives.flat()) checkKeyConstant(term, key);
  return { scanReason: null, range: allKeys, lookUps: (run) => lookUpsOf(alternatives, key, scope, run) };
}

/**
 * Refuses the constants by which ksqlDB does not look a key up: NULL, and a string in the IN list of a numeric key,
 * although IN converts such a string elsewhere.
 */
function checkKeyConstant({ column, constant, isListed }: Bound, key: readonly Field[]): void {
  const type = key.find(({ name }) => name === column)?.type;
  const isNumber = type !== undefined && ["INT", "BIGINT", "DOUBLE", "DECIMAL"].includes(type.kind);
  if (type !== undefined && constant.kind === "literal" && constant.value === null)
    throw refusal(`The key column ${column} is never NULL. Remove NULL from the list.`, constant.at);
  if (isListed && isNumber && constant.kind === "literal" && typeof constant.value === "string")
    throw refusal(
      `The key column ${column} is ${typeText(type)}. Write ${expressionText(constant)} without quotes.`,
      constant.at,
    );
}

/**
 * Turns the alternatives of a WHERE (the operands of its OR) into look-ups. Each has the values of the key, and the
 * range in which the key's windows must start. Alternatives with the same key are merged into one look-up with a range
 * that covers them all, so that no row is returned twice.
 */
function lookUpsOf(alternatives: readonly Bound[][], fields: readonly Field[], scope: Scope, run: QueryRun): LookUp[] {
  const context = rowContextOf(run, "WhereFilter");
  const idOf = rowKeyOf(fields.map(({ type }) => type));
  const byKey = new Map<unknown, LookUp>();
  for (const terms of alternatives) {
    const key: Value[] = fields.map(({ name, type }) =>
      constantOf(terms.find(({ column }) => column === name)!.constant, type, scope, context),
    );
    if (key.includes(null)) continue;
    let startMin = 0;
    let startMax = Number.MAX_SAFE_INTEGER;
    for (const { column, constant, operator } of terms) {
      // Other constants, such as a time in a string, are left to WHERE.
      if (!isWindowBound(column) || constant.kind !== "literal" || !["INT", "BIGINT"].includes(constant.type.kind))
        continue;
      const time = Number(constantOf(constant, bigintType, scope, context));
      // An upper bound on the end of a window holds for its start too, but a lower bound does not.
      if (!operator.startsWith(">")) startMax = Math.min(startMax, time);
      if (!operator.startsWith("<") && column === "WINDOWSTART") startMin = Math.max(startMin, time);
    }
    if (startMin > startMax) continue;
    const earlier = byKey.get(idOf(key)) ?? { startMin, startMax };
    byKey.set(idOf(key), {
      key,
      startMin: Math.min(startMin, earlier.startMin),
      startMax: Math.max(startMax, earlier.startMax),
    });
  }
  return [...byKey.values()];
}

/**
 * Returns the keys that the WHERE of a DELETE names, as in `WHERE ID = 1 OR ID IN (2, 3)`. Throws an SqlError if it has
 * any other condition, such as `AND PRICE > 5`, because DELETE writes tombstones without reading the rows.
 */
export function exactKeysOf(where: Expression, key: readonly Field[], scope: Scope, run: QueryRun): Row[] {
  const isKey = (node: Expression) => node.kind === "column" && key.some(({ name }) => name === node.name);
  const isExact = (node: Expression): boolean => {
    if (node.kind === "and" || node.kind === "or") return node.args.every(isExact);
    // `1 = ID` is turned around, so that the key column comes first.
    const args = node.kind === "comparison" && !isKey(node.args[0]!) ? node.args.toReversed() : node.args;
    return (node.kind === "in" || node.kind === "comparison") && isKey(args[0]!) && args.slice(1).every(isConstant);
  };
  const filter = keyFilterOf(where, key, scope);
  if (isExact(where) && filter.scanReason === null) return filter.lookUps(run).map((lookUp) => lookUp.key);
  const example = key.map(({ name }) => `${name} = …`).join(" AND ");
  throw refusal(
    `DELETE finds at most ${lookUpsMax} rows, by their whole primary key only. Write WHERE ${example}, or use IN.`,
    where.at,
  );
}
