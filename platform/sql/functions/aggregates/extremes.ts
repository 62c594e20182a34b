// The aggregate functions MIN and MAX. NaN counts as the greatest number, whatever the order of the rows.
import { BinaryHeap } from "@blumfeld/core/base";
import { SqlError } from "../../errors.ts";
import type { AggregateFunction } from "../../expressions/typed.ts";
import { isConstructed, multisetType, orNull, rowType, type SqlType } from "../../types/index.ts";
import { comparerOf } from "../../values/compare.ts";
import { CountedValues } from "../../values/counted-values.ts";
import { keyOf } from "../../values/key.ts";
import type { Value } from "../../values/value.ts";
import { countedPart, countsOf, largePartOf } from "./counted-part.ts";
import { type AggregateArguments, type AggregateDefinition, inPlace, type TypedAggregate } from "./definition.ts";

type IsBetter = (value: Value, than: Value) => boolean;

/** MIN or MAX for groups to which rows are only added: keeps just the smallest or the greatest value so far. */
function addedOnly(name: string, type: SqlType, isBetter: IsBetter): AggregateFunction {
  const better = (best: Value, value: Value): Value =>
    value !== null && (best === null || isBetter(value, best)) ? value : best;
  return {
    name,
    accumulatorType: orNull(type),
    create: () => null,
    add: (best, [value]) => better(best, value!),
    retract: null,
    merge: better,
    result: (best) => best,
  };
}

/** MIN or MAX for groups whose rows can be taken back: all values are kept with their counts, so that the next best one is known when the best is gone. */
function withdrawable(name: string, type: SqlType, isBetter: IsBetter): AggregateFunction {
  const change = (parts: Value[], value: Value, by: number): void => {
    if (value === null) return;
    const large = largePartOf(parts);
    const count = (large ?? countsOf(parts, type)).change(value, by);
    const best = parts[0]!;
    if (count > 0) {
      if (large === null && count <= by) onAdded(countsOf(parts, type), value);
      if (best === null || isBetter(value, best)) parts[0] = value;
    } else if (best !== null && !isBetter(best, value))
      parts[0] = large === null ? bestOf(countsOf(parts, type), isBetter) : (large.first as Value);
  };
  return inPlace({
    name,
    accumulatorType: rowType([
      { name: "best", type: orNull(type) },
      { name: "values", type: multisetType(type) },
    ]),
    create: () => [null, new CountedValues(type)],
    add: (parts, [value]) => change(parts, value!, 1),
    retract: (parts, [value]) => change(parts, value!, -1),
    merge(parts, other) {
      const { keys, values } = CountedValues.of(type, other[1]!);
      for (const [index, value] of keys.entries()) change(parts, value, values[index] as number);
    },
    result: ([best]) => best!,
    large: countedPart({ type, toLarge: (value) => value, keyOf: keyOf(type), isBefore: isBetter, merge: change }),
  });
}

/** A group with fewer values is searched for its best one. */
const queuedValuesMin = 64;

/** The values of groups without a large part, as in a batch query's OVER, with the best one first. They may include values that have gone since. */
const queues = new WeakMap<CountedValues, BinaryHeap<Value>>();

function onAdded(values: CountedValues, value: Value): void {
  const queue = queues.get(values);
  // Building the queue again costs no more than the changes that have filled it.
  if (queue !== undefined && queue.size > 2 * values.size) queues.delete(values);
  else queue?.push(value);
}

function bestOf(values: CountedValues, isBetter: IsBetter): Value {
  if (values.size >= queuedValuesMin) return firstQueued(values, isBetter);
  queues.delete(values);
  let best: Value = null;
  for (const value of values.present()) if (best === null || isBetter(value, best)) best = value;
  return best;
}

function firstQueued(values: CountedValues, isBetter: IsBetter): Value {
  let queue = queues.get(values);
  if (queue === undefined) {
    queue = new BinaryHeap<Value>(isBetter);
    for (const value of values.present()) queue.push(value);
    queues.set(values, queue);
  }
  while (queue.size > 0 && values.count(queue.first!) <= 0) queue.pop();
  return queue.first ?? null;
}

function extreme(isBest: (order: number) => boolean): (call: AggregateArguments) => TypedAggregate {
  return ({ args, at, name }) => {
    const [value] = args;
    if (args.length !== 1 || isConstructed(value!.type) || value!.type.kind === "NULL")
      throw new SqlError("validate", `${name} takes one value that has an order`, at);
    const { type } = value!;
    const compare = comparerOf(type);
    const isBetter: IsBetter = (one, than) => isBest(compare(one, than));
    return {
      args,
      type: orNull(type),
      make: (retracts) => (retracts ? withdrawable(name, type, isBetter) : addedOnly(name, type, isBetter)),
    };
  };
}

export const extremeAggregates: readonly AggregateDefinition[] = [
  {
    names: ["MIN"],
    forms: ["MIN(value)"],
    about: "The smallest value.",
    type: extreme((order) => order < 0),
  },
  {
    names: ["MAX"],
    forms: ["MAX(value)"],
    about: "The greatest value. NaN is greater than all numbers.",
    type: extreme((order) => order > 0),
  },
];
