// Lambdas. The value of one is a JavaScript function, which puts its arguments where the body's parameters read them.
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { MapValue, Value } from "@blumfeld/sql/values";
import type { SqlType } from "../base/types.ts";
import { lambdaStepsMax } from "../functions/values/limits.ts";
import type { ExpressionOf } from "../syntax/tree.ts";
import { operation, type Typing } from "./typed.ts";

type Budget = NonNullable<Typing["budget"]>;

function spend(budget: Budget, steps: number): void {
  budget.stepsLeft -= steps;
  if (budget.stepsLeft < 0) throw new Error(`lambdas may take ${lambdaStepsMax} steps for a row, and these need more`);
}

/** `weight` is the number of steps for an element, or for eight characters. */
function spendOn(value: Value, budget: Budget, weight: number): void {
  if (typeof value === "string" || value instanceof Uint8Array) spend(budget, (value.length >> 3) * weight);
  else if (typeof value === "object" && value !== null)
    spend(budget, (Array.isArray(value) ? value.length : (value as MapValue).keys.length) * weight);
}

/** Members count each time that they occur, because each occurrence will be serialized. */
function spendOnAll(value: Value, budget: Budget): void {
  spendOn(value, budget, 1);
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return;
  for (const member of Array.isArray(value) ? value : Object.values(value)) spendOnAll(member, budget);
}

/** In a lambda, counts the size of the expression's value, since loops in loops could take all memory or time. */
export function budgeted(typed: TypedExpression, { budget }: Typing, weight = 1): TypedExpression {
  if (budget === null) return typed;
  return operation("COUNTED", [typed], typed.type, null, ([compute]) => (row) => {
    const value = compute!(row);
    spendOn(value, budget, weight);
    return value;
  });
}

/** The result has the type of the body. */
export function typeLambda(
  { args, at, parameters: names }: ExpressionOf<"lambda">,
  types: readonly SqlType[],
  outer: Typing,
): TypedExpression {
  const values: Value[] = [null, null, null];
  const parameters = new Map(outer.parameters);
  for (const [index, name] of names.entries()) {
    parameters.set(
      name,
      operation(name, [], types[index]!, at, () => () => values[index]!),
    );
  }
  const budget = outer.budget ?? { stepsLeft: 0 };
  const body = outer.within(parameters, budget).type(args[0]!);
  return operation("=>", [body], body.type, at, ([compute]) => (row) => {
    if (outer.budget === null) budget.stepsLeft = lambdaStepsMax;
    const call = (first: Value, second: Value = null, third: Value = null): Value => {
      spend(budget, 1);
      values[0] = first;
      values[1] = second;
      values[2] = third;
      const result = compute!(row);
      spendOnAll(result, budget);
      return result;
    };
    return call as never;
  });
}
