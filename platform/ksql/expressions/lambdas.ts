// Lambdas. The value of one is a JavaScript function, which puts its arguments where the body's parameters read them.
import type { TypedExpression } from "@blumfeld/sql/expressions";
import type { MapValue, Value } from "@blumfeld/sql/values";
import type { SqlType } from "../base/types.ts";
import { lambdaStepsMax } from "../functions/values/limits.ts";
import type { ExpressionOf } from "../syntax/tree.ts";
import { operation, type Typing } from "./typed.ts";

type Budget = NonNullable<Typing["budget"]>;

/** Takes steps from the work that lambdas may do for one row, and fails the row when none are left. */
function spend(budget: Budget, steps: number): void {
  budget.stepsLeft -= steps;
  if (budget.stepsLeft < 0) throw new Error(`lambdas may take ${lambdaStepsMax} steps for a row, and these need more`);
}

/**
 * Charges the budget for a value's length, without that of its members: `weight` steps for each element, or for eight
 * characters or bytes.
 */
function spendOnSize(value: Value, budget: Budget, weight: number): void {
  if (typeof value === "string" || value instanceof Uint8Array) spend(budget, (value.length >> 3) * weight);
  else if (typeof value === "object" && value !== null)
    spend(budget, (Array.isArray(value) ? value.length : (value as MapValue).keys.length) * weight);
}

/**
 * Charges the budget for a value and all its members. A member counts each time that it occurs, because each occurrence
 * will be serialized.
 */
function spendOnDeepSize(value: Value, budget: Budget): void {
  spendOnSize(value, budget, 1);
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return;
  for (const member of Array.isArray(value) ? value : Object.values(value)) spendOnDeepSize(member, budget);
}

/**
 * Inside a lambda, wraps an expression so that the size of each of its values is charged to the budget. Loops in loops
 * could otherwise take all memory or time.
 */
export function withBudget(typed: TypedExpression, { budget }: Typing, weight = 1): TypedExpression {
  if (budget === null) return typed;
  return operation("COUNTED", [typed], typed.type, null, ([compute]) => (row) => {
    const value = compute!(row);
    spendOnSize(value, budget, weight);
    return value;
  });
}

/**
 * Types a lambda whose parameters have these types. The result has the type of the body, but its value for a row is a
 * function: that stores its arguments in `values`, where the parameters read them, and computes the body. The outermost
 * lambda resets the budget for each row. The budget is the number of steps that all lambdas inside it may take for that
 * row, which bounds their time and memory.
 */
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
      spendOnDeepSize(result, budget);
      return result;
    };
    return call as never;
  });
}
