// For tests: computes every call inside an expression by itself, so that a difference from Flink can be traced to the call that causes it.
import { dayMs } from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import { isTimestamp, type SqlType } from "../../types/index.ts";
import { msOf } from "../../values/calendar.ts";
import type { Row, Value, Whole } from "../../values/value.ts";
import { compile } from "../compile.ts";
import type { RunContext, TypedExpression } from "../typed.ts";

/** A part of an expression, with its value for one row. */
export interface Step {
  /** The name of the function, or "column" or "literal". */
  readonly name: string;
  readonly type: SqlType;
  /** Undefined: the call fails for this row. The whole expression may still have a value, for example if the call is in a branch of CASE that is not taken. */
  readonly value: Value | undefined;
  readonly args: readonly Step[];
}

/** The milliseconds since 1970 of a date or timestamp. NaN for NULL and for other types, so that every comparison with it is false. */
export function msIn({ type, value }: Step): number {
  if (value === null || value === undefined) return Number.NaN;
  if (type.kind === "DATE") return (value as number) * dayMs;
  return isTimestamp(type) && "precision" in type ? msOf(value as Whole, type.precision) : Number.NaN;
}

function attempt(expression: TypedExpression, row: Row, context: RunContext): Value | undefined {
  try {
    return compile(expression, context)(row);
  } catch (error) {
    if (error instanceof SqlError) return undefined;
    throw error;
  }
}

/** The expression and all its parts, the outermost first. */
export function stepsOf(expression: TypedExpression, row: Row, context: RunContext): readonly Step[] {
  const parts = expression.kind === "call" ? expression.args.map((arg) => stepsOf(arg, row, context)) : [];
  const step: Step = {
    name: expression.kind === "call" ? expression.fn.name : expression.kind,
    type: expression.type,
    value: attempt(expression, row, context),
    args: parts.map(([arg]) => arg!),
  };
  return [step, ...parts.flat()];
}
