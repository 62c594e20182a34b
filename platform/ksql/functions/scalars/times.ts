// Functions of dates and times. The default time zone is UTC, whatever the server's is.
import { dateFormatter, dateOf, dateParser, dayMs, utc } from "@blumfeld/core/java";
import {
  addWhole,
  divideWhole,
  floorRemainderWhole,
  multiplyWhole,
  rememberLast,
  wrapLong,
} from "@blumfeld/sql/kernels";
import type { Value, Whole } from "@blumfeld/sql/values";
import { bigintType, dateType, intType, type SqlType, stringType, timestampType, timeType } from "../../base/types.ts";
import { perCall, scalarsOf, strict } from "../base/definition.ts";
import { unitType } from "../base/signature.ts";
import { fittedDays } from "../values/cast.ts";
import { quotedExcerpt } from "../values/limits.ts";
import {
  patternFor,
  patternWithDay,
  patternWithHour,
  timestampReader,
  timestampWriter,
  zoneOf,
} from "../values/time-patterns.ts";
import { calendarMs } from "../values/times.ts";

const scalar = scalarsOf("DATE / TIME");

const identity = (value: Value): Value => value;

/**
 * Declares a body with the arguments value, pattern and zone. `make` compiles the pattern, and is called again only
 * when the pattern or the zone changes.
 */
const byPattern = (make: (pattern: string, zone: string) => (value: never) => Value, defaultZone = "UTC") =>
  perCall(() => {
    const remembered = rememberLast((zone) => rememberLast((pattern) => make(pattern, zone)));
    return (value: never, pattern: string, zone = defaultZone) => remembered(zone)(pattern)(value);
  });

/** Declares the overload of FORMAT_TIMESTAMP, or with the type BIGINT that of TIMESTAMPTOSTRING. */
const formatTimestamp = (type: SqlType, defaultZone: string) =>
  strict(
    { timestamp: type, pattern: stringType, "zone?": stringType },
    stringType,
    byPattern((pattern, zone) => timestampWriter(pattern, zoneOf(zone)), defaultZone),
  );

/** Declares the overload of PARSE_TIMESTAMP, or with the type BIGINT that of STRINGTOTIMESTAMP. */
const parseTimestamp = (type: SqlType) =>
  strict(
    { string: stringType, pattern: stringType, "zone?": stringType },
    type,
    byPattern((pattern, zone) => timestampReader(pattern, zoneOf(zone))),
  );

/** Declares the overload of FORMAT_DATE, or with the type INT that of DATETOSTRING. A date is its days since 1970. */
const formatDate = (type: SqlType) =>
  strict(
    { date: type, pattern: stringType },
    stringType,
    byPattern((pattern) => {
      const write = timestampWriter(patternFor("DATE", pattern), utc);
      return (days: number) => write(days * dayMs);
    }),
  );

/** The body of STRINGTODATE, which returns days since 1970. */
const parseDays = byPattern((pattern) => {
  const read = timestampReader(patternWithDay(pattern), null);
  return (text: string) => Math.floor(read(text) / dayMs);
});

/**
 * The body of PARSE_DATE. Like Java's SimpleDateFormat, it reads 30 February as a day in March. It reports such a date,
 * which it recognizes by writing the result with the same pattern.
 */
const parseLenientDate = perCall(({ context }) => {
  // The parser needs the present year to choose the century of a year with two digits.
  const parserOf = rememberLast((pattern) => dateParser(pattern, dateOf(Math.floor(context.now() / dayMs)).year));
  const formatterOf = rememberLast((pattern) => dateFormatter(pattern));
  const numbersIn = (text: string) => (text.match(/\d+/g) ?? []).map(Number);
  return (text: string, pattern: string) => {
    const ms = parserOf(pattern)(text);
    if (ms === null) throw new Error(`${quotedExcerpt(text)} does not fit the pattern ${quotedExcerpt(pattern)}`);
    if (calendarMs(ms) % dayMs !== 0) throw new Error(`${quotedExcerpt(text)} has a time of day; use PARSE_TIMESTAMP`);
    const meant = formatterOf(pattern)(ms);
    const given = numbersIn(text);
    if (meant !== text && numbersIn(meant).some((number, index) => number !== given[index]))
      context.report(new Error(`PARSE_DATE has read ${quotedExcerpt(text)} as ${meant}`));
    return ms / dayMs;
  };
});

/**
 * Declares a pair such as DATEADD and DATESUB. `shift` adds milliseconds to a value, and `remark` ends the description.
 */
function addAndSubtractFunctions(
  prefix: string,
  type: SqlType,
  remark: string,
  shift: (value: Whole, ms: Whole) => Value,
) {
  const variant = (sign: number) =>
    strict({ unit: unitType, count: intType, value: type }, type, (unitMs: number, count: number, value: Whole) =>
      shift(value, multiplyWhole(unitMs, sign * count)),
    );
  return [
    scalar(`${prefix}ADD`, `Adds MILLISECONDS, SECONDS, MINUTES, HOURS or DAYS.${remark}`, variant(1)),
    scalar(`${prefix}SUB`, `Like ${prefix}ADD, but subtracts.`, variant(-1)),
  ];
}

/** Implements CONVERT_TZ. As in ksqlDB, both offsets are those at the timestamp read as UTC. */
const convertZone = (ms: Whole, from: string, to: string): number =>
  zoneOf(to).toLocal(calendarMs(ms)) - zoneOf(from).offsetAt(ms as number);

export const timeFunctions = [
  scalar(
    "FROM_UNIXTIME",
    "The timestamp of milliseconds since 1970.",
    strict({ ms: bigintType }, timestampType, identity),
  ),
  scalar("FROM_DAYS", "The date of days since 1970.", strict({ days: intType }, dateType, identity)),
  scalar(
    "UNIX_TIMESTAMP",
    "The milliseconds since 1970, of the timestamp or of now.",
    strict(
      {},
      bigintType,
      perCall(
        ({ context }) =>
          () =>
            Math.floor(context.now()),
      ),
    ),
    strict({ timestamp: timestampType }, bigintType, identity),
  ),
  scalar(
    "UNIX_DATE",
    "The days since 1970, of the date or of today.",
    strict(
      {},
      intType,
      perCall(
        ({ context }) =>
          () =>
            Math.floor(context.now() / dayMs),
      ),
    ),
    strict({ date: dateType }, intType, identity),
  ),
  scalar(
    "FORMAT_TIMESTAMP",
    "Writes the timestamp by the pattern, in UTC or the zone.",
    formatTimestamp(timestampType, "GMT"),
  ),
  scalar(
    "PARSE_TIMESTAMP",
    "Reads a timestamp by the pattern. A zone in the string goes before the argument, whose default is UTC.",
    parseTimestamp(timestampType),
  ),
  scalar("FORMAT_DATE", "Writes the date by the pattern.", formatDate(dateType)),
  scalar(
    "PARSE_DATE",
    "Reads a date as Java's SimpleDateFormat does: what follows it is ignored, and 30 February is in March, with an entry in the processing log. The time of day must be 0.",
    strict({ string: stringType, pattern: stringType }, dateType, parseLenientDate),
  ),
  scalar(
    "FORMAT_TIME",
    "Writes the time by the pattern.",
    strict(
      { time: timeType, pattern: stringType },
      stringType,
      byPattern((pattern) => timestampWriter(patternFor("TIME", pattern), utc)),
    ),
  ),
  scalar(
    "PARSE_TIME",
    "Reads a time by a pattern that has no fields of a date.",
    strict(
      { string: stringType, pattern: stringType },
      timeType,
      byPattern((pattern) => {
        const read = timestampReader(patternWithHour(patternFor("TIME", pattern)), null);
        return (text: string) => read(text) % dayMs;
      }),
    ),
  ),
  ...addAndSubtractFunctions("TIMESTAMP", timestampType, "", (value, ms) => wrapLong(addWhole(value, ms))),
  ...addAndSubtractFunctions("DATE", dateType, " A part of a day is cut off, towards 1970.", (days, ms) =>
    fittedDays(divideWhole(addWhole(multiplyWhole(days, dayMs), ms), dayMs)),
  ),
  ...addAndSubtractFunctions("TIME", timeType, " The time wraps around at midnight.", (value, ms) =>
    floorRemainderWhole(addWhole(value, ms), dayMs),
  ),
  scalar(
    "CONVERT_TZ",
    "Shifts the timestamp by the difference between the zones.",
    strict({ timestamp: timestampType, from: stringType, to: stringType }, timestampType, convertZone),
  ),
  scalar(
    "TIMESTAMPTOSTRING",
    "Deprecated: FORMAT_TIMESTAMP for milliseconds since 1970.",
    formatTimestamp(bigintType, "UTC"),
  ),
  scalar(
    "STRINGTOTIMESTAMP",
    "Deprecated: PARSE_TIMESTAMP that returns milliseconds since 1970.",
    parseTimestamp(bigintType),
  ),
  scalar("DATETOSTRING", "Deprecated: FORMAT_DATE for days since 1970.", formatDate(intType)),
  scalar(
    "STRINGTODATE",
    "Deprecated: reads a whole date by the pattern, and returns its days since 1970.",
    strict({ string: stringType, pattern: stringType }, intType, parseDays),
  ),
];
