// Parses options that contain an offset, a time or another place in a log. A wrong value is a usage error that names the option.
import { isoDurationMs } from "@blumfeld/core/java";
import { type LogPlace, logPlaceForms, logPlaceOf, logTimeOf } from "@blumfeld/core/model";
import { CliFailure } from "../failure.ts";
import { exitCode } from "../io.ts";

export function placeOption(option: string, text: string): LogPlace {
  const place = logPlaceOf(text);
  if (place !== null) return place;
  throw new CliFailure(`${option} ${text} is not a position in a topic`, `use ${logPlaceForms}`, exitCode.usage);
}

/** Parses a time. Returns milliseconds since 1970. */
export function timeOption(option: string, text: string): number {
  const timestamp = logTimeOf(text);
  if (timestamp !== null) return timestamp;
  const nextStep = `write it as ${option} 2024-03-01T12:00:00Z, without a zone for UTC, or in milliseconds since 1970`;
  throw new CliFailure(`${option} ${text} is not a time`, nextStep, exitCode.usage);
}

const unitMs = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 } as const;

/** Parses `90s`, `2h`, `3d12h`, or ISO 8601 as in Kafka's own tool: `PT1H30M`, `P3D`. Returns null for anything else. */
export function durationMsOf(text: string): number | null {
  if (!/^(?:\d+(?:ms|s|m|h|d|w))+$/.test(text)) return isoDurationMs(text);
  let totalMs = 0;
  for (const [, count, unit] of text.matchAll(/(\d+)(ms|s|m|h|d|w)/g))
    totalMs += Number(count) * unitMs[unit as keyof typeof unitMs];
  return totalMs;
}
