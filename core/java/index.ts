// What Java's standard library does with patterns, numbers, dates and strings, for the settings and formats that follow it.
export * from "./bounded-matching.ts";
export * from "./calendar.ts";
export { dateTimeFormatter, jodaTime, simpleDateFormat } from "./date-dialects.ts";
export * from "./decimal.ts";
export { dateFormatter } from "./format-date.ts";
export * from "./iso-duration.ts";
export * from "./iso-text.ts";
export { dateOfDay } from "./julian-calendar.ts";
export { LinearRegex, RegexProblem } from "./linear-regex.ts";
export * from "./number-text.ts";
export { dateParser } from "./parse-date.ts";
export { parseInstant } from "./parse-instant.ts";
export * from "./read-date-time.ts";
export { PatternError } from "./regular-expression.ts";
export * from "./replacement.ts";
export * from "./string-hash.ts";
export * from "./time-zone.ts";
export { offsetText } from "./zone-text.ts";
