// Formats a time with a pattern of Java's SimpleDateFormat, in local time: `yyyy-MM-dd HH:mm:ss:SSS`.

import { dateFormatter, simpleDateFormat, timeZone, utc } from "@blumfeld/core/java";
import { machineTimeZone } from "@blumfeld/host/process";
import { usageFailure } from "../base/kafka-tool.ts";

export function dateText(ms: number, pattern: string): string {
  try {
    return dateFormatter(pattern, simpleDateFormat, timeZone(machineTimeZone()) ?? utc)(ms);
  } catch (error) {
    throw usageFailure(`--date-format: ${(error as Error).message}`);
  }
}
