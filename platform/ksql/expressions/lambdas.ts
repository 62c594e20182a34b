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

function stepsOf(value: Value): number {
  if (typeof value === "string" || value instanceof Uint8Array) return value.length >> 3;
  if (typeof value !== "object" || value === null) return 0;
  return Array.isArray(value) ? value.length : (value as MapValue).keys.length;
}

/** In a lambda, counts the size of the expression's value, since loops in loops could fill the memory. */
export function budgeted(typed: TypedExpression, { budget }: Typing): TypedExpression {
  if (budget === null) return typed;
  return operation("COUNTED", [typed], typed.type, null, ([compute]) => (row) => {
    const value = compute!(row);
    spend(budget, stepsOf(value));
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
      return compute!(row);
    };
    return call as never;
  });
}
