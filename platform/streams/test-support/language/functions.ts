// Makes the functions that a program passes to `aggregate()` and `reduce()` of Kafka Streams. Each evaluates an expression of a golden case, which is a test
// case with the results of Kafka Streams.
import { type Expression, evaluate, variables } from "./expressions.ts";
import type { Operation } from "./operations.ts";

export const initializerOf = (operation: Operation) => (): unknown =>
  evaluate(operation.init as Expression, variables({}));

export const aggregatorOf =
  (expression: unknown) =>
  (key: unknown, value: unknown, aggregate: unknown): unknown =>
    evaluate(expression as Expression, variables({ k: key, v: value, a: aggregate }));

export const reducerOf =
  (expression: unknown) =>
  (aggregate: unknown, value: unknown): unknown =>
    evaluate(expression as Expression, variables({ a: aggregate, v: value }));
