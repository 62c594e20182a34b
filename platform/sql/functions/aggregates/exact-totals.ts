// Corrects a floating point accumulator after a retraction. Subtraction cannot undo the addition of NaN, an infinity or
// a huge number, so the accumulator also keeps exact totals. See docs/decisions/0146-exact-totals-for-retractions.md.
import type { CountChanged } from "../../expressions/typed.ts";
import type { Value } from "../../values/value.ts";
import type { Parts, Steps } from "./definition.ts";
import { type ExactNumber, exactNegation, exactOf, exactProduct, exactSum } from "./exact-number.ts";

/** The sums leave out the values that are not finite. Checkpoints contain this form. */
export type Totals = readonly [
  sum: ExactNumber,
  /** Null if the function does not need the squares. */
  sumOfSquares: ExactNumber | null,
  /** How many values are NaN or positive infinity. */
  highCount: number,
  /** How many values are NaN or negative infinity. */
  lowCount: number,
];

/** An accumulator whose parts are a count and some rounded numbers. */
export interface RoundedAccumulator {
  readonly partCount: number;
  readonly countIndex: number;
  numberOf(value: Value): number | bigint;
  /** Returns the totals of values that would give these parts, which are all finite. */
  totalsOf(parts: readonly number[]): Totals;
  correct(parts: number[], totals: Totals): void;
  /** Without this method, the result is computed from the rounded parts. */
  exactResult?(count: number, totals: Totals): Value;
}

/** The fraction by which a rounded number may be wrong. */
export const tolerances = { FLOAT: 1e-6, DOUBLE: 1e-12 } as const;

/** Keeps the rounded number, which has Flink's digits, unless it differs from the right one by more than `errorMax`. */
export function corrected(rounded: number, right: number, errorMax: number): number {
  const isClose = Number.isFinite(right) && Math.abs(rounded - right) <= errorMax;
  return isClose ? rounded : right;
}

/** Returns the sum of the values that are not finite, or null if there are none. */
export function notFiniteSumOf([, , highCount, lowCount]: Totals): number | null {
  if (highCount > 0) return lowCount > 0 ? Number.NaN : Number.POSITIVE_INFINITY;
  return lowCount > 0 ? Number.NEGATIVE_INFINITY : null;
}

function withNumber([sum, sumOfSquares, highCount, lowCount]: Totals, number: number | bigint, sign: 1 | -1): Totals {
  if (typeof number === "number" && !Number.isFinite(number))
    return [sum, sumOfSquares, highCount + (number < 0 ? 0 : sign), lowCount + (number > 0 ? 0 : sign)];
  const exact = exactOf(number);
  const signed = sign > 0 ? exact : exactNegation(exact);
  return [
    exactSum(sum, signed),
    sumOfSquares && exactSum(sumOfSquares, exactProduct(signed, exact)),
    highCount,
    lowCount,
  ];
}

function merged([sum, sumOfSquares, highCount, lowCount]: Totals, other: Totals): Totals {
  const [otherSum, otherSumOfSquares, otherHighCount, otherLowCount] = other;
  return [
    exactSum(sum, otherSum),
    sumOfSquares && exactSum(sumOfSquares, otherSumOfSquares!),
    highCount + otherHighCount,
    lowCount + otherLowCount,
  ];
}

/**
 * Stores two more parts after the rounded ones: the totals, and a copy of the rounded parts. Earlier releases change
 * only the rounded parts, so a copy that differs shows that the totals are outdated.
 */
export function withExactTotals(steps: Steps, accumulator: RoundedAccumulator, changed?: CountChanged): Steps {
  const { countIndex, exactResult, numberOf, partCount } = accumulator;
  /** Null if an earlier release has left parts that are not finite, from which no totals follow. */
  const load = (parts: Parts): Totals | null => {
    const copy = parts[partCount + 1] as readonly number[] | undefined;
    if (copy?.every((part, at) => Object.is(part, parts[at]))) return parts[partCount] as Totals;
    const rounded = parts.slice(0, partCount) as number[];
    return rounded.every(Number.isFinite) ? accumulator.totalsOf(rounded) : null;
  };
  const store = (parts: Parts, totals: Totals | null): void => {
    if (totals === null) {
      parts.length = partCount;
      return;
    }
    parts[partCount] = totals as Value;
    parts[partCount + 1] = parts.slice(0, partCount);
  };
  return {
    ...steps,
    add(parts, args) {
      if (args[0] === null) return;
      const totals = load(parts);
      steps.add(parts, args);
      store(parts, totals && withNumber(totals, numberOf(args[0]!), 1));
    },
    retract(parts, args) {
      if (args[0] === null) return;
      const before = load(parts);
      steps.retract!(parts, args);
      // The steps have reset the empty accumulator.
      if (parts[countIndex] === 0) return store(parts, null);
      const totals = before && withNumber(before, numberOf(args[0]!), -1);
      if (totals === null) changed?.("an aggregate that an earlier release has stored stays NaN or infinite", "");
      else accumulator.correct(parts as number[], totals);
      store(parts, totals);
    },
    merge(parts, other) {
      const own = load(parts);
      const others = load(other);
      steps.merge(parts, other);
      store(parts, own && others && merged(own, others));
    },
    result(parts) {
      const totals = exactResult && load(parts);
      return totals ? exactResult(parts[countIndex] as number, totals) : steps.result(parts);
    },
  };
}
