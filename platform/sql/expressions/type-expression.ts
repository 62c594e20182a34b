// Turns a parsed expression into a typed one by the rules of Flink SQL: resolves its names, finds the function of each call, and finds all types.

import { type Place, SqlError } from "../errors.ts";
import { bareNull, callOf } from "../functions/base/definition.ts";
import { characterCount } from "../functions/cast/caster.ts";
import { castTo } from "../functions/cast/convert.ts";
import { builtInFunction, unknownFunction } from "../functions/index.ts";
import { compared } from "../functions/operators/comparison.ts";
import { chosen } from "../functions/operators/conditions.ts";
import { spendSteps } from "../operators/base/work-meter.ts";
import type { ExpressionNode, PlacedCall } from "../syntax/tree.ts";
import { booleanType, isConstructed, isNumeric, notNull, type SqlType } from "../types/index.ts";
import type { Value } from "../values/value.ts";
import { fieldOf } from "./columns.ts";
import { dateTimeLiteral, intervalLiteral, numberLiteral } from "./literals.ts";
import { withoutCopies } from "./outline.ts";
import type { Scope } from "./scope.ts";
import type { TypedExpression } from "./typed.ts";

/**
 * Turns a parsed expression into a typed one. Throws an SqlError with the place in the script if a name is unknown or types do not fit. A bare NULL gets the
 * type NULL; the caller decides whether it takes that.
 */
export function typeExpression(node: ExpressionNode, scope: Scope): TypedExpression {
  spendSteps();
  const planned = scope.planned(node);
  if (planned !== null) return planned;
  switch (node.kind) {
    case "number":
      return numberLiteral(node.text, node.at);
    case "string":
      return literal(node.value, { kind: "CHAR", length: characterCount(node.value), nullable: false });
    case "binary":
      return literal(node.value, { kind: "BINARY", length: node.value.length, nullable: false });
    case "boolean":
      return literal(node.value, notNull(booleanType));
    case "null":
      return literal(null, { kind: "NULL", nullable: true });
    case "dateTime":
      return dateTimeLiteral(node);
    case "interval":
      return intervalLiteral(node);
    case "name":
      return typeName(node, scope);
    case "field":
      return fieldOf(typeExpression(node.value, scope), node.name, node.at);
    case "cast":
      return withHiddenNulls(castTo(typeExpression(node.value, scope), node.type, node.isTry, node.at));
    case "case":
      return withHiddenNulls(typeCase(node, scope));
    case "call":
      return withHiddenNulls(typeCall(node, scope));
    default:
      throw misplaced(node.kind, node.at);
  }
}

const hidesNulls = (expression: TypedExpression): boolean =>
  expression.type.hidesNulls === true ||
  (expression.kind === "call" && expression.at === null && expression.args.some(hidesNulls));

/** A call may be null if one of its arguments may, whatever their types declare. */
function withHiddenNulls(expression: TypedExpression): TypedExpression {
  if (expression.kind !== "call" || expression.type.nullable || !expression.args.some(hidesNulls)) return expression;
  return { ...expression, type: { ...expression.type, hidesNulls: true } };
}

/** Like `typeExpression`, but refuses a bare NULL, which has no type of its own. */
export function typeValue(node: ExpressionNode, scope: Scope): TypedExpression {
  const typed = typeExpression(node, scope);
  if (typed.type.kind === "NULL") throw bareNull(node.at);
  return typed;
}

/** A name means a column if there is one. Otherwise, `PI` without parentheses is the function PI. */
function typeName({ at, path }: ExpressionNode & { readonly kind: "name" }, scope: Scope): TypedExpression {
  try {
    return scope.column(path, at);
  } catch (error) {
    if (path.length === 1 && path[0]!.toUpperCase() === "PI") return builtInFunction("PI")!.call(callOf("PI", [], at));
    throw error;
  }
}

const literal = (value: Value, type: SqlType): TypedExpression => ({ kind: "literal", value, type });

const misplaced = (kind: string, at: Place): SqlError =>
  new SqlError("validate", `a ${kind} cannot stand where a value is expected`, at);

function typeCase(node: ExpressionNode & { readonly kind: "case" }, scope: Scope): TypedExpression {
  const operand = node.operand === null ? null : typeExpression(node.operand, scope);
  const equal = (left: TypedExpression, right: TypedExpression, at: Place) =>
    compared("=", callOf("=", [left, right], at));
  const pairs = node.whens.flatMap((when) => {
    const condition = typeExpression(when.condition, scope);
    // Errors are reported in the order of the text, so a value that cannot be compared is refused before its result.
    if (operand !== null) equal(operand, condition, when.condition.at);
    return [condition, typeExpression(when.result, scope)];
  });
  const otherwise = node.otherwise === null ? [] : [typeExpression(node.otherwise, scope)];
  const make = (parts: readonly TypedExpression[], value: TypedExpression | null): TypedExpression => {
    const branches = node.whens.map(({ condition: { at } }, index) => ({
      condition: value === null ? parts[2 * index]! : equal(value, parts[2 * index]!, at),
      result: parts[2 * index + 1]!,
    }));
    return chosen(branches, parts[pairs.length] ?? null, node.at);
  };
  if (operand === null) return make([...pairs, ...otherwise], null);
  return withoutCopies("CASE OF", [operand, ...pairs, ...otherwise], node.at, ([value, ...parts]) =>
    make(parts, value ?? null),
  );
}

function typeCall(node: PlacedCall, scope: Scope): TypedExpression {
  const name = node.path.length === 1 ? node.path[0]!.toUpperCase() : null;
  const builtIn = name === null ? null : builtInFunction(name);
  const own = node.isOperator ? null : scope.function(node, builtIn !== null);
  if (own !== null)
    return own.call(
      node.args.map((arg) => typeExpression(arg, scope)),
      node.at,
    );
  if (builtIn === null) throw unknownFunction(node.path.join("."), node.at);
  const values = node.args.filter((arg) => arg.kind !== "symbol" && arg.kind !== "type");
  const args = values.map((arg) => typeExpression(arg, scope));
  const words = node.args.flatMap((arg) => (arg.kind === "symbol" ? [arg.name] : []));
  const bare = node.isOperator ? args.findIndex(({ type }) => type.kind === "NULL") : -1;
  const isCalculation = arithmetic.has(name!);
  if (isCalculation && (bare === 0 || (bare === 1 && isNumeric(args[0]!.type)))) throw bareNull(values[bare]!.at);
  try {
    const make = (given: readonly TypedExpression[]) =>
      builtIn.call({ name: name!, args: given, words, node, at: node.at });
    const typed = withoutCopies([name, ...words].join(" "), args, node.at, make);
    if (isConstructed(typed.type)) spendOnType(typed.type);
    return typed;
  } catch (error) {
    // If an operator other than + - * / % and IN refuses its arguments and one of them is a bare NULL, the error is about the NULL.
    const isSaid =
      bare >= 0 && !isCalculation && !name!.endsWith("IN") && error instanceof SqlError && error.stage === "validate";
    throw isSaid ? bareNull(values[bare]!.at) : error;
  }
}

/** `ROW(x, x)` doubles its type, which is later compared and printed in full. */
function spendOnType(type: SqlType): void {
  spendSteps(stepsPerType);
  if ("fields" in type) for (const field of type.fields) spendOnType(field.type);
  if ("element" in type) spendOnType(type.element);
  if (type.kind === "MAP") for (const part of [type.key, type.value]) spendOnType(part);
}

const stepsPerType = 10;

const arithmetic: ReadonlySet<string> = new Set(["+", "-", "*", "/", "%"]);
