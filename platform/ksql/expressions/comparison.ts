// Comparisons, BETWEEN, IN and LIKE. Their result is never null.
import type { Compute, TypedExpression } from "@blumfeld/sql/expressions";
import { likeMatcher, rememberLast } from "@blumfeld/sql/kernels";
import { keyOf, type Value } from "@blumfeld/sql/values";
import { isWindowBound } from "../base/columns.ts";
import { type Place, refusal } from "../base/errors.ts";
import { bigintType, booleanType, type SqlType, stringType, timestampType, typeText } from "../base/types.ts";
import { isNested, isNumber, isTime, widerNumber } from "../functions/values/families.ts";
import { orderOf, sameOf } from "../functions/values/order.ts";
import { parseTimestamp } from "../functions/values/times.ts";
import type { ComparisonOperator, Expression, ExpressionOf } from "../syntax/tree.ts";
import { commonType, unifyMembers } from "./coercion.ts";
import {
  expectType,
  implicitCast,
  literal,
  operation,
  orRefusal,
  rowError,
  type Typing,
  withErrorPlace,
} from "./typed.ts";

type Test = (left: Value, right: Value) => boolean;

const isTimeColumn = (node: Expression): boolean =>
  node.kind === "column" && (node.name === "ROWTIME" || isWindowBound(node.name));

/**
 * Types an operand that is compared with `other`. ROWTIME and the window bounds are BIGINTs, so in
 * `ROWTIME > '2026-01-31T08:00:00'` the string is converted to milliseconds since 1970.
 */
function typeOperand(node: Expression, other: Expression, typing: Typing): TypedExpression {
  if (node.kind !== "literal" || typeof node.value !== "string" || !isTimeColumn(other)) return typing.type(node);
  const text = node.value;
  return orRefusal(node.at, () => literal(parseTimestamp(text), bigintType));
}

/** The type in which two types are compared. Null: they cannot be. */
function comparedType(left: SqlType, right: SqlType): SqlType | null {
  if (isNumber(left) && isNumber(right)) return widerNumber(left, right);
  if (left.kind === right.kind) return commonType(left, right);
  if (left.kind === "VARCHAR" && isTime(right)) return right;
  if (right.kind === "VARCHAR" && isTime(left)) return left;
  return [left, right].every(({ kind }) => kind === "DATE" || kind === "TIMESTAMP") ? timestampType : null;
}

const plainTests: Readonly<Record<string, Test>> = {
  "=": (left, right) => left === right,
  // Not `!==`: ksqlDB finds NaN neither equal nor unequal to anything.
  "<>": (left, right) => left! < right! || left! > right!,
  "<": (left, right) => left! < right!,
  "<=": (left, right) => left! <= right!,
  ">": (left, right) => left! > right!,
  ">=": (left, right) => left! >= right!,
};

/** Returns the function that compares two values that are not null. Null if the type does not have this operator. */
function testOf(operator: string, type: SqlType): Test | null {
  const test = plainTests[operator]!;
  if (isNested(type) || type.kind === "BOOLEAN") {
    const isSame = sameOf(type);
    return operator === "=" ? isSame : operator === "<>" ? (left, right) => !isSame(left, right) : null;
  }
  if (type.kind !== "VARBINARY") return test;
  const order = orderOf(type)!;
  return (left, right) => test(order(left, right), 0);
}

/**
 * Types a comparison, in the common type of its operands. It is false if one is null, except for IS [NOT] DISTINCT
 * FROM.
 */
function compare(operator: ComparisonOperator, left: TypedExpression, right: TypedExpression, at: Place) {
  if (left.type.kind === "NULL" || right.type.kind === "NULL")
    throw refusal(`${operator} cannot compare with NULL; write IS NULL or IS NOT NULL`, at);
  const type = comparedType(left.type, right.type);
  const types = `${typeText(left.type)} and ${typeText(right.type)}`;
  if (type === null) throw refusal(`${operator} cannot compare ${types}; CAST one of them`, at);
  const isNullSafe = operator.startsWith("IS");
  const test = testOf(isNullSafe ? "<>" : operator, type);
  if (test === null) throw refusal(`${operator} cannot compare ${types}, which have no order; use = or <>`, at);
  const args = [implicitCast(left, type, at), implicitCast(right, type, at)];
  return operation(operator, args, booleanType, at, (computes): Compute => {
    const [first, second] = computes as [Compute, Compute];
    if (isNullSafe) return compileIsDistinct(first, second, test, operator === "IS DISTINCT FROM");
    return (row) => {
      const one = first(row);
      if (one === null) return false;
      const other = second(row);
      return other !== null && test(one, other);
    };
  });
}

/**
 * Compiles IS DISTINCT FROM, or IS NOT DISTINCT FROM if `ifDistinct` is false. Two nulls are not distinct, and a null
 * is distinct from any value. `differ` compares two values that are not null.
 */
function compileIsDistinct(first: Compute, second: Compute, differ: Test, ifDistinct: boolean): Compute {
  return (row) => {
    const one = first(row);
    const other = second(row);
    const isDistinct = one === null || other === null ? one !== other : differ(one, other);
    return isDistinct === ifDistinct;
  };
}

export function comparison({ args, at, operator }: ExpressionOf<"comparison">, typing: Typing): TypedExpression {
  const [left, right] = args as [Expression, Expression];
  return compare(operator, typeOperand(left, right, typing), typeOperand(right, left, typing), at);
}

/** Types `x BETWEEN low AND high` as `x >= low AND x <= high`. */
export function between({ args, at }: Expression, typing: Typing): TypedExpression {
  const [node, low, high] = args as [Expression, Expression, Expression];
  // For each row, x is computed once and stored here. Both comparisons read it through the expression `value`.
  let current: Value = null;
  const typed = typing.type(node);
  const value = operation("VALUE", [], typed.type, at, () => () => current);
  const bounds = [
    compare(">=", value, typeOperand(low, node, typing), at),
    compare("<=", value, typeOperand(high, node, typing), at),
  ];
  return operation("BETWEEN", [typed, ...bounds], booleanType, at, ([compute, isAbove, isBelow]) => (row) => {
    current = compute!(row);
    return isAbove!(row) && isBelow!(row);
  });
}

/** Types IN. The literals of its list are looked up in a set, and only the other members are computed for each row. */
export function inList({ args, at }: Expression, typing: Typing): TypedExpression {
  const typed = args.map((arg) => typeOperand(arg, args[0]!, typing));
  const { members, type } = unifyMembers(typed, args, typing.scope);
  const key = keyOf(type);
  const [value, ...list] = members as [TypedExpression, ...TypedExpression[]];
  const literals = new Set(list.flatMap((member) => (member.kind === "literal" ? [key(member.value)] : [])));
  const others = list.filter((member) => member.kind !== "literal");
  return operation("IN", [value, ...others], booleanType, at, ([compute, ...computes]) => (row) => {
    const wanted = key(compute!(row));
    if (wanted === null) return false;
    if (literals.has(wanted)) return true;
    for (const other of computes) if (key(other(row)) === wanted) return true;
    return false;
  });
}

/**
 * Compiles a pattern of LIKE. ksqlDB lets the escape character stand before any character, and SQL's matcher only
 * before those that need it, so the pattern is first rewritten with backslashes.
 */
function matcherOf(pattern: string, escaping: string | null): (text: string) => boolean {
  let plain = "";
  for (let at = 0; at < pattern.length; at++) {
    const isEscaped = pattern[at] === escaping && at + 1 < pattern.length;
    if (isEscaped) at++;
    const character = pattern[at]!;
    plain += character === "\\" || (isEscaped && "%_".includes(character)) ? `\\${character}` : character;
  }
  return likeMatcher(plain, "\\");
}

/** Types LIKE. The pattern may differ for each row, so the last compiled one is kept. A null operand fails the row. */
export function like({ args, at, escape: escaping }: ExpressionOf<"like">, typing: Typing): TypedExpression {
  if (escaping !== null && escaping.length !== 1) throw refusal(`ESCAPE takes one character, not '${escaping}'`, at);
  const typed = args.map((arg) => expectType(typing.type(arg), stringType, "an operand of LIKE", arg.at));
  return operation("LIKE", typed, booleanType, at, ([computeText, computePattern]) => {
    const matcher = rememberLast((pattern) => matcherOf(pattern, escaping));
    const nullError = rowError("an operand of LIKE is null; test it with IS NOT NULL first", at);
    const matches: Compute = (row) => {
      const text = computeText!(row);
      const pattern = computePattern!(row);
      if (text === null || pattern === null) throw nullError;
      return matcher(pattern as string)(text as string);
    };
    return withErrorPlace(matches, "LIKE", at);
  });
}
