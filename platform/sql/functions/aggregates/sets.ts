// Aggregate functions for which only the values and their counts matter, not their order: COLLECT, PERCENTILE, APPROX_COUNT_DISTINCT and the functions that
// combine BITMAP values.
import { SqlError } from "../../errors.ts";
import type { AggregateFunction, TypedExpression } from "../../expressions/typed.ts";
import {
  arrayType,
  bigintType,
  doubleType,
  intType,
  isNumeric,
  multisetType,
  notNull,
  type SqlType,
} from "../../types/index.ts";
import { Bitmap } from "../../values/bitmap.ts";
import { CountedValues } from "../../values/counted-values.ts";
import type { MapValue, Value } from "../../values/value.ts";
import { numberCaster } from "../cast/numbers.ts";
import type { AggregateArguments, AggregateDefinition, TypedAggregate } from "./definition.ts";
import { distinctOnly } from "./distinct.ts";
import { countValues, onlyNumber } from "./numbers.ts";
import { SortedCounts } from "./sorted-counts.ts";
import { type Summary, summarized } from "./summarized.ts";

/** COLLECT counts how often each value occurs. It ignores null. */
function collecting(type: SqlType): AggregateFunction {
  const change = (accumulator: Value, value: Value, by: number): Value => {
    if (value === null) return accumulator;
    const values = CountedValues.of(type, accumulator);
    values.change(value, by);
    return values;
  };
  return {
    name: "COLLECT",
    accumulatorType: multisetType(type),
    create: () => new CountedValues(type),
    add: (accumulator, [value]) => change(accumulator, value!, 1),
    retract: (accumulator, [value]) => change(accumulator, value!, -1),
    merge(accumulator, other) {
      const { keys, values } = other as MapValue;
      let merged = accumulator;
      for (const [index, value] of keys.entries()) merged = change(merged, value, values[index] as number);
      return merged;
    },
    // Returns a copy. The original changes with the next rows, but a result that was already returned must stay as it is.
    result(accumulator) {
      const { keys, values } = CountedValues.of(type, accumulator);
      return { keys, values };
    },
  };
}

function collected({ args, at }: AggregateArguments): TypedAggregate {
  const [value] = args;
  if (args.length !== 1 || value!.type.kind === "NULL") throw new SqlError("validate", "COLLECT takes one value", at);
  const { type } = value!;
  const fn = collecting(type);
  return { args, type: notNull(multisetType(type)), make: () => fn };
}

/**
 * Returns the value at the place `part` in the sorted values: 0 gives the lowest value, 0.5 the median, 1 the highest. If the place is between two values, the
 * result is interpolated.
 */
function percentileOf(sorted: SortedCounts, part: number): number {
  const place = part * (sorted.total - 1);
  const below = Math.floor(place);
  const low = sorted.at(below);
  return below === place ? low : (below + 1 - place) * low + (place - below) * sorted.at(below + 1);
}

const percentileForms = "PERCENTILE takes a number, and a constant from 0 to 1 or an array of such constants";

function percentile(call: AggregateArguments): TypedAggregate {
  const { args, at } = call;
  const value = onlyNumber({ ...call, args: args.slice(0, 1) });
  const parts = args[1] === undefined ? null : partsOf(args[1]);
  if (args.length !== 2 || parts === null) throw new SqlError("validate", percentileForms, at);
  const numberOf = numberCaster(value.type, doubleType)!;
  const isArray = args[1]!.type.kind === "ARRAY";
  const fn = summarized("PERCENTILE", value.type, () => {
    const sorted = new SortedCounts();
    return {
      onChange(each, before, after) {
        sorted.change(numberOf(each) as number, after - before);
        return true;
      },
      result() {
        if (sorted.total === 0) return null;
        const results = parts.map((part) => percentileOf(sorted, part));
        return isArray ? results : results[0]!;
      },
    };
  });
  return { args, type: isArray ? arrayType(doubleType) : doubleType, make: () => fn };
}

/**
 * The percentages in the second argument of PERCENTILE, as numbers from 0 to 1. The argument must be a constant or an array of constants. Null: it is something
 * else, or a number is not between 0 and 1.
 */
function partsOf(arg: TypedExpression): readonly number[] | null {
  if (arg.kind === "call" && arg.fn.name === "ARRAY") {
    const parts = arg.args.map(partsOf);
    return parts.includes(null) ? null : parts.flatMap((part) => part!);
  }
  if (arg.kind === "call" && arg.fn.name === "CAST") return partsOf(arg.args[0]!);
  if (arg.kind !== "literal" || arg.value === null || !isNumeric(arg.type)) return null;
  const part = numberCaster(arg.type, doubleType)!(arg.value) as number;
  return part >= 0 && part <= 1 ? [part] : null;
}

/** APPROX_COUNT_DISTINCT. It counts exactly, like COUNT(DISTINCT value); Flink's answer is an estimate if there are many values. */
function approximate({ args, at }: AggregateArguments): TypedAggregate {
  if (args.length !== 1) throw new SqlError("validate", "APPROX_COUNT_DISTINCT takes one value", at);
  const distinct = distinctOnly(countValues, [args[0]!.type]);
  // The accumulator may keep the list of arguments, which the next row uses again.
  const fn: AggregateFunction = { ...distinct, add: (accumulator, [value]) => distinct.add(accumulator, [value!]) };
  return { args, type: notNull(bigintType), isForBatch: true, make: () => fn };
}

type Combine = (left: Bitmap, right: Bitmap) => Bitmap;

const bitmapType: SqlType = { kind: "BITMAP", nullable: true };

function bitmapAggregate(
  name: string,
  about: string,
  input: SqlType,
  create: (isCount: boolean) => Summary,
  needsWholeGroup: (isCount: boolean, retracts: boolean) => boolean,
): AggregateDefinition[] {
  const type =
    (isCount: boolean) =>
    ({ args, at, name: called }: AggregateArguments): TypedAggregate => {
      const [value] = args;
      const fits = input.kind === "INT" ? ["TINYINT", "SMALLINT", "INT"] : [input.kind];
      if (args.length !== 1 || !fits.includes(value!.type.kind))
        throw new SqlError("validate", `${called} takes one ${input.kind}`, at);
      const fn = summarized(called, value!.type, () => create(isCount));
      // A summary is never evicted, so a group that it copies or rereads must be evicted together with it.
      const make = (retracts: boolean) => (needsWholeGroup(isCount, retracts) ? { ...fn, large: undefined } : fn);
      return { args, type: isCount ? bigintType : bitmapType, make };
    };
  const define = (names: string, description: string, isCount: boolean): AggregateDefinition => ({
    names: [names],
    forms: [`${names}(${input.kind === "INT" ? "number" : "bitmap"})`],
    about: description,
    type: type(isCount),
  });
  return [
    define(`BITMAP_${name}_AGG`, about, false),
    define(`BITMAP_${name}_CARDINALITY_AGG`, `How many numbers BITMAP_${name}_AGG has.`, true),
  ];
}

const resultOf = (bitmap: Bitmap | null, isCount: boolean): Value =>
  isCount ? (bitmap?.size ?? null) : (bitmap as Value);

function built(isCount: boolean): Summary {
  const numbers = new Set<number>();
  let count = 0;
  return {
    onChange(value, before, after) {
      count += Math.sign(after) - Math.sign(before);
      if (after === 0) numbers.delete(value as number);
      else if (!isCount) numbers.add(value as number);
      return true;
    },
    result: () => (count === 0 ? null : isCount ? count : (Bitmap.of([...numbers]) as Value)),
  };
}

/** AND and OR cannot take a bitmap back, so they combine all others again. */
const combined =
  (combine: Combine) =>
  (isCount: boolean): Summary => {
    let all: Bitmap | null = null;
    return {
      onChange(value, before, after) {
        const bitmap = value as unknown as Bitmap;
        if (before === 0) all = all === null ? bitmap : combine(all, bitmap);
        return after > 0;
      },
      result: () => resultOf(all, isCount),
    };
  };

/** XOR of all bitmaps. Equal bitmaps cancel each other in pairs. */
function either(isCount: boolean): Summary {
  let all = Bitmap.empty;
  let count = 0;
  return {
    onChange(value, before, after) {
      count += after - before;
      if ((after - before) % 2 !== 0) all = all.xor(value as unknown as Bitmap);
      return true;
    },
    result: () => resultOf(count === 0 ? null : all, isCount),
  };
}

export const setAggregates: readonly AggregateDefinition[] = [
  {
    names: ["COLLECT"],
    forms: ["COLLECT([DISTINCT] value)"],
    about: "A MULTISET of the values. Nulls do not count.",
    type: collected,
  },
  {
    names: ["PERCENTILE"],
    forms: ["PERCENTILE(number, part)", "PERCENTILE(number, ARRAY[part, …])"],
    about: "The number below which a part of all numbers lies: 0.5 gives the median.",
    type: percentile,
  },
  {
    names: ["APPROX_COUNT_DISTINCT"],
    forms: ["APPROX_COUNT_DISTINCT(value)"],
    about: "How many different values there are. Only for batch queries.",
    type: approximate,
  },
  ...bitmapAggregate("BUILD", "A BITMAP of the numbers.", intType, built, (isCount) => !isCount),
  ...bitmapAggregate(
    "AND",
    "The numbers that all sets have.",
    bitmapType,
    combined((left, right) => left.and(right)),
    (_, retracts) => retracts,
  ),
  ...bitmapAggregate(
    "OR",
    "The numbers of all sets.",
    bitmapType,
    combined((left, right) => left.or(right)),
    (_, retracts) => retracts,
  ),
  ...bitmapAggregate("XOR", "The numbers that an odd number of sets have.", bitmapType, either, () => false),
];
