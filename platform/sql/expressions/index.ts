export { columnOf, fieldOf, type NamedColumn, unknownColumn } from "./columns.ts";
export { compile, compileUnfitted } from "./compile.ts";
export { foldConstants } from "./fold.ts";
export * from "./scope.ts";
export * from "./type-aggregate.ts";
export { typeExpression, typeValue } from "./type-expression.ts";
export * from "./typed.ts";
