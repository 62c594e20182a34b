import { expect, onTestFinished, test, vi } from "vitest";
import { parseInstant } from "./parse-instant.ts";

test.each([
  ["2025-01-13T10:00:00", 10],
  ["2025-01-13 10:00:00.000", 10],
  ["2025-01-13", 0],
  ["2025-01-13T10:00:00Z", 10],
  ["2025-01-13T10:00:00.000+02:00", 8],
  ["2025-01-13 10:00:00-03", 13],
  ["Mon, 13 Jan 2025 10:00:00 GMT", 10],
  ["Jan 13 2025 10:00", 10],
])("%s is at %i o'clock UTC, whatever the machine's time zone", (text, hour) => {
  vi.stubEnv("TZ", "Asia/Kathmandu");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(parseInstant(text)).toBe(Date.UTC(2025, 0, 13, hour));
});

test("a string that is not a time gives NaN", () => expect(parseInstant("soon")).toBeNaN());
