// Turns a typed expression into a JavaScript function that takes a row and returns the expression's value. No code is generated as text: each SQL function
// returns a closure that calls the closures of its arguments.
import type { Value } from "../values/value.ts";
import { fitterOf, isConstant } from "./constants.ts";
import type { Compute, RunContext, TypedExpression } from "./typed.ts";

/** The result of a constant call is fitted to its type, as in Flink (constants.ts). A fitted result is computed only once. */
export function compile(expression: TypedExpression, context: RunContext): Compute {
  if (expression.kind !== "call" || !isConstant(expression)) return closureOf(expression, context, compile);
  const compute = compileUnfitted(expression, context);
  const fit = fitterOf(expression);
  if (fit === null) return compute;
  let known: Value = null;
  return (row) => {
    if (known !== null) return known;
    const value = compute(row);
    known = value === null ? null : fit(value);
    return known;
  };
}

/** Like `compile`, but results stay as their functions return them. */
export function compileUnfitted(expression: TypedExpression, context: RunContext): Compute {
  return closureOf(expression, context, compileUnfitted);
}

function closureOf(expression: TypedExpression, context: RunContext, compileArg: typeof compile): Compute {
  switch (expression.kind) {
    case "column": {
      const { index } = expression;
      return (row) => row[index]!;
    }
    case "literal": {
      const { value } = expression;
      return () => value;
    }
    case "call": {
      const args = expression.args.map((arg) => compileArg(arg, context));
      const types = expression.args.map((arg) => arg.type);
      return expression.fn.compile(args, types, expression.type, context);
    }
  }
}
