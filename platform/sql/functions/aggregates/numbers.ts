// The aggregate functions COUNT, SUM and AVG.
import { SqlError } from "../../errors.ts";
import type { AggregateFunction, CountChanged, TypedExpression } from "../../expressions/typed.ts";
import {
  averageShape,
  bigintType,
  doubleType,
  isApproximate,
  isNumeric,
  notNull,
  orNull,
  rowType,
  type SqlType,
} from "../../types/index.ts";
import { divideDecimal, fitsDecimal } from "../../values/decimal.ts";
import type { Value, Whole } from "../../values/value.ts";
import { addWhole, divideWhole, subtractWhole } from "../../values/whole.ts";
import { wrapInteger } from "../cast/numbers.ts";
import { integerFitter } from "../cast/overflow.ts";
import {
  type AggregateArguments,
  type AggregateDefinition,
  inPlace,
  type Parts,
  type Steps,
  type TypedAggregate,
} from "./definition.ts";
import { exactOf, roundedOf } from "./exact-number.ts";
import { corrected, notFiniteSumOf, type RoundedAccumulator, tolerances, withExactTotals } from "./exact-totals.ts";

export function onlyNumber({ args, at, name }: AggregateArguments): TypedExpression {
  const [value] = args;
  if (args.length !== 1 || !isNumeric(value!.type)) throw new SqlError("validate", `${name} takes one number`, at);
  return value!;
}

const fields = (...types: readonly SqlType[]): SqlType =>
  rowType(types.map((type, index) => ({ name: `f${index}`, type })));

const countRows: AggregateFunction = {
  name: "COUNT",
  accumulatorType: notNull(bigintType),
  create: () => 0,
  add: (count) => (count as number) + 1,
  retract: (count) => (count as number) - 1,
  merge: (count, other) => (count as number) + (other as number),
  result: (count) => count,
};

/** COUNT(value): counts the rows whose argument is not null. */
export const countValues: AggregateFunction = {
  ...countRows,
  add: (count, [value]) => (value === null ? count : (count as number) + 1),
  retract: (count, [value]) => (value === null ? count : (count as number) - 1),
};

function counted({ args, at }: AggregateArguments): TypedAggregate {
  if (args.length > 1) throw new SqlError("plan", "COUNT takes one value, or *", at);
  const fn = args.length === 0 ? countRows : countValues;
  return { args, type: notNull(bigintType), make: () => fn };
}

/** How a sum of numbers of one type is kept: the type of the sum, and how a number is added to it or subtracted from it. */
interface Adder {
  readonly type: SqlType;
  add(sum: Value, value: Value): Value;
  subtract(sum: Value, value: Value): Value;
}

/**
 * How SUM adds numbers of this type. The sum of integers has their type, and wraps around when it overflows. If the sum of DECIMALs needs more than 38
 * digits, it becomes null. Both are as in Flink, and are reported to `changed`.
 */
function sumAdder(type: SqlType, changed?: CountChanged): Adder {
  if (type.kind === "DECIMAL") {
    const sumType: SqlType = { kind: "DECIMAL", precision: 38, scale: type.scale, nullable: true };
    const fitted = (sum: Value, value: Value, compute: (left: Whole, right: Whole) => Whole): Value => {
      if (sum === null) return null;
      const result = compute(sum as Whole, value as Whole);
      if (fitsDecimal(result, 38)) return result;
      changed?.("a sum has more than 38 digits, and became NULL", "");
      return null;
    };
    return {
      type: sumType,
      add: (sum, value) => fitted(sum, value, addWhole),
      subtract: (sum, value) => fitted(sum, value, subtractWhole),
    };
  }
  if (isApproximate(type)) {
    const round = type.kind === "FLOAT" ? Math.fround : (value: number): number => value;
    return {
      type: orNull(type),
      add: (sum, value) => round((sum as number) + (value as number)),
      subtract: (sum, value) => round((sum as number) - (value as number)),
    };
  }
  const wrapped = integerFitter("a sum", type, changed);
  return {
    type: orNull(type),
    add: (sum, value) => wrapped(addWhole(sum as Whole, value as Whole)),
    subtract: (sum, value) => wrapped(subtractWhole(sum as Whole, value as Whole)),
  };
}

/** Computes the answer from the sum and the count. It is only called if the count is not 0. */
type SumResult = (sum: Value, count: number) => Value;

/** The accumulator has the sum and the count of the values that are not null. */
function sumSteps(name: string, adder: Adder, result: SumResult): Steps {
  return {
    name,
    accumulatorType: fields(adder.type, notNull(bigintType)),
    create: () => [0, 0],
    add(parts, [value]) {
      if (value === null) return;
      parts[0] = adder.add(parts[0]!, value!);
      parts[1] = (parts[1] as number) + 1;
    },
    retract(parts, [value]) {
      if (value === null) return;
      const count = (parts[1] as number) - 1;
      // When the last value is removed from the sum, the sum starts at 0 again, even if it was NaN, infinite or null after an overflow.
      parts[0] = count === 0 ? 0 : adder.subtract(parts[0]!, value!);
      parts[1] = count;
    },
    merge(parts, other) {
      if (other[1] === 0) return;
      parts[0] = adder.add(parts[0]!, other[0]!);
      parts[1] = (parts[1] as number) + (other[1] as number);
    },
    result: ([sum, count]: Parts) => (count === 0 ? null : result(sum!, count as number)),
  };
}

const roundedSum = (kind: "FLOAT" | "DOUBLE"): RoundedAccumulator => ({
  partCount: 2,
  countIndex: 1,
  numberOf: (value) => value as number,
  totalsOf: ([sum]) => [exactOf(sum!), null, 0, 0],
  correct(parts, totals) {
    const sum = notFiniteSumOf(totals) ?? roundedOf(totals[0]);
    const right = kind === "FLOAT" ? Math.fround(sum) : sum;
    parts[0] = corrected(parts[0]!, right, tolerances[kind] * Math.abs(right));
  },
});

/** Makes an aggregate function that adds its values as numbers of this type. */
function summed(name: string, type: SqlType, result: SumResult): TypedAggregate["make"] {
  return (retracts, changed) => {
    const steps = sumSteps(name, sumAdder(type, changed), result);
    const { kind } = type;
    const needsTotals = retracts && (kind === "FLOAT" || kind === "DOUBLE");
    return inPlace(needsTotals ? withExactTotals(steps, roundedSum(kind), changed) : steps);
  };
}

function totalled(call: AggregateArguments): TypedAggregate {
  const value = onlyNumber(call);
  const make = summed("SUM", value.type, (sum) => sum);
  return { args: call.args, type: orNull(sumAdder(value.type).type), make };
}

/** AVG. The mean of integers is cut to an integer. */
function averaged(call: AggregateArguments): TypedAggregate {
  const { type } = onlyNumber(call);
  if (isApproximate(type)) {
    const round = type.kind === "FLOAT" ? Math.fround : (value: number): number => value;
    const make = summed("AVG", doubleType, (sum, count) => round((sum as number) / count));
    return { args: call.args, type: orNull(type), make };
  }
  if (type.kind === "DECIMAL") {
    const shape = averageShape(type);
    const make = summed("AVG", type, (sum, count) =>
      sum === null ? null : divideDecimal(sum as Whole, type.scale, count, 0, shape.scale),
    );
    return { args: call.args, type: { kind: "DECIMAL", ...shape, nullable: true }, make };
  }
  const make = summed("AVG", bigintType, (sum, count) => wrapInteger(divideWhole(sum as Whole, count), type.kind));
  return { args: call.args, type: orNull(type), make };
}

export const numberAggregates: readonly AggregateDefinition[] = [
  {
    names: ["COUNT"],
    forms: ["COUNT(*)", "COUNT([DISTINCT] value)"],
    about: "The number of rows, or of those where the value is not null.",
    type: counted,
  },
  {
    names: ["SUM"],
    forms: ["SUM([DISTINCT] number)"],
    about:
      "The sum. It has the type of the numbers, and wraps around with a warning if it overflows. CAST the values to BIGINT or DECIMAL if it may.",
    type: totalled,
  },
  {
    names: ["AVG"],
    forms: ["AVG([DISTINCT] number)"],
    about:
      "The mean. That of integers is cut to an integer: convert them to DOUBLE or DECIMAL before, if the rest matters.",
    type: averaged,
  },
];
