// The parts of SQL's functions that do not depend on Flink's rules. ksqlDB's functions are built from them too.
export { distanceMsMax } from "../values/calendar.ts";
export * from "../values/decimal.ts";
export { parseFloating } from "../values/parse-number.ts";
export * from "../values/whole.ts";
export * from "./base/strict.ts";
export { likeMatcher } from "./text/like.ts";
export { type Pattern, patternOf } from "./text/pattern.ts";
export { isUserFunction } from "./user/functions.ts";
