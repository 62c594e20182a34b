// The aggregate functions for variances and standard deviations. Those of integers are exact, except for their fraction.
// The others are computed in DOUBLE, updated with each row, and converted to the type of the argument.
import type { CountChanged } from "../../expressions/typed.ts";
import {
  averageShape,
  bigintType,
  doubleType,
  isInteger,
  notNull,
  orNull,
  rowType,
  type SqlType,
  typeText,
} from "../../types/index.ts";
import type { Value, Whole } from "../../values/value.ts";
import { whole } from "../../values/whole.ts";
import { numberCaster, wrapInteger } from "../cast/numbers.ts";
import {
  type AggregateArguments,
  type AggregateDefinition,
  inPlace,
  type Steps,
  type TypedAggregate,
} from "./definition.ts";
import { exactOf, exactProduct, exactSum, quotientOf, roundedOf } from "./exact-number.ts";
import { corrected, notFiniteSumOf, type RoundedAccumulator, tolerances, withExactTotals } from "./exact-totals.ts";
import { integerRoot, integerTotalsOf, integerVariance, squaresTimesCount } from "./exact-variance.ts";
import { onlyNumber } from "./numbers.ts";

const accumulatorType = rowType([
  { name: "count", type: notNull(bigintType) },
  { name: "mean", type: notNull(doubleType) },
  { name: "squares", type: notNull(doubleType) },
]);

interface Spread {
  /** Whether the rows are only a sample (VAR_SAMP, STDDEV_SAMP), so that the sum of squares is divided by the number of rows minus one. */
  readonly isSample: boolean;
  readonly isRoot: boolean;
}

const divisorOf = (count: number, { isSample }: Spread): number => (isSample ? count - 1 : count);

const resultTypeOf = (type: SqlType): SqlType =>
  type.kind === "DECIMAL" ? { kind: "DECIMAL", ...averageShape(type), nullable: true } : type;

function spread(call: AggregateArguments, kind: Spread): TypedAggregate {
  const { type } = onlyNumber(call);
  const make: TypedAggregate["make"] = (retracts, changed) => {
    const steps = spreadSteps(call.name, type, kind, changed);
    if (isInteger(type)) return inPlace(withExactTotals(steps, integerSpread(call.name, type, kind, changed), changed));
    return inPlace(retracts ? withExactTotals(steps, roundedSpread(type), changed) : steps);
  };
  return { args: call.args, type: orNull(resultTypeOf(type)), make };
}

const roundedSpread = (type: SqlType): RoundedAccumulator => ({
  partCount: 3,
  countIndex: 0,
  numberOf: numberCaster(type, doubleType) as RoundedAccumulator["numberOf"],
  totalsOf([count, mean, squares]) {
    const sum = exactProduct(exactOf(count!), exactOf(mean!));
    return [sum, exactSum(exactOf(squares!), exactProduct(sum, exactOf(mean!))), 0, 0];
  },
  correct(parts, totals) {
    if (notFiniteSumOf(totals) !== null) {
      parts.fill(Number.NaN, 1, 3);
      return;
    }
    const [sum] = totals;
    const [count, mean, squares] = parts;
    const rightMean = roundedOf(quotientOf(sum, count!));
    const rightSquares = roundedOf(quotientOf(squaresTimesCount(totals, count!), count!));
    // The next value's distance from the mean enters the squares, so the mean must be right beside the deviation too.
    const meanScale = Math.min(Math.abs(rightMean), Math.sqrt(rightSquares / count!));
    parts[1] = corrected(mean!, rightMean, tolerances.DOUBLE * meanScale);
    parts[2] = corrected(squares!, rightSquares, tolerances.DOUBLE * rightSquares);
  },
});

const overflowReason = (name: string, type: SqlType): string =>
  `a result of ${name} does not fit ${typeText(orNull(type))}; CAST its values to DOUBLE`;

/** Converts a result to its type, and counts it if it is too large. */
function resultCaster(name: string, type: SqlType, changed?: CountChanged): (number: number) => Value {
  const cast = numberCaster(doubleType, type)!;
  const reason = overflowReason(name, type);
  return (number) => {
    const result = cast(number) ?? null;
    const hasOverflowed = result === Number.POSITIVE_INFINITY && Number.isFinite(number);
    if (result === null || hasOverflowed) changed?.(reason, `${number}`);
    return result;
  };
}

/** The result of integers comes from their totals, because cutting the fraction off 3.9999999999999982 would give 3. */
function integerSpread(name: string, type: SqlType, kind: Spread, changed?: CountChanged): RoundedAccumulator {
  const cast = numberCaster(doubleType, type)!;
  const reason = overflowReason(name, type);
  return {
    ...roundedSpread(type),
    numberOf: (value) => value as Whole,
    totalsOf: ([count, mean, squares]) => integerTotalsOf(count!, mean!, squares!),
    exactResult(count, totals) {
      const divisor = divisorOf(count, kind);
      if (divisor <= 0) return null;
      const variance = integerVariance(totals, count, divisor);
      const result = whole(kind.isRoot ? integerRoot(variance) : variance);
      if (wrapInteger(result, type.kind) === result) return result;
      changed?.(reason, `${result}`);
      return cast(Number(result))!;
    },
  };
}

function spreadSteps(name: string, type: SqlType, kind: Spread, changed?: CountChanged): Steps {
  const numberOf = numberCaster(type, doubleType)!;
  const resultOf = resultCaster(name, resultTypeOf(type), changed);
  return {
    name,
    accumulatorType,
    create: () => [0, 0, 0],
    add(parts, [value]) {
      if (value === null) return;
      const number = numberOf(value!) as number;
      const count = (parts[0] as number) + 1;
      const distance = number - (parts[1] as number);
      const mean = (parts[1] as number) + distance / count;
      parts[0] = count;
      parts[1] = mean;
      parts[2] = (parts[2] as number) + distance * (number - mean);
    },
    retract(parts, [value]) {
      if (value === null) return;
      const number = numberOf(value!) as number;
      const count = (parts[0] as number) - 1;
      const distance = number - (parts[1] as number);
      const mean = count === 0 ? 0 : (parts[1] as number) - distance / count;
      parts[0] = count;
      parts[1] = mean;
      parts[2] = count === 0 ? 0 : (parts[2] as number) - distance * (number - mean);
    },
    merge(parts, other) {
      const [count, mean, squares] = parts as number[];
      const [otherCount, otherMean, otherSquares] = other as number[];
      const total = count! + otherCount!;
      if (total === 0) return;
      const distance = otherMean! - mean!;
      parts[0] = total;
      parts[1] = mean! + (distance * otherCount!) / total;
      parts[2] = squares! + otherSquares! + (distance * distance * count! * otherCount!) / total;
    },
    result([count, , squares]): Value {
      const divisor = divisorOf(count as number, kind);
      if (divisor <= 0) return null;
      // Rounding errors can have left a sum of squares below 0 in the state of an earlier release.
      const variance = Math.max(squares as number, 0) / divisor;
      return resultOf(kind.isRoot ? Math.sqrt(variance) : variance);
    },
  };
}

const define = (names: readonly string[], about: string, kind: Spread): AggregateDefinition => ({
  names,
  forms: names.map((name) => `${name}([DISTINCT] number)`),
  about: `${about} It has the type of the numbers, and is computed in DOUBLE unless they are integers.`,
  type: (call) => spread(call, kind),
});

export const varianceAggregates: readonly AggregateDefinition[] = [
  define(["STDDEV_POP"], "The standard deviation of all values.", { isSample: false, isRoot: true }),
  define(["STDDEV_SAMP", "STDDEV"], "The standard deviation, where the rows are a sample.", {
    isSample: true,
    isRoot: true,
  }),
  define(["VAR_POP"], "The variance of all values.", { isSample: false, isRoot: false }),
  define(["VAR_SAMP", "VARIANCE"], "The variance, where the rows are a sample.", { isSample: true, isRoot: false }),
];
