// Dates, times and timestamps as SimpleHeaderConverter writes them: 2024-02-29, 12:34:56.789Z and 2024-02-29T12:34:56.789Z.

import { dayMs, dayOf } from "@blumfeld/core/java";
import type { SchemaAndValue } from "../../api/conversion.ts";
import { date, time, timestamp } from "../schema.ts";

const dateSchema = date();
const timeSchema = time();
const timestampSchema = timestamp();

export function temporalToText(value: Date): string {
  const text = value.toISOString();
  if (value.getTime() < dayMs) return text.slice(11);
  return value.getTime() % dayMs === 0 ? text.slice(0, 10) : text;
}

/**
 * Parses a date, a time or a timestamp. Null if the text has none of these three forms. A date or an hour that does not exist is carried over, as in Java:
 * 2024-13-01 is 2025-01-01.
 */
export function temporalFromText(text: string): SchemaAndValue | null {
  const parts = /^(?:(\d{4})-(\d\d)-(\d\d))?(?:(^|T)(\d\d):(\d\d):(\d\d)\.(\d{3})Z)?$/.exec(text);
  if (parts === null || text === "") return null;
  const [year, month, day] = parts.slice(1, 4).map((part) => Number(part ?? Number.NaN));
  const [hours, minutes, seconds, ms] = parts.slice(5).map((part) => Number(part ?? Number.NaN));
  const hasDay = !Number.isNaN(year!);
  const hasTime = !Number.isNaN(hours!);
  const dayStart = hasDay ? dayOf(year!, month!, day!) * dayMs : 0;
  const value = new Date(dayStart + (hasTime ? ((hours! * 60 + minutes!) * 60 + seconds!) * 1000 + ms! : 0));
  return { schema: hasDay ? (hasTime ? timestampSchema : dateSchema) : timeSchema, value };
}
