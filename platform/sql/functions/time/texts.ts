// Functions that turn times into texts with a pattern of Java, texts into times, and both into seconds since 1970. Some use the patterns of DateTimeFormatter,
// others the older ones of SimpleDateFormat.
import {
  dateFormatter,
  dateParser,
  dateTimeFormatter,
  dateTimeReader,
  dayMs,
  type LocalTime,
  simpleDateFormat,
  type TimeZone,
  timeZone,
  utc,
} from "@blumfeld/core/java";
import { SqlError } from "../../errors.ts";
import type { RunContext } from "../../expressions/typed.ts";
import {
  bigintType,
  dateType,
  isCharacter,
  isExact,
  type SqlType,
  stringType,
  timestampLtzType,
  timestampType,
} from "../../types/index.ts";
import { distanceMsMax, momentOf, timestampOf } from "../../values/calendar.ts";
import { parseDate, parseTimestamp } from "../../values/date-time-text.ts";
import { oncePerSecond } from "../../values/second-texts.ts";
import type { Value, Whole } from "../../values/value.ts";
import { int64Min, multiplyWhole, wrapLong } from "../../values/whole.ts";
import { type Call, type FunctionDefinition, type SimpleFunction, simpleFunction } from "../base/definition.ts";
import { date, integer, integerOrNull, numberOrNull, takes, text, textOrNull, timestamp } from "../base/parameters.ts";
import { type Implementation, rememberLast } from "../base/strict.ts";
import { toDouble } from "../cast/numbers.ts";

const define = (name: string, declared: Omit<SimpleFunction, "group">): FunctionDefinition =>
  simpleFunction(name, { ...declared, group: "time" });

const standard = "yyyy-MM-dd HH:mm:ss";

const zoneOf = (context: RunContext): TimeZone => timeZone(context.timeZone) ?? utc;

/** The time zone of this name. As in Java's TimeZone, an unknown name means GMT. */
const namedZone = (name: string): TimeZone => timeZone(name) ?? utc;

/** Writers and readers for the patterns of SimpleDateFormat. The current year decides which century a year of two digits is in. */
const oldWriters = (zone = utc): ((pattern: string) => (ms: number) => string) =>
  rememberLast(checked((pattern) => dateFormatter(pattern, simpleDateFormat, zone)));
const oldReaders = (context: RunContext): ((pattern: string) => (text: string) => number | null) =>
  rememberLast(checked((pattern) => dateParser(pattern, new Date(context.now()).getUTCFullYear())));

const namesZone = (pattern: string): boolean => /[zZX]/.test(pattern.replace(/'[^']*'/g, ""));

function checked<Result>(make: (pattern: string) => Result): (pattern: string) => Result {
  return (pattern) => {
    try {
      return make(pattern);
    } catch (error) {
      throw new SqlError("run", (error as Error).message);
    }
  };
}

/** The letters of DateTimeFormatter whose values change within a second. No time zone's offset has a fraction of one. */
const fractionLetters = /[SnNA]/;

/** Like `dateFormatter`, but a pattern without fractions of a second is written only once a second. */
export function timestampFormatter(pattern: string, zone: TimeZone): (ms: number, nanos: number) => string {
  const write = dateFormatter(pattern, dateTimeFormatter, zone);
  return fractionLetters.test(pattern) ? write : oncePerSecond(write);
}

/** DATE_FORMAT. For a text or a DATE, the pattern is one of SimpleDateFormat; for a timestamp, one of DateTimeFormatter. */
function formatted([type]: readonly SqlType[], context: RunContext): Implementation {
  const zone = zoneOf(context);
  if (isCharacter(type!)) {
    const write = oldWriters();
    const read = oldReaders(context)(standard);
    return (value: string, pattern: string) => {
      const writeMs = write(pattern);
      const ms = read(value);
      return ms === null ? null : writeMs(ms);
    };
  }
  if (type!.kind === "DATE") {
    const write = oldWriters();
    return (days: number, pattern: string) => write(pattern)(days * dayMs);
  }
  const ownZone = type!.kind === "TIMESTAMP_LTZ" ? zone : utc;
  const write = rememberLast(checked((pattern) => timestampFormatter(pattern, ownZone)));
  const precision = "precision" in type! ? type.precision : 3;
  return (value: Whole, pattern: string) => {
    const { ms, nanos } = momentOf(value, precision);
    return write(pattern)(ms, nanos);
  };
}

/** A text that does not fit the pattern is read once more in the usual form, `2020-02-29 13:14:15`. */
function localTimeReader(): (value: string, pattern?: string) => LocalTime | null {
  const reader = rememberLast(checked(dateTimeReader));
  return (value, pattern) =>
    pattern === undefined ? parseTimestamp(value) : (reader(pattern)(value) ?? parseTimestamp(value.trim()));
}

function toTimestamp(): (value: string, pattern?: string) => Value {
  const read = localTimeReader();
  return (value, pattern) => {
    const found = read(value, pattern);
    return found === null ? null : timestampOf(found.ms, found.nanos, 3);
  };
}

/** The first and the last millisecond that TO_TIMESTAMP_LTZ gives: the years 0 to 9999. */
const msRange = [-62_167_219_200_000, 253_402_300_799_999] as const;

/** TO_TIMESTAMP_LTZ of a number. The precision says what the number counts: 0 means seconds since 1970, 3 means milliseconds, and so on. */
function momentOfNumber(type: SqlType, result: SqlType): Implementation {
  const convert = toDouble(type);
  const isCut = isExact(type);
  const digits = "precision" in result ? result.precision : 3;
  return (value: Value, precision = 3) => {
    if (!(precision >= 0 && precision <= 9))
      throw new SqlError("run", `TO_TIMESTAMP_LTZ takes a precision from 0 to 9, not ${precision}`);
    if (precision > 3 && isCut && type.kind !== "DECIMAL")
      return finerMoment(BigInt(value as Whole), precision, digits);
    const number = isCut ? Math.trunc(convert(value)) : convert(value);
    const ms = (isCut ? Math.trunc : Math.floor)(number * 10 ** (3 - precision)) + 0;
    return ms >= msRange[0] && ms <= msRange[1] ? timestampOf(ms, 0, digits) : null;
  };
}

function finerMoment(value: bigint, precision: number, digits: number): Value {
  const nanos = value * 10n ** BigInt(9 - precision);
  const rest = ((nanos % 1_000_000n) + 1_000_000n) % 1_000_000n;
  return timestampOf(Number((nanos - rest) / 1_000_000n), Number(rest), digits);
}

/** TO_TIMESTAMP_LTZ of a text. The zone is the one in the text, else the third argument, else UTC: never the session's. */
function momentOfText(result: SqlType): Implementation {
  const read = localTimeReader();
  const precision = "precision" in result ? result.precision : 3;
  return (value: string, pattern?: string, zoneName?: string) => {
    const local = read(value, pattern);
    if (local === null && pattern === undefined)
      throw new SqlError(
        "run",
        `TO_TIMESTAMP_LTZ cannot read '${value.slice(0, 60)}'; with a pattern as its second argument it gives NULL instead`,
      );
    if (local === null) return null;
    const zone = local.zone ?? (zoneName === undefined ? utc : timeZone(zoneName));
    return zone === null ? null : timestampOf(zone.fromLocal(local.ms), local.nanos, precision);
  };
}

/**
 * The type of TO_TIMESTAMP_LTZ. Its precision follows from the second argument: either a number, which is the precision, or a pattern such as `ss.SSSSSS`, in
 * which each `S` stands for one digit. The precision is at least 3.
 */
function ltzType(
  _types: readonly SqlType[],
  args: readonly { readonly kind: string; readonly value?: Value }[],
  { at }: Call,
): SqlType {
  const [, pattern, zone] = args;
  if (zone?.kind === "literal" && typeof zone.value === "string" && timeZone(zone.value) === null)
    throw new SqlError("validate", `there is no time zone ${zone.value}; write it like Europe/Berlin or +02:00`, at);
  if (pattern?.kind !== "literal") return timestampLtzType(3);
  if (typeof pattern.value !== "string") return timestampLtzType(Math.min(9, Math.max(3, Number(pattern.value))));
  const digits = /S+/.exec(pattern.value.replace(/'[^']*'/g, ""))?.[0].length ?? 0;
  return timestampLtzType(Math.min(9, Math.max(3, digits)));
}

export const timeTextFunctions: readonly FunctionDefinition[] = [
  define("DATE_FORMAT", {
    forms: ["DATE_FORMAT(time, pattern)"],
    about:
      "The time as a string, with a pattern of Java such as `yyyy-MM-dd HH:mm`. A string in the usual form is taken too.",
    takes: [takes([date, text]), takes([timestamp, text]), takes([text, text])],
    gives: stringType,
    nullable: "always",
    make: (types, _result, context) => formatted(types, context),
  }),
  define("TO_DATE", {
    forms: ["TO_DATE(string[, pattern])"],
    about: "Reads a date. Null if the string is not a valid one.",
    takes: [takes([text, text], 1)],
    gives: dateType,
    nullable: "always",
    make: (_types, _result, context) => {
      const reader = oldReaders(context);
      return (value: string, pattern?: string) => {
        if (pattern === undefined) return parseDate(value);
        const ms = reader(pattern)(value);
        return ms === null ? null : Math.floor(ms / dayMs);
      };
    },
  }),
  define("TO_TIMESTAMP", {
    forms: ["TO_TIMESTAMP(string[, pattern])"],
    about:
      "Reads a local date and time. Null if the string is not a valid one. A time zone in the string is read, but not applied.",
    takes: [takes([text, text], 1)],
    gives: timestampType(3),
    nullable: "always",
    make: toTimestamp,
  }),
  define("TO_TIMESTAMP_LTZ", {
    forms: ["TO_TIMESTAMP_LTZ(number[, precision])", "TO_TIMESTAMP_LTZ(string[, pattern[, zone]])"],
    about:
      "The moment so many milliseconds after 1970, or seconds with the precision 0, microseconds with 6; or that of a string. A time zone in the string is applied.",
    takes: [takes([textOrNull, textOrNull, textOrNull], 2), takes([numberOrNull, integerOrNull], 1)],
    gives: ltzType,
    nullable: "always",
    make: (types, result) => (isCharacter(types[0]!) ? momentOfText(result) : momentOfNumber(types[0]!, result)),
  }),
  define("FROM_UNIXTIME", {
    forms: ["FROM_UNIXTIME(seconds[, pattern])"],
    about: "The local time so many seconds after 1970, as a string.",
    takes: [takes([integer, text], 1)],
    gives: stringType,
    nullable: "always",
    make: (_types, _result, context) => {
      const zone = zoneOf(context);
      const write = oldWriters(zone);
      return (seconds: Whole, pattern = standard) => {
        const instant = Number(wrapLong(multiplyWhole(seconds, 1000)));
        return Math.abs(zone.toLocal(instant)) > distanceMsMax ? null : write(pattern)(instant);
      };
    },
  }),
  define("UNIX_TIMESTAMP", {
    forms: ["UNIX_TIMESTAMP()", "UNIX_TIMESTAMP(string[, pattern])"],
    about: "The seconds since 1970: now, or at a local time. The smallest BIGINT if the string cannot be read.",
    takes: [takes([]), takes([text, text], 1)],
    gives: bigintType,
    isDeterministic: false,
    make: (_types, _result, context) => {
      const zone = zoneOf(context);
      const reader = oldReaders(context);
      const hasZone = rememberLast(namesZone);
      return (value?: string, pattern = standard) => {
        if (value === undefined) return Math.floor(context.now() / 1000);
        const local = reader(pattern)(value);
        if (local === null) return int64Min;
        // The reader has already applied a time zone that the text names.
        return Math.floor((hasZone(pattern) ? local : zone.fromLocal(local, true)) / 1000);
      };
    },
  }),
  define("CONVERT_TZ", {
    forms: ["CONVERT_TZ(string, from, to)"],
    about:
      "A local time of one zone as that of another: `CONVERT_TZ('2020-11-01 01:30:00', 'America/New_York', 'UTC')`.",
    takes: [takes([text, text, text])],
    gives: stringType,
    nullable: "always",
    make: (_types, _result, context) => {
      const read = oldReaders(context)(standard);
      const write = oldWriters()(standard);
      return (value: string, from: string, to: string) => {
        const local = read(value);
        return local === null ? null : write(namedZone(to).toLocal(namedZone(from).fromLocal(local, true)));
      };
    },
  }),
];
