export { Decimal } from "../data/decimal.ts";
export { MatchingTooSlow } from "./bounded-matching.ts";
export { dateOfDay } from "./calendar.ts";
export { dayNames, monthNames } from "./date-pattern.ts";
export { dateFormatter } from "./format-date.ts";
export { dateParser } from "./parse-date.ts";
export { parseInstant } from "./parse-instant.ts";
export { javaRegExp, PatternError } from "./regular-expression.ts";
export { offsetText, readZone } from "./time-zones.ts";
