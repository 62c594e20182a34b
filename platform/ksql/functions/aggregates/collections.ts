// Aggregates that collect values, or count how often each occurs.
import type { MapValue, Row, Value } from "@blumfeld/sql/values";
import { arrayType, bigintType, intType, mapType, stringType, structType } from "../../base/types.ts";
import { type AggregateCall, type Aggregator, aggregate, aggregating } from "../base/definition.ts";
import { arrayOf, T } from "../base/signature.ts";
import { distinctOf, sameOf } from "../values/order.ts";

const histogramKeysMax = 1000;

/**
 * Implements COLLECT_LIST and COLLECT_SET. The state is the array of the values, and those beyond the limit are
 * reported and dropped.
 */
function collect(
  { context, result, settings, types }: AggregateCall,
  name: "collect_list" | "collect_set",
): Aggregator {
  const setting = `ksql.functions.${name}.limit` as const;
  const limit = settings.get(setting) ?? Number.POSITIVE_INFINITY;
  const fullError = new Error(
    `${name.toUpperCase()} dropped a value, because the group has ${limit}; raise ${setting}`,
  );
  const isSame = sameOf(types[0]!);
  const distinct = distinctOf(types[0]!);
  const isSet = name === "collect_set";
  const limited = (values: Row): Row => {
    if (values.length <= limit) return values;
    context.report(fullError);
    return values.slice(0, limit);
  };
  const retract = (state: Value, args: Row): Value => {
    const index = (state as Row).findLastIndex((value) => isSame(value, args[0]!));
    return index < 0 ? state : (state as Row).toSpliced(index, 1);
  };
  return {
    accumulatorType: result,
    create: () => [],
    add: (state, args) =>
      isSet && (state as Row).some((value) => isSame(value, args[0]!)) ? state : limited([...(state as Row), args[0]!]),
    retract: isSet ? null : retract,
    merge(one, other) {
      const all = [...(one as Row), ...(other as Row)];
      return limited(isSet ? distinct(all) : all);
    },
    result: (state) => state,
  };
}

/** Implements HISTOGRAM. The state is the map of each string to its count, and a count that reaches 0 is removed. */
function histogram({ context, result }: AggregateCall): Aggregator {
  const fullError = new Error(`HISTOGRAM did not count a value, because the group has ${histogramKeysMax} others`);
  // This adds `by` to the count of a value. Null is counted as the string 'null', because no format can store a null
  // key.
  const change = (map: MapValue, value: Value, by: number): MapValue => {
    const { keys, values } = map;
    const index = keys.indexOf(value ?? "null");
    if (index >= 0) {
      const count = (values[index] as number) + by;
      if (count > 0) return { keys, values: values.with(index, count) };
      return { keys: keys.toSpliced(index, 1), values: values.toSpliced(index, 1) };
    }
    if (by < 0) return map;
    if (keys.length < histogramKeysMax) return { keys: [...keys, value ?? "null"], values: [...values, by] };
    context.report(fullError);
    return map;
  };
  return {
    accumulatorType: result,
    create: () => ({ keys: [], values: [] }),
    add: (state, args) => change(state as MapValue, args[0]!, 1),
    retract: (state, args) => change(state as MapValue, args[0]!, -1),
    merge(one, other) {
      const { keys, values } = other as MapValue;
      return keys.reduce<MapValue>((map, key, index) => change(map, key, values[index] as number), one as MapValue);
    },
    result: (state) => state,
  };
}

type Counted = readonly (readonly [value: Value, count: number])[];

/**
 * Implements ATTR, which gives the value that all rows of a group share, or null if they differ. The state counts each
 * distinct value, so that a row can be retracted.
 */
function attribute({ result }: AggregateCall): Aggregator {
  const isSame = sameOf(result);
  const change = (counted: Counted, value: Value, by: number): Counted => {
    const index = counted.findIndex(([each]) => isSame(each, value));
    const changed =
      index < 0 ? [...counted, [value, by] as const] : counted.with(index, [value, counted[index]![1] + by]);
    return changed.filter(([, count]) => count > 0);
  };
  const entryType = structType([
    { name: "VALUE", type: result },
    { name: "COUNT", type: intType },
  ]);
  return {
    accumulatorType: arrayType(entryType),
    create: () => [],
    add: (state, args) => change(state as Counted, args[0]!, 1),
    retract: (state, args) => change(state as Counted, args[0]!, -1),
    merge: (one, other) => (other as Counted).reduce((all, [value, by]) => change(all, value, by), one as Counted),
    result(state) {
      const present = (state as Counted).filter(([, count]) => count > 0);
      return present.length === 1 ? present[0]![0] : null;
    },
  };
}

export const collectionAggregates = [
  aggregate(
    "COLLECT_LIST",
    "All values, nulls too, up to `ksql.functions.collect_list.limit`. Works on tables.",
    aggregating({ value: T }, arrayOf(T), (call) => collect(call, "collect_list")),
  ),
  aggregate(
    "COLLECT_SET",
    "The distinct values, null too, up to `ksql.functions.collect_set.limit`.",
    aggregating({ value: T }, arrayOf(T), (call) => collect(call, "collect_set")),
  ),
  aggregate(
    "HISTOGRAM",
    `How often each string occurs, for the first ${histogramKeysMax} distinct ones. Null counts as \`'null'\`. Works on tables.`,
    aggregating({ value: stringType }, mapType(stringType, bigintType), histogram),
  ),
  aggregate(
    "ATTR",
    "The value that all rows of the group have, or null if they differ. Works on tables.",
    aggregating({ value: T }, T, attribute),
  ),
];
