import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { housekeepingFindings } from "./housekeeping.ts";
import { otherConstants } from "./other-intervals.ts";

const countIn = (text: string, path = "platform/mqtt/new.ts"): number => housekeepingFindings({ path, text }).length;

test.each([
  "const cleanEveryMs = 60_000;",
  "const sweepMs = 6 * hourMs;",
  "/** How often old rows go. */\nconst rowsMs = 2 * 1000;",
  "const rowsMs = 5000;\ntimers.after(rowsMs, clean);",
  "const rowsMs = 5000;\nawait sleep(this.#timers, rowsMs, signal);",
  "setInterval(() => clean(), 60_000);",
  'settings.get("rows.cleanup.interval.ms");',
])("a periodic check that ignores the pace is found: %s", (text) => {
  expect(countIn(text)).toBe(1);
  expect(countIn(text, "platform/mqtt/new.test.ts")).toBe(0);
  expect(countIn(text, "client/new.ts")).toBe(0);
});

test.each([
  "const cleanEveryMs = 1000;",
  "const cleanEveryMs = 60_000;\nsetInterval(clean, housekeepingMs(timers, cleanEveryMs));",
  "const retryMs = 5000;\ntimers.after(retryMs, again);",
  'settings.get("offsets.retention.check.interval.ms");',
  'settings.get("heartbeat.interval.ms");',
  'housekeepingInterval(timers, settings, "rows.cleanup.interval.ms");',
])("this is allowed: %s", (text) => {
  expect(countIn(text)).toBe(0);
});

test.each(Object.keys(otherConstants))("the exception %s names a constant that exists", (exception) => {
  const [path, name] = exception.split(" ");
  const text = readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
  expect(text).toContain(`const ${name} = `);
  expect(countIn(text, path)).toBe(0);
});
