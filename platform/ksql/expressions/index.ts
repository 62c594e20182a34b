export type { AggregateFunction, Compute, TypedExpression } from "@blumfeld/sql/expressions";
export { orderOf } from "../functions/values/order.ts";
export type { TypedAggregate } from "./calls.ts";
export { constantOf } from "./constants.ts";
export type { RowContext, Scope } from "./scope.ts";
export { typeAggregate, typeExpression, typeTableFunction } from "./type-expression.ts";
export { computeOf } from "./typed.ts";
