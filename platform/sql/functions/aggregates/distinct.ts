// DISTINCT in a call of an aggregate function, as in COUNT(DISTINCT name): the function gets each value only once, however many rows have it.
import type { AggregateFunction } from "../../expressions/typed.ts";
import { multisetType, rowType, type SqlType } from "../../types/index.ts";
import { CountedValues } from "../../values/counted-values.ts";
import type { Row, Value } from "../../values/value.ts";
import { inPlace } from "./definition.ts";

/** Wraps an aggregate function so that it gets equal arguments only once. `types` are the types of its arguments. */
export function distinctOnly(inner: AggregateFunction, types: readonly SqlType[]): AggregateFunction {
  const argsType = { ...rowType(types.map((type, index) => ({ name: `f${index}`, type }))), nullable: false };
  const change = (parts: Value[], args: Row, by: number): number => {
    const seen = CountedValues.of(argsType, parts[1]!);
    parts[1] = seen;
    return seen.change(args, by);
  };
  const { retract } = inner;
  return inPlace({
    name: inner.name,
    accumulatorType: rowType([
      { name: "result", type: inner.accumulatorType },
      { name: "seen", type: multisetType(argsType) },
    ]),
    create: () => [inner.create(), new CountedValues(argsType)],
    add(parts, args) {
      if (change(parts, args, 1) === 1) parts[0] = inner.add(parts[0]!, args);
    },
    retract:
      retract === null
        ? null
        : (parts, args) => {
            if (change(parts, args, -1) === 0) parts[0] = retract(parts[0]!, args);
          },
    merge(parts, other) {
      const { keys, values } = CountedValues.of(argsType, other[1]!);
      for (const [index, args] of keys.entries()) {
        const count = values[index] as number;
        if (change(parts, args as Row, count) === count) parts[0] = inner.add(parts[0]!, args as Row);
      }
    },
    result: ([result]) => inner.result(result!),
  });
}
