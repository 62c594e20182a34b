// DISTINCT in a call of an aggregate function, as in COUNT(DISTINCT name): the function gets each value only once, however many rows have it.
import type { AggregateFunction } from "../../expressions/typed.ts";
import { multisetType, rowType, type SqlType } from "../../types/index.ts";
import { CountedValues } from "../../values/counted-values.ts";
import { keyOf } from "../../values/key.ts";
import type { Row, Value } from "../../values/value.ts";
import { countedPart, countsOf, largePartOf } from "./counted-part.ts";
import { inPlace } from "./definition.ts";

/** The functions whose results do not depend on the order of their values, apart from rounding. */
const ignoreOrder = /^(COUNT|SUM|AVG|MIN|MAX)$/;

/** Wraps an aggregate function so that it gets equal arguments only once. `types` are the types of its arguments. */
export function distinctOnly(inner: AggregateFunction, types: readonly SqlType[]): AggregateFunction {
  const argsType = { ...rowType(types.map((type, index) => ({ name: `f${index}`, type }))), nullable: false };
  // A large set stores a single argument without a list around it.
  const isSingle = types.length === 1;
  const toLarge = (args: Value): Value => (isSingle ? (args as Row)[0]! : args);
  const change = (parts: Value[], args: Row, by: number): number =>
    largePartOf(parts)?.change(toLarge(args), by) ?? countsOf(parts, argsType).change(args, by);
  const addTimes = (parts: Value[], args: Row, count: number): void => {
    if (change(parts, args, count) === count) parts[0] = inner.add(parts[0]!, args);
  };
  const { retract } = inner;
  return inPlace({
    name: inner.name,
    accumulatorType: rowType([
      { name: "result", type: inner.accumulatorType },
      { name: "seen", type: multisetType(argsType) },
    ]),
    create: () => [inner.create(), new CountedValues(argsType)],
    add: (parts, args) => addTimes(parts, args, 1),
    retract:
      retract === null
        ? null
        : (parts, args) => {
            if (change(parts, args, -1) === 0) parts[0] = retract(parts[0]!, args);
          },
    merge(parts, other) {
      const { keys, values } = CountedValues.of(argsType, other[1]!);
      for (const [index, args] of keys.entries()) addTimes(parts, args as Row, values[index] as number);
    },
    large: countedPart({
      type: argsType,
      toLarge,
      keyOf: keyOf(isSingle ? types[0]! : argsType),
      ...(ignoreOrder.test(inner.name) && {
        merge: (parts, large, count) => addTimes(parts, isSingle ? [large] : (large as Row), count),
      }),
    }),
    result: ([result]) => inner.result(result!),
  });
}
