export type { RowContext } from "./base/definition.ts";
export { builtInFunctions } from "./built-in.ts";
export { type FunctionDescription, type FunctionKind, Functions } from "./functions.ts";
export { functionsWith } from "./user-functions.ts";
export { timestampReader, zoneOf } from "./values/time-patterns.ts";
export { dateText, parseTimestamp, timestampText, timeText } from "./values/times.ts";
