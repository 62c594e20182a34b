// The aggregate functions for variances and standard deviations. They are computed in DOUBLE, updated with each row, and converted to the type of the argument.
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
import type { Value } from "../../values/value.ts";
import { numberCaster } from "../cast/numbers.ts";
import {
  type AggregateArguments,
  type AggregateDefinition,
  inPlace,
  type Steps,
  type TypedAggregate,
} from "./definition.ts";
import { exactNegation, exactOf, exactProduct, exactSum, quotientOf, roundedOf } from "./exact-number.ts";
import { corrected, notFiniteSumOf, type RoundedAccumulator, tolerances, withExactTotals } from "./exact-totals.ts";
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

const resultTypeOf = (type: SqlType): SqlType =>
  type.kind === "DECIMAL" ? { kind: "DECIMAL", ...averageShape(type), nullable: true } : type;

function spread(call: AggregateArguments, kind: Spread): TypedAggregate {
  const { type } = onlyNumber(call);
  const make: TypedAggregate["make"] = (retracts, changed) => {
    const steps = spreadSteps(call.name, type, kind, changed);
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
    const [sum, sumOfSquares] = totals;
    const [count, mean, squares] = parts;
    const squaresTimesCount = exactSum(
      exactProduct(exactOf(count!), sumOfSquares!),
      exactNegation(exactProduct(sum, sum)),
    );
    const rightMean = roundedOf(quotientOf(sum, count!));
    const rightSquares = roundedOf(quotientOf(squaresTimesCount, count!));
    // The next value's distance from the mean enters the squares, so the mean must be right beside the deviation too.
    const meanScale = Math.min(Math.abs(rightMean), Math.sqrt(rightSquares / count!));
    parts[1] = corrected(mean!, rightMean, tolerances.DOUBLE * meanScale);
    parts[2] = corrected(squares!, rightSquares, tolerances.DOUBLE * rightSquares);
  },
});

/**
 * Cuts the fraction off a variance of integers, unless only rounding errors keep it below the next integer, as in
 * 3.9999999999999982. The exact variance is a multiple of 1 / `denominator`, so a smaller gap is such an error.
 */
function wholePartOf(variance: number, denominator: number): number {
  const errorOfLastDigits = Math.min(1e-14 * variance, 0.001);
  return Math.trunc(variance + Math.max(0.5 / denominator, errorOfLastDigits));
}

/** Converts a result to its type, and counts it if more than its fraction is lost. */
function resultCaster(name: string, type: SqlType, changed?: CountChanged): (number: number) => Value {
  const cast = numberCaster(doubleType, type)!;
  const reason = `a result of ${name} does not fit ${typeText(orNull(type))}; CAST its values to DOUBLE`;
  const isWhole = isInteger(type);
  return (computed) => {
    const number = isWhole ? Math.trunc(computed) : computed;
    const result = cast(number) ?? null;
    const hasOverflowed = result === Number.POSITIVE_INFINITY && Number.isFinite(number);
    const fits = isWhole ? Number(result) === number : result !== null && !hasOverflowed;
    if (!fits) changed?.(reason, `${number}`);
    return result;
  };
}

function spreadSteps(name: string, type: SqlType, { isRoot, isSample }: Spread, changed?: CountChanged): Steps {
  const numberOf = numberCaster(type, doubleType)!;
  const resultOf = resultCaster(name, resultTypeOf(type), changed);
  const isWhole = isInteger(type);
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
      const divisor = (count as number) - (isSample ? 1 : 0);
      if (divisor <= 0) return null;
      // Rounding errors can have left a sum of squares below 0 in the state of an earlier release.
      const computed = Math.max(squares as number, 0) / divisor;
      const variance = isWhole ? wholePartOf(computed, (count as number) * divisor) : computed;
      return resultOf(isRoot ? Math.sqrt(variance) : variance);
    },
  };
}

const define = (names: readonly string[], about: string, kind: Spread): AggregateDefinition => ({
  names,
  forms: names.map((name) => `${name}([DISTINCT] number)`),
  about: `${about} It is computed in DOUBLE, and converted to the type of the numbers.`,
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
