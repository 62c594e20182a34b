export type { RowContext } from "./base/definition.ts";
export { builtInFunctions } from "./built-in.ts";
export { type FunctionDescription, type FunctionKind, Functions } from "./functions.ts";
export { functionsWith } from "./user-functions.ts";
