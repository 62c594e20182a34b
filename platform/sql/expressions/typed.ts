// Typed expressions: all names are resolved and all types are known. The planner moves and splits these; `compile.ts` turns them into functions.

import type { Place } from "../errors.ts";
import type { LargeValues } from "../operators/index.ts";
import type { SqlType } from "../types/type.ts";
import type { Row, Value } from "../values/value.ts";

export type TypedExpression =
  /** The value of the input row's column with this index. */
  | { readonly kind: "column"; readonly index: number; readonly type: SqlType }
  | { readonly kind: "literal"; readonly value: Value; readonly type: SqlType }
  | {
      readonly kind: "call";
      readonly fn: ScalarFunction;
      readonly args: readonly TypedExpression[];
      readonly type: SqlType;
      readonly at: Place | null;
    };

/** What SQL functions get from outside while a query runs: the time, random numbers and settings. They have no other clock. */
export interface RunContext {
  /** The current time in milliseconds since 1970. While one row is processed, it stays the same, so that all calls of CURRENT_TIMESTAMP agree. */
  now(): number;
  /** Returns a random number from 0 up to, but not including, 1. */
  random(): number;
  /** The setting `table.local-time-zone`. */
  readonly timeZone: string;
  /** The current watermark when the row is processed, for CURRENT_WATERMARK. Null before the first watermark. */
  watermark(): number | null;
  /** Missing: nobody counts such values. */
  readonly changed?: CountChanged | undefined;
}

/** Counts a value that does not fit its type, and was replaced by another. `sample` is the text of the right value. */
export type CountChanged = (reason: string, sample: string) => void;

export type Compute = (row: Row) => Value;

/** A scalar function whose argument types have been checked. Operators, CASE and CAST are scalar functions too. */
export interface ScalarFunction {
  /** The function's name in Flink: `UPPER`, `+`, `IS NULL`, `CASE`. */
  readonly name: string;
  /** Whether equal arguments always give equal results. This is false for functions such as RAND and NOW. */
  readonly isDeterministic: boolean;
  /** Set if the function only returns the field with this index of its argument, which is a row. */
  readonly fieldIndex?: number;
  /**
   * The arguments as a plan's text shows them, if the function converts them itself. Stored jobs find their state by
   * that text, so it must not change.
   */
  readonly shownArgs?: ((args: readonly TypedExpression[]) => readonly TypedExpression[]) | undefined;
  /**
   * Makes the function that computes a call's value for a row. `args` compute the values of the arguments, whose types are `types`; `result` is the type of the
   * call.
   */
  compile(args: readonly Compute[], types: readonly SqlType[], result: SqlType, context: RunContext): Compute;
  /**
   * Only asynchronous functions have this method, and it is used instead of `compile`. It resolves with the function's value for these arguments. The planner
   * makes these calls in a step of their own, before the other functions are computed.
   */
  later?(args: Row): Promise<Value>;
}

/**
 * An aggregate function whose argument types have been checked. What it keeps for a group is the accumulator: a value of the type `accumulatorType`, so that it
 * can be stored like any other.
 */
export interface AggregateFunction {
  readonly name: string;
  readonly accumulatorType: SqlType;
  /** Returns the accumulator of a group that has no rows yet. */
  create(): Value;
  add(accumulator: Value, args: Row): Value;
  /** Takes back a row that was added to the accumulator before. Null: the function cannot do that. */
  readonly retract: ((accumulator: Value, args: Row) => Value) | null;
  merge(accumulator: Value, other: Value): Value;
  result(accumulator: Value): Value;
  /** Missing: an accumulator is always stored whole. */
  readonly large?: LargeValues | undefined;
}
