// The syntax tree of ksqlDB's expressions and queries. Names are in upper case unless the script has quoted them.
import type { Value } from "@blumfeld/sql/values";
import type { Place } from "../base/errors.ts";
import type { SqlType } from "../base/types.ts";

export type ArithmeticOperator = "+" | "-" | "*" | "/" | "%";
export type ComparisonOperator = "=" | "<>" | "<" | "<=" | ">" | ">=" | "IS DISTINCT FROM" | "IS NOT DISTINCT FROM";
export type TimeUnit = "MILLISECONDS" | "SECONDS" | "MINUTES" | "HOURS" | "DAYS";

/** A type as the script writes it: it may contain names that CREATE TYPE has defined. */
export type TypeNode = { readonly at: Place } & (
  | { readonly kind: "known"; readonly type: SqlType }
  | { readonly kind: "named"; readonly name: string }
  | { readonly kind: "array"; readonly element: TypeNode }
  | { readonly kind: "map"; readonly key: TypeNode; readonly value: TypeNode }
  | { readonly kind: "struct"; readonly fields: readonly { readonly name: string; readonly type: TypeNode }[] }
);

/**
 * Every operand is in `args`, so that a tree can be walked and rewritten without knowing the kinds. `a || b` is a call
 * of CONCAT. `NOT IN`, `NOT LIKE`, `NOT BETWEEN` and `IS NOT NULL` are `not` around the positive form.
 */
export type Expression = {
  readonly at: Place;
  readonly args: readonly Expression[];
} /** The type is NULL, BOOLEAN, INT, BIGINT, DECIMAL, DOUBLE or STRING. A minus belongs to its number. */ & (
  | { readonly kind: "literal"; readonly type: SqlType; readonly value: Value }
  /** `source` is the alias before the dot. */
  | { readonly kind: "column"; readonly source: string | null; readonly name: string }
  /** A parameter of a lambda around this node. */
  | { readonly kind: "parameter"; readonly name: string }
  /** The first argument of TIMESTAMPADD and its like. */
  | { readonly kind: "unit"; readonly unit: TimeUnit }
  /** `args[0]->name`. */
  | { readonly kind: "field"; readonly name: string }
  /** `args[0][args[1]]`. */
  | { readonly kind: "subscript" }
  | { readonly kind: "sign"; readonly operator: "+" | "-" }
  | { readonly kind: "arithmetic"; readonly operator: ArithmeticOperator }
  | { readonly kind: "comparison"; readonly operator: ComparisonOperator }
  /** `and` and `or` have two or more arguments. */
  | { readonly kind: "and" | "or" | "not" | "isNull" }
  /** `args[0] BETWEEN args[1] AND args[2]`, and `args[0] IN (the others)`. */
  | { readonly kind: "between" | "in" }
  | { readonly kind: "like"; readonly escape: string | null }
  /** WHEN and THEN in turns, and the ELSE last if the number of arguments is odd. */
  | { readonly kind: "case" }
  | { readonly kind: "cast"; readonly type: TypeNode }
  /** The arguments of `map` are keys and values in turns. */
  | { readonly kind: "array" | "map" }
  | { readonly kind: "struct"; readonly names: readonly string[] }
  /** `args[0]` is the body. */
  | { readonly kind: "lambda"; readonly parameters: readonly string[] }
  /** `name` is in upper case. `F(*)` has no arguments. */
  | { readonly kind: "call"; readonly name: string }
);

export type ExpressionOf<Kind extends Expression["kind"]> = Expression & { readonly kind: Kind };

export type SelectItem = { readonly at: Place } & (
  | { readonly kind: "expression"; readonly expression: Expression; readonly alias: string | null }
  /** `*`, or `source.*`. */
  | { readonly kind: "all"; readonly source: string | null }
  /** `struct->*`. */
  | { readonly kind: "fields"; readonly struct: Expression }
);

export interface SourceName {
  readonly name: string;
  /** The name itself if the script gives no alias. */
  readonly alias: string;
  readonly at: Place;
}

export interface Join {
  readonly kind: "INNER" | "LEFT" | "RIGHT" | "FULL";
  readonly source: SourceName;
  readonly within: { readonly beforeMs: number; readonly afterMs: number; readonly graceMs: number | null } | null;
  readonly on: Expression;
  readonly at: Place;
}

export type WindowType = "TUMBLING" | "HOPPING" | "SESSION";

export interface WindowClause {
  readonly type: WindowType;
  /** The size, or the gap of sessions. */
  readonly sizeMs: number;
  /** Equal to `sizeMs` unless the windows hop. */
  readonly advanceMs: number;
  readonly retentionMs: number | null;
  readonly graceMs: number | null;
  readonly at: Place;
}

export interface Query {
  readonly select: readonly SelectItem[];
  readonly from: SourceName;
  readonly joins: readonly Join[];
  readonly window: WindowClause | null;
  readonly where: Expression | null;
  /** Empty if the clause is missing. */
  readonly groupBy: readonly Expression[];
  readonly partitionBy: readonly Expression[];
  readonly having: Expression | null;
  readonly orderBy: readonly { readonly expression: Expression; readonly isDescending: boolean }[];
  /** Null: a pull query, unless it belongs to CREATE or INSERT. */
  readonly emit: "CHANGES" | "FINAL" | null;
  readonly limit: number | null;
  readonly at: Place;
}

/** The expression and all expressions in it, each before its arguments. */
export function nodesOf(expression: Expression, found: Expression[] = []): Expression[] {
  found.push(expression);
  for (const arg of expression.args) nodesOf(arg, found);
  return found;
}

/** Replaces the outermost expressions for which `replace` returns one. */
export function rewritten(expression: Expression, replace: (node: Expression) => Expression | null): Expression {
  return replace(expression) ?? { ...expression, args: expression.args.map((arg) => rewritten(arg, replace)) };
}
