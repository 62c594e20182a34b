// Aggregates that count and add. All of them can take a row back.
import { addWhole, multiplyWhole, subtractWhole } from "@blumfeld/sql/kernels";
import type { Row, Value, Whole } from "@blumfeld/sql/values";
import { bigintType, doubleType, intType, type SqlType, structType } from "../../base/types.ts";
import { type AggregateCall, type Aggregator, aggregate, aggregating } from "../base/definition.ts";
import { anyDecimal, anyType, arrayOf } from "../base/signature.ts";
import { adderOf, doubleAdder, integerFitter } from "./adders.ts";

const plainNumbers = [intType, bigintType, doubleType];

interface Reversible<State extends Value> {
  readonly type: SqlType;
  readonly empty: State;
  /** Adds a row if the sign is 1, and takes it back if it is −1. Not called if the first argument is null. */
  change(state: State, args: Row, sign: number): State;
  merge(one: State, other: State): State;
  result(state: State): Value;
}

/** Makes an aggregator that adds and retracts rows with the same function, and ignores those whose argument is null. */
function reversible<State extends Value>({ change, empty, merge, result, type }: Reversible<State>): Aggregator {
  return {
    accumulatorType: type,
    create: () => empty,
    add: (state, args) => (args[0] === null ? state : change(state as State, args, 1)),
    retract: (state, args) => (args[0] === null ? state : change(state as State, args, -1)),
    merge: merge as Aggregator["merge"],
    result: result as Aggregator["result"],
  };
}

const count: Aggregator = {
  accumulatorType: bigintType,
  create: () => 0,
  add: (state, args) => (args[0] === null ? state : addWhole(state as Whole, 1)),
  retract: (state, args) => (args[0] === null ? state : subtractWhole(state as Whole, 1)),
  merge: (one, other) => addWhole(one as Whole, other as Whole),
  result: (state) => state,
};

/** Implements SUM or, with `isOfLists`, SUM_LIST. */
function sumAggregator({ context, result: type }: AggregateCall, isOfLists: boolean): Aggregator {
  const add = adderOf(type, context);
  const totalOf = (list: Row) => list.reduce<Whole>((total, each) => add(total, (each ?? 0) as Whole, 1), 0);
  return reversible<Whole>({
    type,
    empty: 0,
    change: (state, args, sign) => add(state, isOfLists ? totalOf(args[0] as Row) : (args[0] as Whole), sign),
    merge: (one, other) => add(one, other, 1),
    result: (state) => state,
  });
}

const stateType = (fields: Record<string, SqlType>): SqlType =>
  structType(Object.entries(fields).map(([name, type]) => ({ name, type })));

/** Implements AVG. The state is the sum and the count, so that a row can be taken back. */
function average(type: SqlType, { context }: AggregateCall): Aggregator {
  const add = adderOf(type, context);
  return reversible<readonly [sum: Whole, count: number]>({
    type: stateType({ SUM: type, COUNT: bigintType }),
    empty: [0, 0],
    change: (state, args, sign) => [add(state[0], args[0] as Whole, sign), state[1] + sign],
    merge: (one, other) => [add(one[0], other[0], 1), one[1] + other[1]],
    result: (state) => (state[1] === 0 ? 0 : Number(state[0]) / state[1]),
  });
}

/**
 * Implements the variance of a sample, to which `finish` is applied. M2 is the sum of the squared distances from the
 * mean, updated as by Youngs and Cramer. The state is the sum, the count and M2. `sign` is 1 to add a row, and -1 to
 * take it back.
 */
function variance(type: SqlType, { context }: AggregateCall, finish: (variance: number) => number): Aggregator {
  const add = adderOf(type, context);
  const addSquare = doubleAdder(context);
  const fitBigint = integerFitter("BIGINT", context);
  // This is the value's distance from the mean, times the number of rows. For integers it needs no rounding.
  const distance = (value: Whole, total: Whole, rows: number): number =>
    type.kind === "DOUBLE"
      ? (value as number) * (rows + 1) - ((total as number) + (value as number))
      : Number(fitBigint(subtractWhole(multiplyWhole(value, rows), total)));
  return reversible<readonly [sum: Whole, count: number, m2: number]>({
    type: stateType({ SUM: type, COUNT: bigintType, M2: doubleType }),
    empty: [0, 0, 0],
    change([total, rows, m2], args, sign) {
      // M2 changes by the squared distance, divided by the product of the numbers of rows before and after the change.
      const pairs = rows * (rows + sign);
      const step = pairs === 0 ? 0 : distance(args[0] as Whole, total, rows) ** 2 / pairs;
      const squares = rows + sign < 2 ? 0 : Math.max(0, addSquare(m2, step, sign));
      return [add(total, args[0] as Whole, sign), rows + sign, squares];
    },
    merge([total, rows, m2], [otherTotal, otherRows, otherM2]) {
      // M2 of the whole is that of both parts, plus a term for the gap between their means.
      const gap = rows === 0 || otherRows === 0 ? 0 : Number(total) / rows - Number(otherTotal) / otherRows;
      const between = gap === 0 ? 0 : (rows * otherRows * gap * gap) / (rows + otherRows);
      return [add(total, otherTotal, 1), rows + otherRows, m2 + otherM2 + between];
    },
    result: ([, rows, m2]) => (rows < 2 ? 0 : finish(m2 / (rows - 1))),
  });
}

/** Implements CORRELATION, Pearson's coefficient. The state has the sums of x, y, x², y² and xy, and the count. */
function correlation({ context }: AggregateCall): Aggregator {
  const add = doubleAdder(context);
  return reversible<readonly number[]>({
    type: stateType({
      X_SUM: doubleType,
      Y_SUM: doubleType,
      X_SQUARED_SUM: doubleType,
      Y_SQUARED_SUM: doubleType,
      XY_SUM: doubleType,
      COUNT: bigintType,
    }),
    empty: [0, 0, 0, 0, 0, 0],
    /** Adds a pair to the sums of x, y, x², y² and xy and to the count, or takes it back if `sign` is -1. */
    change(state, args, sign) {
      if (args[1] === null) return state;
      const x = Number(args[0]);
      const y = Number(args[1]);
      return [x, y, x * x, y * y, x * y, 1].map((term, index) => add(state[index]!, term, sign));
    },
    merge: (one, other) => one.map((term, index) => term + other[index]!),
    result(state) {
      const [x, y, xx, yy, xy, rows] = state as [number, number, number, number, number, number];
      return rows < 2 ? Number.NaN : (rows * xy - x * y) / Math.sqrt((rows * xx - x * x) * (rows * yy - y * y));
    },
  });
}

/** Declares an overload for each of INT, BIGINT and DOUBLE, all of which return a DOUBLE. */
const ofNumbers = (make: (type: SqlType, call: AggregateCall) => Aggregator) =>
  plainNumbers.map((type) => aggregating({ value: type }, doubleType, (call) => make(type, call)));

export const numberAggregates = [
  aggregate(
    "COUNT",
    "The number of values that are not null. `COUNT(*)` counts rows. Works on tables.",
    aggregating({ value: anyType }, bigintType, () => count),
  ),
  aggregate(
    "SUM",
    "The sum, starting at 0. Integers wrap around; a DECIMAL that overflows fails the query. Works on tables.",
    ...[...plainNumbers, anyDecimal].map((type) =>
      aggregating({ value: type }, type, (call) => sumAggregator(call, false)),
    ),
  ),
  aggregate(
    "SUM_LIST",
    "The sum of the elements of all arrays. Works on tables.",
    ...plainNumbers.map((type) => aggregating({ values: arrayOf(type) }, type, (call) => sumAggregator(call, true))),
  ),
  aggregate("AVG", "The mean, or 0 if all values are null. Works on tables.", ...ofNumbers(average)),
  aggregate(
    "STDDEV_SAMPLE",
    "The standard deviation of a sample, or 0 for fewer than two values. Works on tables.",
    ...ofNumbers((type, call) => variance(type, call, Math.sqrt)),
  ),
  aggregate(
    "STDDEV_SAMP",
    "Despite its name, the variance of a sample, as in ksqlDB. STDDEV_SAMPLE is its square root. Works on tables.",
    ...ofNumbers((type, call) => variance(type, call, (value) => value)),
  ),
  aggregate(
    "CORRELATION",
    "Pearson's coefficient of the pairs without a null, or NaN for fewer than two. Works on tables.",
    ...plainNumbers.map((type) => aggregating({ x: type, y: type }, doubleType, correlation)),
  ),
];
