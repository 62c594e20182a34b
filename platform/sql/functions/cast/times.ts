// How CAST converts values to DATE, TIME, TIMESTAMP and TIMESTAMP_LTZ.

import type { TimeZone } from "@blumfeld/core/java";
import { dayMs } from "@blumfeld/core/java";
import { isCharacter, type SqlType } from "../../types/index.ts";
import { dayOfMs, momentOf, msOf, timestampOf } from "../../values/calendar.ts";
import { parseDate, parseTime, parseTimestamp } from "../../values/date-time-text.ts";
import type { Value, Whole } from "../../values/value.ts";
import { floorRemainderWhole } from "../../values/whole.ts";
import type { Caster } from "./caster.ts";

export function timeCaster(from: SqlType, to: SqlType, zone: TimeZone): Caster | null {
  switch (to.kind) {
    case "DATE":
      return dateCaster(from, zone);
    case "TIME":
      return clockCaster(from, to.precision, zone);
    case "TIMESTAMP":
      return timestampCaster(
        from,
        to.precision,
        (local) => local,
        (ms) => zone.toLocal(ms),
      );
    case "TIMESTAMP_LTZ":
      return timestampCaster(
        from,
        to.precision,
        (local) => zone.fromLocal(local),
        (ms) => ms,
      );
    default:
      return null;
  }
}

function dateCaster(from: SqlType, zone: TimeZone): Caster | null {
  if (isCharacter(from)) return (value) => parseDate(value as string) ?? undefined;
  switch (from.kind) {
    case "DATE":
      return (value) => value;
    case "TIMESTAMP":
      return (value) => dayOfMs(msOf(value as Whole, from.precision));
    case "TIMESTAMP_LTZ":
      return (value) => dayOfMs(zone.toLocal(msOf(value as Whole, from.precision)));
    default:
      return null;
  }
}

function clockCaster(from: SqlType, precision: number, zone: TimeZone): Caster | null {
  const step = 10 ** Math.max(0, 3 - precision);
  const cut = (ms: number): number => ms - (ms % step) + 0;
  if (isCharacter(from))
    return (value) => {
      const ms = parseTime(value as string);
      return ms === null ? undefined : cut(ms);
    };
  switch (from.kind) {
    case "TIME":
      return (value) => cut(value as number);
    case "TIMESTAMP":
      return (value) => cut(floorRemainderWhole(msOf(value as Whole, from.precision), dayMs));
    case "TIMESTAMP_LTZ":
      return (value) => cut(floorRemainderWhole(zone.toLocal(msOf(value as Whole, from.precision)), dayMs));
    default:
      return null;
  }
}

/**
 * The conversion to TIMESTAMP or TIMESTAMP_LTZ. `fromLocal` turns a local time, such as a TIMESTAMP, into the milliseconds of the result, and `fromMoment` does
 * so for a TIMESTAMP_LTZ.
 */
function timestampCaster(
  from: SqlType,
  precision: number,
  fromLocal: (ms: number) => number,
  fromMoment: (ms: number) => number,
): Caster | null {
  if (isCharacter(from))
    return (value) => {
      const found = parseTimestamp(value as string);
      return found === null ? undefined : timestampOf(fromLocal(found.ms), found.nanos, precision);
    };
  const convert = (value: Value, ownPrecision: number, toMs: (ms: number) => number): Value => {
    const { ms, nanos } = momentOf(value as Whole, ownPrecision);
    return timestampOf(toMs(ms), nanos, precision);
  };
  switch (from.kind) {
    case "DATE":
      return (value) => timestampOf(fromLocal((value as number) * dayMs), 0, precision);
    case "TIME":
      return (value) => timestampOf(fromLocal(value as number), 0, precision);
    case "TIMESTAMP":
      return (value) => convert(value, from.precision, fromLocal);
    case "TIMESTAMP_LTZ":
      return (value) => convert(value, from.precision, fromMoment);
    default:
      return null;
  }
}
