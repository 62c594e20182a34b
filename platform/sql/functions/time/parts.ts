// Functions that take dates and times apart or move them: EXTRACT and its short forms, FLOOR, CEIL, TIMESTAMPADD and TIMESTAMPDIFF.

import { dayMs, type TimeZone, timeZone, utc } from "@blumfeld/core/java";
import { SqlError, type Stage } from "../../errors.ts";
import type { ScalarFunction, TypedExpression } from "../../expressions/typed.ts";
import {
  bigintType,
  intType,
  isDateTime,
  isNumeric,
  monthIntervalType,
  type SqlType,
  timeIntervalType,
  timestampType,
  withNullable,
} from "../../types/index.ts";
import { dayOfMs, momentOf, msOf, timestampOf } from "../../values/calendar.ts";
import type { Value, Whole } from "../../values/value.ts";
import { floorRemainderWhole } from "../../values/whole.ts";
import { type Call, callOf, type FunctionDefinition, misfit } from "../base/definition.ts";
import { type Implementation, strictly } from "../base/strict.ts";
import { converted } from "../cast/convert.ts";
import { toDouble, wrapInteger } from "../cast/numbers.ts";
import { ceilOfNumber, floorOfNumber } from "../math/functions.ts";
import { timeArithmetic } from "../operators/time-arithmetic.ts";
import { clockFields, dateFields, edgeOfDay, monthsBetween } from "./fields.ts";

const units = ["NANOSECOND", "MICROSECOND", "EPOCH", ...Object.keys(dateFields), ...Object.keys(clockFields)];

function unitOf({ at, name, words }: Call): string {
  const unit = (words[0] ?? "")
    .replace(/^SQL_TSI_/, "")
    .replace(/^(YEAR|QUARTER|MONTH|WEEK|DAY|HOUR|MINUTE|SECOND)S$/, "$1");
  if (!units.includes(unit))
    throw new SqlError("validate", `${name} has no unit ${unit}; there are ${units.join(", ")}`, at);
  return unit;
}

/**
 * Makes the function for EXTRACT of this unit. It takes a local time: milliseconds since 1970 and the nanoseconds after them. It rounds down, so a time
 * before 1970 has the parts that the calendar and the clock show.
 */
function partOf(unit: string): (ms: number, nanos: number) => number {
  const ofDate = dateFields[unit];
  if (ofDate !== undefined) return (ms) => ofDate(dayOfMs(ms));
  const clock = clockFields[unit];
  if (clock !== undefined) return (ms) => Math.floor(floorRemainderWhole(ms, clock[1]) / clock[0]);
  if (unit === "EPOCH") return (ms) => Math.floor(ms / 1000);
  if (unit === "MICROSECOND") return (ms, nanos) => floorRemainderWhole(ms, 1000) * 1000 + Math.floor(nanos / 1000);
  return (ms, nanos) => floorRemainderWhole(ms, 1000) * 1_000_000 + nanos;
}

/**
 * For each part of an interval, such as the hours in `INTERVAL '1 03' DAY TO HOUR`: its length, and that of the next longer part. The lengths are months for
 * INTERVAL_MONTH, and milliseconds for INTERVAL_TIME.
 */
const intervalParts: Readonly<Record<string, Readonly<Record<string, readonly [size: number, whole: number]>>>> = {
  INTERVAL_MONTH: { YEAR: [12, Number.POSITIVE_INFINITY], MONTH: [1, 12] },
  INTERVAL_TIME: {
    DAY: [dayMs, Number.POSITIVE_INFINITY],
    HOUR: [3_600_000, dayMs],
    MINUTE: [60_000, 3_600_000],
    SECOND: [1000, 60_000],
    MILLISECOND: [1, 1000],
  },
};

function extraction(unit: string, type: SqlType, zone: TimeZone): Implementation {
  const ofInterval = intervalParts[type.kind]?.[unit];
  if (ofInterval !== undefined) {
    const [size, whole] = ofInterval;
    return (interval: Whole) => Math.trunc((Number(interval) % whole) / size) + 0;
  }
  const part = partOf(unit);
  if (type.kind === "DATE") return (days: number) => part(days * dayMs, 0);
  if (type.kind === "TIME") return (ms: number) => part(ms, 0);
  const precision = "precision" in type ? type.precision : 3;
  return (value: Whole) => {
    const { ms, nanos } = momentOf(value, precision);
    return part(type.kind === "TIMESTAMP_LTZ" ? zone.toLocal(ms) : ms, nanos);
  };
}

const extract = (unit: string): ScalarFunction => ({
  name: "EXTRACT",
  isDeterministic: true,
  compile: (args, [type], _result, context) =>
    strictly(extraction(unit, type!, timeZone(context.timeZone) ?? utc), args),
});

function extracted(unit: string, call: Call): TypedExpression {
  const [value] = call.args;
  const isKnown = isDateTime(value!.type) || intervalParts[value!.type.kind]?.[unit] !== undefined;
  if (call.args.length !== 1 || !isKnown) throw misfit(call, [`EXTRACT(${unit} FROM time)`]);
  if (value!.type.kind === "TIME" && clockFields[unit] === undefined)
    throw new SqlError("plan", `a TIME has no ${unit}`, call.at);
  if (value!.type.kind === "DATE" && (unit === "MICROSECOND" || unit === "NANOSECOND"))
    throw new SqlError("plan", `a DATE has no ${unit}`, call.at);
  return {
    kind: "call",
    fn: extract(unit),
    args: call.args,
    type: withNullable(bigintType, value!.type.nullable),
    at: call.at,
  };
}

const shortForm = (name: string, unit = name): FunctionDefinition => ({
  names: [name],
  group: "time",
  forms: [`${name}(time)`],
  about: `The same as \`EXTRACT(${unit} FROM time)\`.`,
  call: (call) => extracted(unit, call),
});

/** Rounds a local time down to the beginning of a unit such as an hour, for FLOOR, or up with `isUp`, for CEIL. */
function edgeOfMs(unit: string, ms: number, isUp: boolean): number {
  const clock = unit === "DAY" ? dayMs : clockFields[unit]?.[0];
  if (clock !== undefined) return (isUp ? Math.ceil(ms / clock) : Math.floor(ms / clock)) * clock + 0;
  const edgeMs = edgeOfDay(unit, dayOfMs(ms), isUp) * dayMs;
  // A time on the first day of a unit is already past the unit's beginning.
  return isUp && edgeMs < ms ? edgeOfDay(unit, dayOfMs(ms) + 1, true) * dayMs : edgeMs;
}

function edgeFinder(unit: string, isUp: boolean, type: SqlType, zone: TimeZone): Implementation {
  if (type.kind === "DATE") return (days: number) => (unit in clockFields ? days : edgeOfDay(unit, days, isUp));
  if (type.kind === "TIME") return (ms: number) => edgeOfMs(unit, ms, isUp);
  const precision = "precision" in type ? type.precision : 3;
  const hasZone = type.kind === "TIMESTAMP_LTZ" && unit !== "MINUTE" && unit !== "SECOND" && unit !== "MILLISECOND";
  return (value: Whole) => {
    const { ms, nanos } = momentOf(value, precision);
    const offset = hasZone ? zone.offsetAt(ms) : 0;
    // Half a millisecond stands for any nanoseconds, which matter only for rounding up.
    const exactMs = isUp && nanos > 0 ? ms + 0.5 : ms;
    const local = edgeOfMs(unit, exactMs + offset, isUp);
    // An hour keeps its offset, because it occurs twice when the clock is set back.
    if (!hasZone || unit === "HOUR") return timestampOf(local - offset, 0, precision);
    // A day or a longer unit may begin at another offset, and in some zones its midnight occurs twice.
    const firstMs = zone.fromLocal(local);
    return timestampOf(isUp && firstMs < exactMs ? zone.fromLocal(local, true) : firstMs, 0, precision);
  };
}

const edge = (name: string, unit: string, isUp: boolean): ScalarFunction => ({
  name,
  isDeterministic: true,
  compile: (args, [type], _result, context) =>
    strictly(edgeFinder(unit, isUp, type!, timeZone(context.timeZone) ?? utc), args),
});

const rounding = (names: readonly string[], isUp: boolean, ofNumber: FunctionDefinition): FunctionDefinition => ({
  names,
  group: "time",
  forms: [`${names[0]}(number)`, `${names[0]}(time TO unit)`],
  about: isUp
    ? "The smallest integer that is not smaller, or the beginning of the next unit, such as `HOUR` or `MONTH`."
    : "The greatest integer that is not greater, or the beginning of the unit, such as `HOUR` or `MONTH`.",
  call(call) {
    if (call.words.length === 0) return ofNumber.call(call);
    const unit = unitOf(call);
    const [value] = call.args;
    if (!isDateTime(value!.type) || (!(unit in clockFields) && dateFields[unit] === undefined))
      throw misfit(call, [`${names[0]}(time TO unit)`]);
    return { kind: "call", fn: edge(names[0]!, unit, isUp), args: call.args, type: value!.type, at: call.at };
  },
});

/** How long each unit is, in months or milliseconds. */
const unitSizes: Readonly<Record<string, readonly [size: number, isMonths: boolean]>> = {
  MILLENNIUM: [12_000, true],
  CENTURY: [1200, true],
  DECADE: [120, true],
  YEAR: [12, true],
  QUARTER: [3, true],
  MONTH: [1, true],
  WEEK: [7 * dayMs, false],
  DAY: [dayMs, false],
  HOUR: [3_600_000, false],
  MINUTE: [60_000, false],
  SECOND: [1000, false],
  MILLISECOND: [1, false],
};

/** Makes the function that turns a count of units into milliseconds or months. */
function lengthOf(type: SqlType, size: number, isMonths: boolean, stage: Stage): (count: Value) => number {
  const numberOf = toDouble(type);
  return (count) => {
    const length = numberOf(count) * size;
    if (isMonths && length % 1 !== 0)
      throw new SqlError(stage, `TIMESTAMPADD takes only whole months, not ${length}; use a unit such as DAY`);
    return Math.round(length) + 0;
  };
}

const multiplied = (size: number, isMonths: boolean): ScalarFunction => ({
  name: "*",
  isDeterministic: true,
  compile: (args, [type]) => strictly(lengthOf(type!, size, isMonths, "run"), args),
});

/** An interval that is `count` times the unit. */
function intervalOf(unit: string, count: TypedExpression, call: Call): TypedExpression {
  const size = unitSizes[unit];
  if (size === undefined || !isNumeric(count.type)) throw misfit(call, [`${call.name}(unit, number, time)`]);
  const type = withNullable(size[1] ? monthIntervalType : timeIntervalType, count.type.nullable);
  if (count.kind === "literal" && count.value !== null)
    return { kind: "literal", value: lengthOf(count.type, ...size, "validate")(count.value), type };
  return { kind: "call", fn: multiplied(...size), args: [count], type, at: call.at };
}

function added(call: Call): TypedExpression {
  const unit = unitOf(call);
  const [count, time] = call.args;
  if (call.args.length !== 2 || !isDateTime(time!.type)) throw misfit(call, ["TIMESTAMPADD(unit, number, time)"]);
  // A DATE to which hours, minutes or seconds are added becomes a TIMESTAMP.
  const isSplit =
    time!.type.kind === "DATE" && (unitSizes[unit]?.[0] ?? dayMs) < dayMs && unitSizes[unit]?.[1] === false;
  const start = isSplit ? converted(time!, timestampType(6)) : time!;
  return timeArithmetic("+", callOf("+", [start, intervalOf(unit, count!, call)], call.at))!;
}

const overflowOfDifference = "a result of TIMESTAMPDIFF has overflowed INT and wrapped around; use a longer unit";

const difference = (size: number, isMonths: boolean): ScalarFunction => ({
  name: "TIMESTAMPDIFF",
  isDeterministic: true,
  compile(args, [from, to], _, { changed }) {
    const [fromMs, toMs] = [from!, to!].map(msReader);
    if (isMonths)
      return strictly((a: Value, b: Value) => Math.trunc(monthsBetween(fromMs!(a), toMs!(b)) / size) + 0, args);
    return strictly((a: Value, b: Value) => {
      const count = Math.trunc((toMs!(b) - fromMs!(a)) / size);
      const result = wrapInteger(count, "INT");
      if (result !== count) changed?.(overflowOfDifference, `${count}`);
      return result;
    }, args);
  },
});

function msReader(type: SqlType): (value: Value) => number {
  if (type.kind === "DATE") return (value) => (value as number) * dayMs;
  const precision = "precision" in type && type.kind !== "TIME" ? type.precision : 3;
  return (value) => msOf(value as Whole, precision);
}

function subtracted(call: Call): TypedExpression {
  const size = unitSizes[unitOf(call)];
  const [from, to] = call.args;
  if (call.args.length !== 2 || size === undefined || !isDateTime(from!.type) || !isDateTime(to!.type))
    throw misfit(call, ["TIMESTAMPDIFF(unit, from, to)"]);
  const [, isMonths] = size;
  // Flink refuses this pair. As in a comparison, the TIMESTAMP is a local time of the session's zone.
  const local = call.args.find(({ type }) => type.kind === "TIMESTAMP");
  if (local?.type.kind === "TIMESTAMP" && call.args.some(({ type }) => type.kind === "TIMESTAMP_LTZ")) {
    const instant = converted(local, { ...local.type, kind: "TIMESTAMP_LTZ" });
    return subtracted({ ...call, args: call.args.map((each) => (each === local ? instant : each)) });
  }
  for (const kind of isMonths ? (["TIMESTAMP_LTZ"] as const) : (["TIMESTAMP_LTZ", "TIME"] as const))
    if ((from!.type.kind === kind) !== (to!.type.kind === kind))
      throw new SqlError(
        "plan",
        `TIMESTAMPDIFF takes a ${kind} only with another one; convert one of them with CAST`,
        call.at,
      );
  const type = withNullable(intType, from!.type.nullable || to!.type.nullable);
  return { kind: "call", fn: difference(...size), args: call.args, type, at: call.at };
}

const timeDifference = (isMonths: boolean): ScalarFunction => ({
  name: "-",
  isDeterministic: true,
  compile(args, [later, earlier]) {
    const laterMs = msReader(later!);
    const earlierMs = msReader(earlier!);
    if (isMonths) return strictly((a: Value, b: Value) => monthsBetween(earlierMs(b), laterMs(a)), args);
    return strictly((a: Value, b: Value) => laterMs(a) - earlierMs(b), args);
  },
});

/** `(a - b) DAY`. The unit only says whether the interval counts months or milliseconds. */
function timesSubtracted(call: Call): TypedExpression {
  const [from, to] = call.args as readonly [TypedExpression, TypedExpression];
  if (!isDateTime(from.type) || from.type.kind !== to.type.kind) throw misfit(call, ["(time - time) unit"]);
  const isMonths = /YEAR|QUARTER|MONTH/.test(call.words[0]!);
  const type = withNullable(isMonths ? monthIntervalType : timeIntervalType, from.type.nullable || to.type.nullable);
  return { kind: "call", fn: timeDifference(isMonths), args: call.args, type, at: call.at };
}

export const partFunctions: readonly FunctionDefinition[] = [
  {
    names: ["EXTRACT"],
    group: "time",
    forms: ["EXTRACT(unit FROM time)"],
    about: `A part of a date or time: ${units.map((unit) => `\`${unit}\``).join(", ")}. Sunday is 1 for DOW, and 7 for ISODOW.`,
    call: (call) => extracted(unitOf(call), call),
  },
  shortForm("YEAR"),
  shortForm("QUARTER"),
  shortForm("MONTH"),
  shortForm("WEEK"),
  shortForm("DAYOFYEAR", "DOY"),
  shortForm("DAYOFMONTH", "DAY"),
  shortForm("DAYOFWEEK", "DOW"),
  shortForm("HOUR"),
  shortForm("MINUTE"),
  shortForm("SECOND"),
  rounding(["CEIL", "CEILING"], true, ceilOfNumber),
  rounding(["FLOOR"], false, floorOfNumber),
  {
    names: ["TIMESTAMPADD"],
    group: "time",
    forms: ["TIMESTAMPADD(unit, number, time)"],
    about: "A time so many units later. A month later is the same day, or the last one of a shorter month.",
    call: added,
  },
  {
    names: ["TIMESTAMPDIFF"],
    group: "time",
    forms: ["TIMESTAMPDIFF(unit, from, to)"],
    about: "How many whole units lie between two times.",
    call: subtracted,
  },
  {
    names: ["- UNIT"],
    group: "time",
    forms: ["(time - time) unit"],
    about: "The interval between two dates or times of one type: `(a - b) DAY`, or `(a - b) MONTH` in whole months.",
    call: timesSubtracted,
  },
  {
    names: ["INTERVAL"],
    group: "time",
    forms: ["INTERVAL number unit"],
    about: "An interval whose length is computed.",
    call: (call) => intervalOf(unitOf(call), call.args[0]!, call),
  },
];
