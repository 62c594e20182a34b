// The time zone of a session, in which TIMESTAMP_LTZ is shown and converted.

import { type TimeZone, timeZone, utc } from "@blumfeld/core/java";
import { machineTimeZone } from "@blumfeld/host/process";

export const timeZoneSetting = "table.local-time-zone";

/** The zone that the settings name; null if they leave it to the machine. */
export function chosenZoneName(settings: ReadonlyMap<string, string>): string | null {
  const name = settings.get(timeZoneSetting) ?? "default";
  return name === "default" ? null : name;
}

export const sessionZoneName = (settings: ReadonlyMap<string, string>): string =>
  chosenZoneName(settings) ?? machineTimeZone();

export const sessionZone = (settings: ReadonlyMap<string, string>): TimeZone =>
  timeZone(sessionZoneName(settings)) ?? utc;
