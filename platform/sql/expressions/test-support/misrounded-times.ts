// For tests: the calls in which Flink rounds a time wrongly, so that its answer may differ. The tests in
// functions/time/parts.test.ts compare these calls with the calendar instead.
import { dateOf, dayMs, type TimeZone, weekdayOf } from "@blumfeld/core/java";
import { isTimestamp } from "../../types/index.ts";
import { dayOfMs, momentOf } from "../../values/calendar.ts";
import type { Whole } from "../../values/value.ts";
import type { DifferingRow } from "./golden-expressions.ts";
import { msIn, type Step } from "./steps.ts";

const gregorianStartMs = Date.UTC(1582, 9, 15);

/** Java's class TimeZone, which Flink rounds with, knows no offsets before this time. */
const knownOffsetsStartMs = Date.UTC(1900, 0, 1);

const isRounding = ({ name }: Step): boolean => name === "FLOOR" || name === "CEIL";

function localMsIn(step: Step, zone: TimeZone): number {
  const ms = msIn(step);
  return step.type.kind === "TIMESTAMP_LTZ" && !Number.isNaN(ms) ? zone.toLocal(ms) : ms;
}

/** Flink divides with truncation, so it rounds up before 1970. */
function isRoundedTowards1970(step: Step, from: Step, zone: TimeZone): boolean {
  const isAfterMidnight = localMsIn(from, zone) % dayMs < 0;
  if (step.name === "EXTRACT" || isRounding(step)) return isAfterMidnight;
  if (step.name !== "CAST" && step.name !== "TRY_CAST") return false;
  if (step.type.kind === "DATE" || step.type.kind === "TIME") return from.type.kind === "TIMESTAMP" && isAfterMidnight;
  const dropsMilliseconds = isTimestamp(step.type) && "precision" in step.type && step.type.precision < 3;
  return dropsMilliseconds && msIn(step) < 0;
}

/** Flink gives the beginning of a unit the offset of the argument, even if the clock is changed between the two. */
function hasOtherOffset(step: Step, from: Step, zone: TimeZone): boolean {
  if (from.type.kind !== "TIMESTAMP_LTZ" || Number.isNaN(msIn(from))) return false;
  return msIn(from) < knownOffsetsStartMs || zone.offsetAt(msIn(from)) !== zone.offsetAt(msIn(step));
}

/** Flink's CEIL ignores the digits after the milliseconds, and for a week or a longer unit the whole time of day. */
function isRoundedBackwards({ name }: Step, from: Step, zone: TimeZone): boolean {
  const ms = localMsIn(from, zone);
  if (name !== "CEIL" || !("precision" in from.type) || Number.isNaN(ms)) return false;
  if (momentOf(from.value as Whole, from.type.precision).nanos > 0 && ms % 1000 === 0) return true;
  return ms % dayMs !== 0 && (dateOf(dayOfMs(ms)).day === 1 || weekdayOf(dayOfMs(ms)) === 0);
}

function isMisrounded(step: Step, zone: TimeZone): boolean {
  const [from, to] = step.args;
  if (from === undefined) return false;
  if (isRoundedTowards1970(step, from, zone) || isRoundedBackwards(step, from, zone)) return true;
  // Flink reads the argument in the Julian calendar, and writes the result in the Gregorian one.
  if (isRounding(step)) return localMsIn(from, zone) < gregorianStartMs || hasOtherOffset(step, from, zone);
  // Flink counts weeks through an INT of seconds, which overflows after 68 years.
  return step.name === "TIMESTAMPDIFF" && Math.abs(msIn(to!) - msIn(from)) >= 2 ** 31 * 1000 && isInWeeks(step);
}

/** The unit is no argument of the call, so it is known by the result. */
function isInWeeks({ args: [from, to], value }: Step): boolean {
  return value === Math.trunc((msIn(to!) - msIn(from!)) / (7 * dayMs));
}

export const hasMisroundedTime = ({ steps, zone }: DifferingRow): boolean =>
  steps.some((step) => isMisrounded(step, zone));
