// Calls the aggregate functions of numbers directly, without a query.
import type { AggregateFunction, TypedExpression } from "../../../expressions/typed.ts";
import { doubleType } from "../../../types/index.ts";
import type { Value, Whole } from "../../../values/value.ts";
import type { AggregateArguments } from "../definition.ts";
import { numberAggregates } from "../numbers.ts";
import { varianceAggregates } from "../variance.ts";

export function functionOf(
  name: string,
  retracts: boolean,
  reasons: string[] = [],
  type = doubleType,
): AggregateFunction {
  const definition = [...numberAggregates, ...varianceAggregates].find(({ names }) => names.includes(name))!;
  const args = [{ type } as TypedExpression];
  return definition
    .type({ name, args } as unknown as AggregateArguments)
    .make(retracts, (reason) => reasons.push(reason));
}

export const addAll = (fn: AggregateFunction, numbers: readonly Whole[], accumulator = fn.create()): Value =>
  numbers.reduce<Value>((sofar, number) => fn.add(sofar, [number]), accumulator);

export const retractAll = (fn: AggregateFunction, numbers: readonly Whole[], accumulator: Value): Value =>
  numbers.reduce<Value>((sofar, number) => fn.retract!(sofar, [number]), accumulator);
