// Aggregate functions that count how often each value occurs, and whose result is much smaller than these counts. They
// keep a summary up to date, so that a row does not have to look at all values. It is not stored, but made again.
import type { AggregateFunction } from "../../expressions/typed.ts";
import type { LargePart } from "../../operators/index.ts";
import { multisetType, type SqlType } from "../../types/index.ts";
import { CountedValues } from "../../values/counted-values.ts";
import { keyOf } from "../../values/key.ts";
import type { Value } from "../../values/value.ts";
import { largePartOf } from "./counted-part.ts";

export interface Summary {
  /** Takes a value's counts before and after a change, neither below 0. Returns false if the summary has to be made again. */
  onChange(value: Value, before: number, after: number): boolean;
  result(): Value;
}

/** A smaller group keeps no summary, which would take more memory than its values. */
const summarizedValuesMin = 16;

/** The accumulator is a MULTISET, or a list with a large part. Null does not count. */
export function summarized(name: string, type: SqlType, createSummary: () => Summary): AggregateFunction {
  const summaries = new WeakMap<CountedValues | LargePart, Summary>();
  const countsOf = (accumulator: Value): CountedValues | LargePart =>
    Array.isArray(accumulator) ? largePartOf(accumulator)! : CountedValues.of(type, accumulator);
  const summaryOf = (counts: CountedValues | LargePart): Summary => {
    const summary = createSummary();
    for (const [value, count] of counts.counts()) if (count > 0) summary.onChange(value as Value, 0, count);
    return summary;
  };
  const change = (accumulator: Value, value: Value, by: number): Value => {
    if (value === null) return accumulator;
    const counts = countsOf(accumulator);
    const count = counts.change(value, by);
    const before = Math.max(count - by, 0);
    const after = Math.max(count, 0);
    if (before !== after && summaries.get(counts)?.onChange(value, before, after) === false) summaries.delete(counts);
    return counts instanceof CountedValues ? counts : accumulator;
  };
  return {
    name,
    accumulatorType: multisetType(type),
    create: () => new CountedValues(type),
    add: (accumulator, [value]) => change(accumulator, value!, 1),
    retract: (accumulator, [value]) => change(accumulator, value!, -1),
    merge(accumulator, other) {
      let merged = accumulator;
      for (const [value, count] of countsOf(other).counts()) merged = change(merged, value as Value, count);
      return merged;
    },
    result(accumulator) {
      const counts = countsOf(accumulator);
      const summary = summaries.get(counts) ?? summaryOf(counts);
      if (counts.size >= summarizedValuesMin) summaries.set(counts, summary);
      return summary.result();
    },
    large: {
      kind: "set",
      keyOf: keyOf(type),
      sizeOf: (accumulator) => countsOf(accumulator as Value).size,
      detach(accumulator, part) {
        // A result may be asked for before the part has all values.
        const counts = countsOf(accumulator as Value);
        summaries.set(part, summaries.get(counts) ?? summaryOf(counts));
        return [[null, part], counts.counts()];
      },
      merge: (accumulator, value, count) => change(accumulator as Value, value as Value, count),
    },
  };
}
