// Aggregate functions for which only the values and their counts matter, not their order: COLLECT, PERCENTILE, APPROX_COUNT_DISTINCT and the functions that
// combine BITMAP values.
import { sum } from "@blumfeld/core/base";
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

/** Makes an aggregate function that counts how often each value occurs. It ignores null. `result` computes the function's result from these counts. */
function counting(name: string, type: SqlType, result: (values: CountedValues) => Value): AggregateFunction {
  const change = (accumulator: Value, value: Value, by: number): Value => {
    if (value === null) return accumulator;
    const values = CountedValues.of(type, accumulator);
    values.change(value, by);
    return values;
  };
  return {
    name,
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
    result: (accumulator) => result(CountedValues.of(type, accumulator)),
  };
}

function collected({ args, at }: AggregateArguments): TypedAggregate {
  const [value] = args;
  if (args.length !== 1 || value!.type.kind === "NULL") throw new SqlError("validate", "COLLECT takes one value", at);
  const { type } = value!;
  // Returns a copy. The original changes with the next rows, but a result that was already returned must stay as it is.
  const fn = counting("COLLECT", type, ({ keys, values }) => ({ keys, values }));
  return { args, type: notNull(multisetType(type)), make: () => fn };
}

/**
 * Returns the value at the place `part` in the sorted values: 0 gives the lowest value, 0.5 the median, 1 the highest. If the place is between two values, the
 * result is interpolated.
 */
function percentileOf(sorted: readonly (readonly [value: number, count: number])[], part: number): number {
  const total = sum(sorted, ([, count]) => count);
  const place = part * (total - 1);
  const below = Math.floor(place);
  const at = (index: number): number => {
    let seen = 0;
    for (const [value, count] of sorted) {
      seen += count;
      if (seen > index) return value;
    }
    return sorted.at(-1)![0];
  };
  const low = at(below);
  return below === place ? low : (below + 1 - place) * low + (place - below) * at(below + 1);
}

const percentileForms = "PERCENTILE takes a number, and a constant from 0 to 1 or an array of such constants";

function percentile(call: AggregateArguments): TypedAggregate {
  const { args, at } = call;
  const value = onlyNumber({ ...call, args: args.slice(0, 1) });
  const parts = args[1] === undefined ? null : partsOf(args[1]);
  if (args.length !== 2 || parts === null) throw new SqlError("validate", percentileForms, at);
  const numberOf = numberCaster(value.type, doubleType)!;
  const isArray = args[1]!.type.kind === "ARRAY";
  const fn = counting("PERCENTILE", value.type, (values) => {
    const sorted = [...values.present()]
      .map((each) => [numberOf(each) as number, values.count(each)] as const)
      .sort(([left], [right]) => left - right);
    if (sorted.length === 0) return null;
    const results = parts.map((part) => percentileOf(sorted, part));
    return isArray ? results : results[0]!;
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

function bitmapAggregate(name: string, about: string, input: SqlType, toBitmap: ToBitmap): AggregateDefinition[] {
  const type =
    (isCount: boolean) =>
    ({ args, at, name: called }: AggregateArguments): TypedAggregate => {
      const [value] = args;
      const fits = input.kind === "INT" ? ["TINYINT", "SMALLINT", "INT"] : [input.kind];
      if (args.length !== 1 || !fits.includes(value!.type.kind))
        throw new SqlError("validate", `${called} takes one ${input.kind}`, at);
      const fn = counting(called, value!.type, (values) => {
        const bitmap = toBitmap(values);
        return isCount ? (bitmap?.size ?? null) : (bitmap as Value);
      });
      return { args, type: isCount ? bigintType : bitmapType, make: () => fn };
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

type ToBitmap = (values: CountedValues) => Bitmap | null;

const combined =
  (combine: Combine): ToBitmap =>
  (values) => {
    const bitmaps = [...values.present()] as unknown as Bitmap[];
    return bitmaps.length === 0 ? null : bitmaps.reduce(combine);
  };

/** XOR of all bitmaps. Equal bitmaps cancel each other in pairs, so only those that occur an odd number of times are used. */
const either: ToBitmap = (values) => {
  let result: Bitmap | null = null;
  for (const value of values.present()) {
    result ??= Bitmap.empty;
    if (values.count(value) % 2 === 1) result = result.xor(value as unknown as Bitmap);
  }
  return result;
};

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
  ...bitmapAggregate("BUILD", "A BITMAP of the numbers.", intType, (values) => {
    const numbers = [...values.present()] as number[];
    return numbers.length === 0 ? null : Bitmap.of(numbers);
  }),
  ...bitmapAggregate(
    "AND",
    "The numbers that all sets have.",
    bitmapType,
    combined((left, right) => left.and(right)),
  ),
  ...bitmapAggregate(
    "OR",
    "The numbers of all sets.",
    bitmapType,
    combined((left, right) => left.or(right)),
  ),
  ...bitmapAggregate("XOR", "The numbers that an odd number of sets have.", bitmapType, either),
];
