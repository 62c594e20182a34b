import { expect, test } from "vitest";
import { timeZone } from "./time-zone.ts";

test("a zone's local time is right in the years before 1", () => {
  const newYork = timeZone("America/New_York")!;
  const local = (at: string): string => new Date(newYork.toLocal(Date.parse(at))).toISOString();
  // Until 1883, New York's clocks were 4:56:02 behind those of Greenwich.
  expect(local("0001-01-01T00:00:00Z")).toBe("0000-12-31T19:03:58.000Z");
  expect(local("-000043-03-15T12:00:00Z")).toBe("-000043-03-15T07:03:58.000Z");
  expect(newYork.fromLocal(Date.parse("0000-12-31T19:03:58Z"))).toBe(Date.parse("0001-01-01T00:00:00Z"));
});
