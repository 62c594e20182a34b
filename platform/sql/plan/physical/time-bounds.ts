// Finds out how far apart the event times of two joined rows may be, from conditions such as `l.t >= r.t - INTERVAL '5' MINUTE`.
import { dayMs } from "@blumfeld/core/java";
import { compile, type RunContext, type TypedExpression } from "../../expressions/index.ts";
import type { Value } from "../../values/value.ts";
import type { PlanColumn } from "../base/column.ts";
import { columnsOf, isCallOf } from "../base/expression.ts";

export interface TimeBounds {
  readonly leftTime: number;
  /** The column with the right side's time, as an index of the joined row. */
  readonly rightTime: number;
  /** The event time of the left row minus that of the right row is at least `lowerMs` and at most `upperMs`. */
  readonly lowerMs: number;
  readonly upperMs: number;
}

interface TimePlus {
  readonly column: number;
  /** The two differ for months, which have no fixed length. */
  readonly leastMs: number;
  readonly mostMs: number;
}

const hasMonths = (expression: TypedExpression): boolean =>
  expression.type.kind === "INTERVAL_MONTH" || (expression.kind === "call" && expression.args.some(hasMonths));

/** An interval of months is measured from each day of four years. A skipped leap day, as in 2100, changes its length by one more day. */
const leapCycleDays = 4 * 365 + 1;

/** Recognizes a time attribute plus a constant, such as `r.t - INTERVAL '5' MINUTE`. Null for other expressions. */
function timePlus(expression: TypedExpression, columns: readonly PlanColumn[], constants: RunContext): TimePlus | null {
  const [column, ...more] = [...columnsOf(expression)];
  if (column === undefined || more.length > 0 || columns[column]!.time === null) return null;
  const compute = compile(expression, constants);
  const msAt = (time: number): number => {
    const row: Value[] = [];
    row[column] = time;
    return Number(compute(row)) - time;
  };
  // The expression must add a constant to the time. To check this, it is computed for two different times: it must add the same number to both.
  const ms = msAt(1_000_000_000_000);
  const other = msAt(1_600_000_123_456);
  if (!hasMonths(expression)) return ms === other ? { column, leastMs: ms, mostMs: ms } : null;
  if ((ms - other) % dayMs !== 0) return null;
  const lengths = Array.from({ length: leapCycleDays }, (_, day) => msAt(1_000_000_000_000 + day * dayMs));
  return { column, leastMs: Math.min(...lengths) - dayMs, mostMs: Math.max(...lengths) + dayMs };
}

/**
 * Finds the bounds that these conditions set for the difference between the event times of the two sides. Returns null unless there are both a lower and an
 * upper bound.
 */
export function timeBoundsOf(
  conditions: readonly TypedExpression[],
  columns: readonly PlanColumn[],
  leftCount: number,
  constants: RunContext,
): TimeBounds | null {
  let lowerMs = Number.NEGATIVE_INFINITY;
  let upperMs = Number.POSITIVE_INFINITY;
  let times: readonly [number, number] | null = null;
  for (const condition of conditions) {
    if (!isCallOf(condition, "<", "<=", ">", ">=", "=")) continue;
    const [one, other] = condition.args.map((arg) => timePlus(arg, columns, constants));
    if (!one || !other || one.column < leftCount === other.column < leftCount) continue;
    const isLeftFirst = one.column < leftCount;
    const [left, right] = isLeftFirst ? [one, other] : [other, one];
    const { name } = condition.fn;
    const isUpper = name.startsWith("<") === isLeftFirst;
    const strict = name === "<" || name === ">" ? 1 : 0;
    if (name === "=" || isUpper) upperMs = Math.min(upperMs, right.mostMs - left.leastMs - strict);
    if (name === "=" || !isUpper) lowerMs = Math.max(lowerMs, right.leastMs - left.mostMs + strict);
    times = [left.column, right.column];
  }
  if (times === null || !Number.isFinite(lowerMs) || !Number.isFinite(upperMs)) return null;
  return { leftTime: times[0], rightTime: times[1], lowerMs, upperMs };
}
