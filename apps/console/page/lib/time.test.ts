import { expect, test } from "vitest";
import { clockTime, dayUnlessToday, doubledMark, duration, fullTime, instantsOf, shortTime } from "./time.ts";
import { readTime } from "./time-input.ts";

const now = Date.parse("2026-12-23T15:30:00Z");
const zone = "Europe/Vienna";

test("times are shown in the chosen zone", () => {
  const at = Date.parse("2026-12-23T14:03:07.123Z");
  expect(clockTime(at, "UTC")).toBe("14:03:07.123");
  expect(clockTime(at, zone)).toBe("15:03:07.123");
  expect(fullTime(at, zone, now)).toBe("Wed 23 Dec 15:03:07.123");
  expect(shortTime(at, zone, now)).toBe("15:03");
  expect(shortTime(at - 86_400_000, zone, now)).toBe("yesterday 15:03");
  expect(clockTime(9e18, zone)).toBe("9000000000000000000");
  expect(fullTime(-1, "UTC", now)).toBe("Wed 31 Dec 1969 23:59:59.999");
});

test("a list tells days apart, and the hour that a clock shows twice", () => {
  const days = ["2026-12-22T23:30Z", "2026-12-22T22:30Z", "2025-12-23T12:00Z"];
  expect(days.map((at) => dayUnlessToday(Date.parse(at), zone, now))).toEqual(["", "22 Dec", "23 Dec 2025"]);
  const hours = ["2026-10-24T23:59:59Z", "2026-10-25T00:30Z", "2026-10-25T01:30:00.999Z", "2026-10-25T02:00Z"];
  expect(hours.map((at) => doubledMark(Date.parse(at), "Europe/Prague"))).toEqual(["", " UTC+2", " UTC+1", ""]);
  expect(doubledMark(Date.parse("2026-11-01T04:00Z"), "America/St_Johns")).toBe(" UTC−2:30");
  expect([doubledMark(9e18, zone), dayUnlessToday(9e18, zone)]).toEqual(["", ""]);
});

test("durations have one unit", () => {
  expect([0, 20, 400, 12_000, 2_460_000, 5_400_000, 86_400_000, 561_600_000].map(duration)).toEqual([
    "0 s",
    "< 0.1 s",
    "0.4 s",
    "12 s",
    "41 min",
    "1.5 h",
    "1 d",
    "6.5 d",
  ]);
});

test("typed times are understood", () => {
  const read = (text: string, inZone = zone): string => {
    const found = readTime(text, inZone, now);
    return "at" in found ? new Date(found.at).toISOString() : JSON.stringify(found);
  };
  expect(read("14:03")).toBe("2026-12-23T13:03:00.000Z");
  expect(read("14:03", "UTC")).toBe("2026-12-23T14:03:00.000Z");
  expect(read("23:00")).toBe("2026-12-22T22:00:00.000Z");
  expect(read("yesterday 9:00")).toBe("2026-12-22T08:00:00.000Z");
  expect(read("-2h")).toBe("2026-12-23T13:30:00.000Z");
  expect(read("1766498587")).toBe("2025-12-23T14:03:07.000Z");
  expect(read("1766498587123")).toBe("2025-12-23T14:03:07.123Z");
  expect(read("2026-12-20 08:15:30.5")).toBe("2026-12-20T07:15:30.500Z");
  expect(read("2026-12-20T08:15:30Z")).toBe("2026-12-20T08:15:30.000Z");
  expect(read("2026-02-30")).toContain("not a valid date");
  expect(read("25:00")).toContain("not a valid time of day");
  expect(read("soon")).toContain("Examples:");
});

test("an hour that is there twice asks which, and one that is left out says so", () => {
  expect(instantsOf({ year: 2026, month: 10, day: 25, hour: 2, minute: 30 }, zone)).toEqual([
    Date.parse("2026-10-25T00:30:00Z"),
    Date.parse("2026-10-25T01:30:00Z"),
  ]);
  expect(readTime("2026-10-25 02:30", zone, now)).toHaveProperty("choices");
  expect(readTime("2026-03-29 02:30", zone, now)).toHaveProperty("error");
});
