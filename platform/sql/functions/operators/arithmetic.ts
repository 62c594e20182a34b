// The operators + - * / % on numbers. The result of integers has the larger of both types, and wraps around when it overflows. A DECIMAL result that needs
// more than 38 digits is null.
import { SqlError } from "../../errors.ts";
import type { CountChanged, ScalarFunction, TypedExpression } from "../../expressions/typed.ts";
import {
  type DecimalRule,
  decimalShapeOf,
  isApproximate,
  isExact,
  isNumeric,
  productShape,
  quotientShape,
  remainderShape,
  type SqlType,
  sumShape,
  withNullable,
} from "../../types/index.ts";
import { divideDecimal, rescale } from "../../values/decimal.ts";
import type { Value, Whole } from "../../values/value.ts";
import { addWhole, divideWhole, multiplyWhole, remainderWhole, subtractWhole } from "../../values/whole.ts";
import type { Call } from "../base/definition.ts";
import { type Implementation, strictly } from "../base/strict.ts";
import { toDouble } from "../cast/numbers.ts";
import { decimalFitter, integerFitter } from "../cast/overflow.ts";

export type Operator = "+" | "-" | "*" | "/" | "%";

const decimalRules: Readonly<Record<Operator, DecimalRule>> = {
  "+": sumShape,
  "-": sumShape,
  "*": productShape,
  "/": quotientShape,
  "%": remainderShape,
};

const floatingRules: Readonly<Record<Operator, (left: number, right: number) => number>> = {
  "+": (left, right) => left + right,
  "-": (left, right) => left - right,
  "*": (left, right) => left * right,
  "/": (left, right) => left / right,
  "%": (left, right) => left % right,
};

const wholeRules: Readonly<Record<Operator, (left: Whole, right: Whole) => Whole>> = {
  "+": addWhole,
  "-": subtractWhole,
  "*": multiplyWhole,
  "/": divideWhole,
  "%": remainderWhole,
};

const integerOrder = ["TINYINT", "SMALLINT", "INT", "BIGINT"];

/** The type of `left operator right`. Null: the two are not numbers, or the operator does not take these types. */
function resultType(operator: Operator, left: SqlType, right: SqlType): SqlType | null {
  if (!isNumeric(left) || !isNumeric(right)) return null;
  const nullable = left.nullable || right.nullable;
  if (operator === "%") return remainderType(left, right, nullable);
  if (isApproximate(left) || isApproximate(right)) {
    if (left.kind === "DECIMAL" || right.kind === "DECIMAL") return { kind: "DOUBLE", nullable };
    return withNullable(isApproximate(left) ? left : right, nullable);
  }
  if (left.kind === "DECIMAL" || right.kind === "DECIMAL")
    return { kind: "DECIMAL", ...decimalRules[operator](decimalShapeOf(left), decimalShapeOf(right)), nullable };
  return withNullable(integerOrder.indexOf(left.kind) >= integerOrder.indexOf(right.kind) ? left : right, nullable);
}

/** The type of `a % b` for exact numbers. It is the type of `b` if both are integers, and otherwise a DECIMAL. */
function remainderType(left: SqlType, right: SqlType, nullable: boolean): SqlType | null {
  if (!isExact(left) || !isExact(right)) return null;
  const shapes = [decimalShapeOf(left), decimalShapeOf(right)] as const;
  if (shapes[0].scale === 0 && shapes[1].scale === 0) return withNullable(right, nullable);
  return { kind: "DECIMAL", ...remainderShape(...shapes), nullable };
}

export function arithmetic(operator: Operator, { args, at }: Call): TypedExpression | null {
  const [left, right] = args;
  const type = resultType(operator, left!.type, right!.type);
  if (type === null) return null;
  return { kind: "call", fn: functions[operator], args, type, at };
}

const arithmeticFunction = (operator: Operator): ScalarFunction => ({
  name: operator,
  isDeterministic: true,
  compile(args, [left, right], result, { changed }) {
    return strictly(implementation(operator, left!, right!, result, changed), args);
  },
});

const functions: Readonly<Record<Operator, ScalarFunction>> = {
  "+": arithmeticFunction("+"),
  "-": arithmeticFunction("-"),
  "*": arithmeticFunction("*"),
  "/": arithmeticFunction("/"),
  "%": arithmeticFunction("%"),
};

function implementation(
  operator: Operator,
  left: SqlType,
  right: SqlType,
  result: SqlType,
  changed?: CountChanged,
): Implementation {
  if (isApproximate(result)) return floating(operator, left, right, result);
  const compute =
    decimalShapeOf(left).scale === 0 && decimalShapeOf(right).scale === 0 && result.kind !== "DECIMAL"
      ? integers(operator, result, changed)
      : decimals(operator, left, right, result, changed);
  return operator === "/" || operator === "%" ? notByZero(compute) : compute;
}

function floating(operator: Operator, left: SqlType, right: SqlType, result: SqlType): Implementation {
  const compute = floatingRules[operator];
  const toLeft = toDouble(left);
  const toRight = toDouble(right);
  if (result.kind === "FLOAT")
    return (a: Value, b: Value) => Math.fround(compute(Math.fround(toLeft(a)), Math.fround(toRight(b))));
  if (left.kind === "DOUBLE" && right.kind === "DOUBLE") return compute;
  return (a: Value, b: Value) => compute(toLeft(a), toRight(b));
}

type WholeRule = (left: Whole, right: Whole) => Value;

function integers(operator: Operator, result: SqlType, changed?: CountChanged): WholeRule {
  const compute = wholeRules[operator];
  const fitted = integerFitter(`a result of ${operator}`, result, changed);
  return (left, right) => fitted(compute(left, right));
}

function decimals(
  operator: Operator,
  left: SqlType,
  right: SqlType,
  result: SqlType,
  changed?: CountChanged,
): WholeRule {
  const { scale } = decimalShapeOf(result);
  const leftScale = decimalShapeOf(left).scale;
  const rightScale = decimalShapeOf(right).scale;
  const fitted = decimalFitter(`a result of ${operator}`, result, changed);
  if (operator === "/") return (a, b) => fitted(divideDecimal(a, leftScale, b, rightScale, scale));
  const compute = wholeRules[operator];
  if (operator === "*") return (a, b) => fitted(rescale(compute(a, b), leftScale + rightScale, scale));
  const common = Math.max(leftScale, rightScale);
  return (a, b) =>
    fitted(rescale(compute(rescale(a, leftScale, common), rescale(b, rightScale, common)), common, scale));
}

const notByZero =
  (compute: WholeRule): WholeRule =>
  (left, right) => {
    if (right === 0) throw new SqlError("run", "division by zero; NULLIF(divisor, 0) gives NULL instead");
    return compute(left, right);
  };
