// The accumulators of DISTINCT, MIN and MAX are a result and the counts of all values. For a large group, the operator
// takes over the counts.
import { Detached, type LargePart, type LargeValues } from "../../operators/index.ts";
import type { SqlType } from "../../types/index.ts";
import { CountedValues } from "../../values/counted-values.ts";
import type { Value } from "../../values/value.ts";
import type { Parts } from "./definition.ts";

export const largePartOf = (parts: Parts): LargePart | null =>
  parts[1] instanceof Detached ? (parts[1] as unknown as LargePart) : null;

/** The counts of an accumulator that has no large part. */
export function countsOf(parts: Parts, type: SqlType): CountedValues {
  const counts = CountedValues.of(type, parts[1]!);
  parts[1] = counts;
  return counts;
}

interface CountedPartOptions {
  /** The type of the counted values. */
  readonly type: SqlType;
  /** Converts a counted value to that of the large set. */
  readonly toLarge: (value: Value) => Value;
  readonly keyOf: (large: Value) => ReturnType<LargeValues["keyOf"]>;
  readonly isBefore?: (one: Value, other: Value) => boolean;
  readonly merge?: (parts: Parts, large: Value, count: number) => void;
}

export function countedPart({ merge, toLarge, type, ...options }: CountedPartOptions): LargeValues {
  function* entriesOf(counts: CountedValues): Iterable<readonly [Value, number]> {
    for (const [value, count] of counts.counts()) yield [toLarge(value), count];
  }
  return {
    ...(options as Pick<LargeValues, "isBefore" | "keyOf">),
    ...(merge && {
      merge(parts, value, count) {
        merge(parts as Parts, value as Value, count);
        return parts;
      },
    }),
    kind: "set",
    sizeOf: (parts) => countsOf(parts as Parts, type).size,
    detach: (parts, part) => [[(parts as Parts)[0], part], entriesOf(countsOf(parts as Parts, type))],
  };
}
