// Calls that have the same result for every row. Flink computes them when it plans a query, and keeps only as much of the result as its type has room for.
import { characterCount, firstCharacters } from "../functions/cast/caster.ts";
import { isNumeric } from "../types/index.ts";
import type { Value } from "../values/value.ts";
import type { TypedExpression } from "./typed.ts";

export function isConstant(expression: TypedExpression): boolean {
  if (expression.kind !== "call") return expression.kind === "literal";
  return expression.fn.isDeterministic && expression.args.length > 0 && expression.args.every(isConstant);
}

/**
 * Makes the function that fits the result of a constant call to its type. Null: the result stays as it is. A CHAR is cut or padded to its length, so UPPER('ß')
 * gives one letter. A TIME(0) loses its milliseconds, and a FLOAT keeps seven digits. Nothing is cut from results that depend on a column, or from the inner
 * calls of a constant expression.
 */
export function fitterOf(constant: TypedExpression): ((value: Value) => Value) | null {
  const { type } = constant;
  switch (type.kind) {
    case "CHAR":
      return (value) => withLength(value as string, type.length);
    case "TIME":
      return (value) => (value as number) - ((value as number) % 10 ** Math.max(0, 3 - type.precision));
    case "FLOAT":
      return isWrittenNumber(constant) ? null : (value) => withSevenDigits(value as number);
    default:
      return null;
  }
}

function withLength(text: string, length: number): string {
  return firstCharacters(text, length).padEnd(length + text.length - characterCount(text));
}

/** Whether an expression is a number that Flink does not compute, but takes as it is written: `1.2345678`, or `CAST(1.2345678 AS FLOAT)`. */
function isWrittenNumber(expression: TypedExpression): boolean {
  if (expression.kind !== "call") return isNumeric(expression.type);
  return expression.fn.name === "CAST" && isWrittenNumber(expression.args[0]!);
}

/** Rounds a FLOAT to seven significant digits. A half is rounded to the even digit. */
function withSevenDigits(value: number): number {
  if (value === 0) return value;
  const [, even, exponent] = /^(-?\d\.\d{5}[02468])50*(e.+)$/.exec(value.toExponential(40)) ?? [];
  return Math.fround(Number(even === undefined ? value.toPrecision(7) : `${even}${exponent}`));
}
