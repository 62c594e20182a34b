// The operators + - * / %, and the sign.
import type { Compute, TypedExpression } from "@blumfeld/sql/expressions";
import {
  addWhole,
  divideWhole,
  multiplyWhole,
  negateWhole,
  powerOfTenWhole,
  remainderWhole,
  rescale,
  subtractWhole,
  wrapLong,
} from "@blumfeld/sql/kernels";
import type { Whole } from "@blumfeld/sql/values";
import { type Place, refusal } from "../base/errors.ts";
import { decimalType, type SqlType, stringType, typeText } from "../base/types.ts";
import type { RowContext } from "../functions/index.ts";
import { asDecimal, type DecimalType, isNumber, widerNumber } from "../functions/values/families.ts";
import { checkLength, decimalDigitsMax } from "../functions/values/limits.ts";
import type { ArithmeticOperator } from "../syntax/tree.ts";
import { implicitCast, operation, rowError, withErrorPlace } from "./typed.ts";

/** Returns null if the operator has no result for the operands. */
type Kernel = (left: never, right: never) => Whole | null;
type Kernels<Operand> = Readonly<Record<ArithmeticOperator, (left: Operand, right: Operand) => Whole | null>>;

/** The operators for INT. `| 0` cuts off a fraction and wraps around at 32 bits, as Java's int does. */
const intKernels: Kernels<number> = {
  "+": (left, right) => (left + right) | 0,
  "-": (left, right) => (left - right) | 0,
  "*": Math.imul,
  "/": (left, right) => (right === 0 ? null : (left / right) | 0),
  "%": (left, right) => (right === 0 ? null : (left % right) | 0),
};

const bigintKernels: Kernels<Whole> = {
  "+": (left, right) => wrapLong(addWhole(left, right)),
  "-": (left, right) => wrapLong(subtractWhole(left, right)),
  "*": (left, right) => wrapLong(multiplyWhole(left, right)),
  "/": (left, right) => (right === 0 ? null : wrapLong(divideWhole(left, right))),
  "%": (left, right) => (right === 0 ? null : remainderWhole(left, right)),
};

const doubleKernels: Kernels<number> = {
  "+": (left, right) => left + right,
  "-": (left, right) => left - right,
  "*": (left, right) => left * right,
  "/": (left, right) => left / right,
  "%": (left, right) => left % right,
};

/**
 * Returns the type of an operation on two DECIMALs, with enough digits before the point for any result. For example,
 * DECIMAL(4, 2) + DECIMAL(3, 1) is DECIMAL(5, 2), with one more digit for the carry. A quotient gets at least six
 * digits after the point.
 */
function decimalResult(operator: ArithmeticOperator, left: DecimalType, right: DecimalType): SqlType {
  const leftDigits = left.precision - left.scale;
  const rightDigits = right.precision - right.scale;
  if (operator === "*") return decimalType(left.precision + right.precision + 1, left.scale + right.scale);
  if (operator === "/") {
    const scale = Math.max(6, left.scale + right.precision + 1);
    return decimalType(leftDigits + right.scale + scale, scale);
  }
  const scale = Math.max(left.scale, right.scale);
  const digits = operator === "%" ? Math.min(leftDigits, rightDigits) : Math.max(leftDigits, rightDigits) + 1;
  return decimalType(digits + scale, scale);
}

/**
 * Returns the function that applies an operator to two unscaled DECIMALs, and gives a result of this `scale`. It
 * returns null for a division by zero, and for a quotient that would need rounding, such as 1/3. The caller then fails
 * the row with an error. An unscaled DECIMAL is its digits as an integer (a `Whole`), such as 150 for 1.50.
 */
function decimalKernel(operator: ArithmeticOperator, leftScale: number, rightScale: number, scale: number): Kernel {
  if (operator === "*") return multiplyWhole;
  if (operator === "/") {
    // The dividend is scaled up first, so that the division of two integers gives the result's digits after the point.
    const factor = powerOfTenWhole(scale + rightScale - leftScale);
    return (left: Whole, right: Whole) => {
      const dividend = multiplyWhole(left, factor);
      return right === 0 || remainderWhole(dividend, right) !== 0 ? null : divideWhole(dividend, right);
    };
  }
  const kernel = { "+": addWhole, "-": subtractWhole, "%": bigintKernels["%"] }[operator];
  return (left: Whole, right: Whole) => kernel(rescale(left, leftScale, scale), rescale(right, rightScale, scale));
}

/**
 * Types a binary operator. `+` also joins two strings. Numbers are widened to a common type, and integers wrap around.
 */
export function arithmetic(
  operator: ArithmeticOperator,
  [left, right]: readonly [TypedExpression, TypedExpression],
  at: Place,
): TypedExpression {
  if (operator === "+" && left.type.kind === "VARCHAR" && right.type.kind === "VARCHAR")
    return operation("+", [left, right], stringType, at, (args, context) =>
      withErrorPlace(concatenation(args, context, at), "+", at),
    );
  if (!isNumber(left.type) || !isNumber(right.type)) {
    const types = `${typeText(left.type)} ${operator} ${typeText(right.type)}`;
    throw refusal(`${types} cannot be computed; CAST the operands to numbers`, at);
  }
  const wider = widerNumber(left.type, right.type);
  if (wider.kind !== "DECIMAL") {
    const kernels = wider.kind === "INT" ? intKernels : wider.kind === "BIGINT" ? bigintKernels : doubleKernels;
    const args = [implicitCast(left, wider, at), implicitCast(right, wider, at)];
    return operation(operator, args, wider, at, (computes) => compileBinary(operator, kernels[operator], computes, at));
  }
  const leftType = asDecimal(left.type);
  const rightType = asDecimal(right.type);
  const type = decimalResult(operator, leftType, rightType) as DecimalType;
  if (type.precision > decimalDigitsMax)
    throw refusal(`the result would be ${typeText(type)}; the limit is ${decimalDigitsMax} digits, so CAST first`, at);
  const kernel = decimalKernel(operator, leftType.scale, rightType.scale, type.scale);
  return operation(operator, [left, right], type, at, (computes) => compileBinary(operator, kernel, computes, at));
}

/** Compiles `+` on strings. As in ksqlDB, a null is written as `null`. That is hardly ever meant, so it is reported. */
function concatenation([first, second]: readonly Compute[], context: RowContext, at: Place): Compute {
  const nullError = rowError("an operand of + is null, and has become the word null; use CONCAT or IFNULL", at);
  return (row) => {
    const left = first!(row);
    const right = second!(row);
    if (left === null || right === null) context.report(nullError);
    const text = `${left}${right}`;
    checkLength(text.length);
    return text;
  };
}

const nullOperand = (operator: string, at: Place) =>
  rowError(`an operand of ${operator} is null; IFNULL can replace it with a number`, at);

/**
 * Compiles a binary operator into a function of a row. `kernel` does the arithmetic, and returns null for a division by
 * zero, or for a DECIMAL quotient that is not exact. The function throws in these cases, and if an operand is null.
 */
function compileBinary(operator: string, kernel: Kernel, args: readonly Compute[], at: Place): Compute {
  // The three errors below are made once, because making one for each failing row would be slow.
  const [first, second] = args as [Compute, Compute];
  const nullError = nullOperand(operator, at);
  const divisionByZeroError = rowError("division by zero", at);
  const roundingError = rowError("the quotient would need rounding; CAST an operand to DOUBLE", at);
  return (row) => {
    const left = first(row);
    const right = second(row);
    if (left === null || right === null) throw nullError;
    const result = kernel(left as never, right as never);
    // A BIGINT or a DECIMAL is held as a bigint only if it is large, so zero is always the number 0.
    if (result === null) throw right === 0 ? divisionByZeroError : roundingError;
    return result;
  };
}

const negations: Readonly<Record<string, (value: never) => Whole>> = {
  INT: (value: number) => -value | 0,
  BIGINT: (value: Whole) => wrapLong(negateWhole(value)),
  DECIMAL: negateWhole,
  DOUBLE: (value: number) => -value,
};

/** Types a `+` or `-` before a number. */
export function signed(operator: "+" | "-", operand: TypedExpression, at: Place): TypedExpression {
  const negate = negations[operand.type.kind];
  if (negate === undefined) throw refusal(`the sign ${operator} needs a number, not ${typeText(operand.type)}`, at);
  return operation(operator, [operand], operand.type, at, ([compute]) => {
    const nullError = nullOperand(operator, at);
    return (row) => {
      const value = compute!(row);
      if (value === null) throw nullError;
      return operator === "-" ? negate(value as never) : value;
    };
  });
}
